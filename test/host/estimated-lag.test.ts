/** The estimate that decides whether the Redis port asks the voters before it refuses a lock. */

import { expect, it } from 'vitest'
import { DiskStage } from './disk-stage.ts'

/** Nodes a and b, 25 s after their member c has stopped. */
async function withStoppedMember() {
  const stage = new DiskStage()
  const a = stage.host('a', stage.disk().mount()).host
  const b = stage.host('b', stage.disk().mount(), ['a']).host
  const c = stage.host('c', stage.disk().mount(), ['a']).host
  await stage.time.advance(3_000)
  c.close(() => {})
  await stage.time.advance(25_000)
  return { stage, a, b }
}

it('stays low while a member is down', async () => {
  const { a } = await withStoppedMember()
  expect(a.reads.stalenessMs()).toBeGreaterThan(20_000)
  expect(a.estimatedLagMs()).toBeLessThan(2_000)
})

it('includes absent members right after a partition', async () => {
  const { stage, a, b } = await withStoppedMember()
  a.peering.refuse(new Set(['b']))
  b.peering.refuse(new Set(['a']))
  await stage.time.advance(10_000)
  for (const { peering } of [a, b]) peering.refuse(new Set())
  await stage.time.advance(500)
  expect(a.estimatedLagMs()).toBeGreaterThan(20_000)
})
