/** Values that wait for a reader, or that an application keeps, do not keep the chunks of the store alive. */

import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { bytes, type Codec } from '../../src/client/codecs/codec.ts'
import { embeddedStore } from '../../src/node/embedded-store.ts'
import { survivorsOf } from '../support/garbage.ts'
import { startClient, startNode } from '../support/nodes.ts'
import { StandaloneHost } from '../support/standalone-host.ts'

const VALUE = new Uint8Array(4_000)
const VIEWS: Codec<Uint8Array> = { name: 'views', encode: (value) => value, decode: (stored) => stored }

it('a codec that returns views gets copies', async () => {
  const node = await startNode({ codec: VIEWS })
  await node.put('k', VALUE)
  await node.map('m').set('field', VALUE)
  const mirror = node.mirror('k')
  await mirror.ready
  const values = {
    get: await node.get('k'),
    entry: (await node.getEntry('k'))?.value,
    sub: await node.sub('', VIEWS).get('k'),
    scan: (await node.scan('k').toArray())[0]?.value,
    watch: (await node.watch('k').next()).value.value,
    mirror: mirror.get('k'),
    field: await node.map('m').get('field'),
  }
  for (const [call, value] of Object.entries(values)) expect(value.buffer.byteLength, call).toBe(VALUE.length)
})

it.each([2_000, 20_000, 500_000])('a client gets intact copies of concurrent replies of %i bytes', async (length) => {
  const node = await startNode({ codec: bytes })
  const client = startClient(node.url).sub('', VIEWS)
  const values = Array.from({ length: 12 }, () => new Uint8Array(randomBytes(length)))
  await Promise.all(values.map((value, at) => client.put(`k${at}`, value)))
  // Later rounds find the window of the link grown, so that a reply is a single piece.
  for (let round = 0; round < 3; round++) {
    const found = await Promise.all(values.map((_, at) => client.get(`k${at}`)))
    for (const [at, value] of values.entries())
      expect(Buffer.from(found[at]?.buffer ?? new ArrayBuffer(0)).equals(value)).toBe(true)
  }
})

it.each(['scan', 'watch'] as const)('a %s whose reader has stopped keeps no chunk', async (call) => {
  const host = new StandaloneHost()
  const store = embeddedStore(host, bytes, async () => {})
  const fill = async (): Promise<void> => {
    for (let at = 0; at < 100; at++) await store.put(`k${at}`, VALUE)
  }
  const chunkOf = (key: string): WeakRef<object> => new WeakRef(host.reads.borrow(key)?.value?.buffer ?? VALUE)
  await fill()
  const chunk = chunkOf('k20')
  const reader = store[call]()
  await reader.next()
  await fill()
  expect(await survivorsOf([chunk])).toBe(0)
  expect((await reader.next()).done).toBe(false)
  await store.close()
})
