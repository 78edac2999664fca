/** A full node refuses some changes of a device and would accept others, which must not break their order. */

import { expect, it } from 'vitest'
import { offline } from '../../src/offline/index.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { startClient, startNode } from '../support/nodes.ts'

const CARD = 'x'.repeat(50_000)
const CARDS = Array.from({ length: 20 }, (_, at) => `card${at}`)

async function deviceOfFullNode() {
  const node = await startNode({ memoryBytesMax: CARDS.length * CARD.length })
  await node.put('index', 'card0')
  for (const key of CARDS) await node.put(key, CARD)
  const client = startClient(node.url)
  const errors: string[] = []
  const device = offline(client, {
    name: 'ada',
    prefix: '',
    folder: scratchFolder(),
    onError: ({ code }) => errors.push(code),
  })
  atEnd(() => device.close())
  await device.sync()
  const untilRefused = (): Promise<void> => expect.poll(() => errors).toContain('ERR_MEMORY_FULL')
  return { client, device, untilRefused }
}

it('changes an index and deletes its old key only once the new key is stored', async () => {
  const { client, device, untilRefused } = await deviceOfFullNode()
  await Promise.all([device.set('new', 'small'), device.set('index', 'new'), device.delete('card0')])
  await untilRefused()
  expect(await client.get('index')).toBe('card0')
  expect(await client.has('card0')).toBe(true)
  await client.deletePrefix('card1')
  await expect.poll(() => device.unsent.size).toBe(0)
  expect(await client.get('index')).toBe('new')
})

it('keeps the old key of a rename that is refused', async () => {
  const { client, device, untilRefused } = await deviceOfFullNode()
  await Promise.all([device.set('new', CARD), device.delete('card0')])
  await untilRefused()
  expect(await client.has('card0')).toBe(true)
})

it('makes room with deletes that wait behind more than one round of new keys', async () => {
  const { client, device, untilRefused } = await deviceOfFullNode()
  for (const key of ['new1', 'new2', 'new3', 'new4']) await device.set(key, CARD)
  await untilRefused()
  await Promise.all(CARDS.map((key) => device.delete(key)))
  await expect.poll(() => client.count({ prefix: 'new' })).toBe(4)
})
