/** With `fsync: 'interval'`, the power loss of an `interrupt` may cost the latest writes, like any other. */

import { expect, it } from 'vitest'
import { drawPlan, runPlan, type Step, SWARM_DEFAULTS } from '../../sim/index.ts'
import { counterOf } from '../../sim/oracle/exemptions.ts'

function runWithInterrupt(seed: number) {
  const drawn = drawPlan({ ...SWARM_DEFAULTS, seed, nodes: 4, seconds: 10, opsPerSecond: 150, faults: [] })
  const isPlainPut = (step: Step): boolean =>
    step.kind === 'put' && step.atMs < 6_640 && step.ttlMs === undefined && !(Number(step.ack) > 1)
  const steps = [
    ...drawn.steps.filter(isPlainPut),
    { kind: 'voterCommand', atMs: 3_000, forMs: 0, node: 'n1', voters: [] },
    {
      kind: 'interrupt',
      atMs: 5_999,
      forMs: 6_000,
      at: 'frozen',
      victim: 'receiver',
      blow: 'powerLoss',
      afterMs: 640,
      downMs: 1_000,
    },
    { kind: 'voterCommand', atMs: 6_000, forMs: 0, node: 'n1', voters: ['n4'] },
    { kind: 'partition', atMs: 6_100, forMs: 2_000, parts: [['n1'], ['n2'], ['n3'], ['n4']] },
  ] as Step[]
  steps.sort((a, b) => a.atMs - b.atMs)
  const delayMs = { near: drawn.delayMs.near, far: drawn.delayMs.near, regions: [] }
  return runPlan({ ...drawn, fsync: 'interval', clocksMs: [], delayMs, core: { nodes: [], links: [] }, steps })
}

it('excuses the writes that a cut-off node had not synced', () => {
  // Only some runs lose an acknowledged write.
  for (let seed = 1; seed <= 60; seed++) {
    const { violation, counts } = runWithInterrupt(seed)
    expect(violation?.message).toBeUndefined()
    if (counterOf('unsyncedWrite') in counts) return
  }
  expect.unreachable('no run has lost a write')
}, 120_000)
