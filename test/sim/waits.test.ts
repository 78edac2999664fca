/** Checkers wait for clean-up and recovery until one deadline, and the time that they have waited is reported. */

import { expect, it } from 'vitest'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { SceneChecker } from '../../sim/oracle/scene-checker.ts'
import { DEADLINE_MS } from '../../sim/oracle/waits.ts'
import type { SeedReport } from '../../sim/soak/soak.ts'
import { SoakTally } from '../../sim/soak/soak-tally.ts'

class Tidiness extends SceneChecker {
  readonly id = 'I99'
  readonly rule = 'the cluster becomes tidy'

  probe(tidyMs: number): Generator<number, void> {
    return this.eventually('all is tidy', () => (this.scene.world.nowMs < tidyMs ? 'garbage remains' : undefined))
  }
}

/** Waits for the same goal several times in one run, and returns the counters of that run. */
function countsAfter(...waitsMs: readonly number[]): Record<string, number> {
  const scene = { world: { nowMs: 60_000 }, ledger: new Ledger() }
  const checker = new Tidiness(scene as unknown as Scene)
  for (const waitMs of waitsMs)
    for (const untilMs of checker.probe(scene.world.nowMs + waitMs)) scene.world.nowMs = untilMs
  return scene.ledger.waits.counts
}

it('gives each wait the whole deadline, and reports the longest', () => {
  expect(countsAfter(2_000, DEADLINE_MS, 500)).toEqual({ 'ms until all is tidy': DEADLINE_MS })
})

it('fails with the finding that remains at the deadline', () => {
  expect(() => countsAfter(DEADLINE_MS + 1)).toThrow(/garbage remains/)
})

it('summarizes the runs that had to wait', () => {
  const tally = new SoakTally()
  for (const waitMs of [3_000, 0, 1_000])
    tally.add({
      seed: 1,
      traceHash: '0',
      counted: [] as SeedReport['counted'],
      counts: countsAfter(waitMs),
    } as SeedReport)
  expect(tally.waitLines()).toEqual([
    'ms until all is tidy: mean 2000, longest 3000, in the 2 of 3 runs that had to wait',
  ])
})
