/**
 * After a power cut, most shops start with clocks that are behind by different times.
 * The checker of I8 accepts any refusal while a clock is wrong, so the program checks the hub.
 */

import { HearsayError } from '../../src/core/errors.ts'
import { between } from '../faults/family/draw.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import type { Step } from '../plan/plan.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const SHOPS = ['n2', 'n3', 'n4']
const BEHIND_MS = 600_000
const WRITES = 10
const WRITE_EVERY_MS = 1_000
const HUB_WRITES: Invariant = { id: 'I8', rule: 'a hub with a correct clock accepts writes while its shops are behind' }

export const lateShops: StoryFamily = {
  name: 'late-shops',
  text: 'Three shops restart with clocks that are far behind. Their hub keeps accepting writes.',
  draw(seed) {
    const rng = new World(seed).rng('story')
    const sites = SHOPS.map((shop) => ({ nodes: [shop], isUnreachable: true, dialOnly: true }))
    const steps = SHOPS.map((node, at): Step => {
      const atMs = Math.round(between(rng, 4_000, 6_000))
      const offMs = -BEHIND_MS * (at + 1)
      return { kind: 'clockJump', atMs, forMs: 6_000, node, offMs, start: 'connected' }
    })
    return planWith({ seed, nodes: 1 + SHOPS.length, clients: 0, seedCount: 1, sites, lengthMs: 13_000, steps })
  },
  async program(cluster) {
    const hub = cluster.connect('n1', { discover: false })
    for (let count = 0; count < WRITES; count++) {
      await cluster.sleep(WRITE_EVERY_MS)
      await hub.put('price', count).catch((error: unknown) => {
        const isRefusal = error instanceof HearsayError && error.code === 'ERR_CLOCK_SKEW'
        throw isRefusal ? new Violation(HUB_WRITES, `n1 refuses a write: ${error.message}`) : error
      })
    }
  },
}
