/**
 * Seeds of scenarios that once violated an invariant. Unlike the plans in `past-runs.slow.test.ts`, they can include programs,
 * but a change to how plans are drawn gives them other faults.
 */

import { expect, it } from 'vitest'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { runSeed } from '../../sim/soak/soak.ts'

const SEEDS: readonly [title: string, scenario: string, seed: number][] = [
  ['I2: a full cache collects a tombstone of a transfer before an older value arrives', 'combined', 89000003],
  ['I7: a reconciliation omits no value that has not expired by the clock of a new member', 'combined', 87000236],
  ['I7: a full cache collects an expired value of a transfer before its touch arrives', 'full-caches', 89000226],
  ['I13: a node of a large cluster starts and pulls from every peer', 'large', 92000002],
  ['I17: a pull omits a successor that the requester has, also if it is replaced again', 'full-caches', 88000047],
  ['I32: a range stays open if its release overtakes its request', 'combined', 86000297],
  ['I37: a probe delivers a lost heartbeat late, after its clock was set forward', 'brisk', 88000508],
  ['I38: a watch sees no deleted count while a reconciliation is merged', 'counting', 86000058],
  [
    'I7, I39: a tombstone is collected during an exchange, and a node stops right after a mirror has caught up',
    'combined',
    87000038,
  ],
  ['I39: changes wait on a link of 234 bytes per second', 'combined', 90000020],
  ['I39: a resumed watch reports an expiry with a lower version than the value had', 'combined', 96000072],
  ['I3: exhausted nodes give up the expired values that they keep for each other', 'sessions', 96000231],
  [
    'I10, I42: two parts of a cluster forget each other, and collect an expired value separately',
    'counting',
    730000009,
  ],
  ['I37: a write ahead of the clock is not durable at the next heartbeat', 'brisk', 96001365],
]

for (const [title, scenario, seed] of SEEDS) {
  it(title, async () => {
    const { violation } = await runSeed({ ...SWARM_DEFAULTS, scenario }, seed)
    expect(violation).toBeUndefined()
  })
}
