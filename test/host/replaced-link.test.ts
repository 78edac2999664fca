/** A link that another one replaces does not count as a lost peer. */

import { expect, it, vi } from 'vitest'
import type { Host } from '../../src/host/host.ts'
import { DiskStage, put, textOf } from './disk-stage.ts'

/** Calls `act` when the hand-over of a closing host has ended. */
function beforeGoodbye({ replica }: Host, act: () => void): void {
  const step = replica.step.bind(replica)
  vi.spyOn(replica, 'step').mockImplementation((now, input) => {
    if (input.kind === 'shutdown') act()
    return step(now, input)
  })
}

it('a node that shuts down hands its writes to the new run of a peer, which replaces a half-open link', async () => {
  const stage = new DiskStage()
  const disk = stage.disk()
  const a = stage.host('a', undefined).host
  const b = stage.host('b', disk.mount(), ['a']).host
  await stage.time.advance(3_000)
  put(b, 'earlier', 'v')
  await stage.time.advance(100)
  // The link falls silent after b has announced its shutdown, and before b has said goodbye.
  beforeGoodbye(b, () => {
    for (const end of stage.net.ends) end.dead = true
  })
  b.close(() => {})
  await stage.time.advance(200)
  put(a, 'k', 'v')
  let handedOver: string | undefined
  beforeGoodbye(a, () => {
    handedOver = textOf(restarted, 'k')
  })
  a.close(() => {})
  await stage.time.advance(100)
  expect([...a.replica.linked]).toEqual(['b'])

  const restarted = stage.host('b', disk.mount(), ['a']).host
  await stage.time.advance(5_000)
  expect(handedOver).toBe('v')
})
