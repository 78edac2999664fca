/** A list reaches its end and contains each key once, even if the node drops the snapshot of the scan. */

import { expect, it } from 'vitest'
import { bytes } from '../../src/client/codecs/codec.ts'
import { scanToEnd } from '../../src/client/scan-to-end.ts'
import { A, virtual } from '../support/virtual-client.ts'

it.each([
  [{}, ['a', 'b', 'c', 'd', 'dd', 'e']],
  [{ reverse: true, lte: 'd' }, ['d', 'c', 'b', 'a']],
  [{ gte: 'b', limit: 3 }, ['b', 'c', 'd']],
])('continues after the last key of a lost scan: %j', async (options, keys) => {
  const { time, connect, serve } = virtual()
  const { host } = serve(A)
  // Two values fill a page.
  const value = new Uint8Array(200_000)
  for (const key of ['a', 'b', 'c', 'd', 'e']) host.write([{ kind: 'put', key, value }], () => {})
  const found: string[] = []
  const listing = (async () => {
    for await (const { key } of scanToEnd(connect(A, { codec: bytes }), options)) {
      found.push(key)
      if (key !== 'b') continue
      for (const scan of host.scans) scan.close()
      host.write([{ kind: 'put', key: 'dd', value }], () => {})
    }
  })()
  await time.advance(1_000)
  await listing
  expect(found).toEqual(keys)
})
