/** The core allocates ordinary buffers by default, whose memory may never return to the operating system. */

import { expect, it } from 'vitest'
import { bytes } from '../../src/client/codecs/codec.ts'
import { allocatedPageBytes } from '../../src/platform/system-pages.ts'
import { startNode } from '../support/nodes.ts'

it('a node allocates its large chunks directly from the operating system', async () => {
  const node = await startNode({ codec: bytes })
  const formerBytes = allocatedPageBytes()
  for (let at = 0; at < 24; at++) await node.put(`k${at}`, new Uint8Array(500_000))
  expect(allocatedPageBytes()).toBeGreaterThan(formerBytes)
})
