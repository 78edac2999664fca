/**
 * One outage in an otherwise calm cluster, which ends together with the run. Among many faults, the time until the nodes
 * agree again depends mostly on the faults. Here it depends on the product, so the sweep can notice that it has grown.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { between } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { CALM_DELAYS } from '../network/delays.ts'
import type { Step } from '../plan/plan.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

interface Outage {
  readonly name: string
  readonly text: string
  readonly seconds: readonly [least: number, most: number]
  fault(period: Pick<Fault, 'atMs' | 'forMs'>): Fault
}

const OUTAGES: readonly Outage[] = [
  {
    name: 'partition',
    text: 'is cut off',
    seconds: [3, 25],
    fault: (period) => ({ kind: 'partition', ...period, parts: [['n1', 'n2'], ['n3']] }),
  },
  {
    name: 'loss',
    text: 'briefly receives nothing, but keeps its links',
    seconds: [0.3, 1.3],
    fault: (period) => ({ kind: 'loss', ...period, share: 1, from: ['n1', 'n2'], to: ['n3'] }),
  },
  {
    name: 'crash',
    text: 'crashes',
    seconds: [1, 15],
    fault: (period) => ({ kind: 'crash', ...period, node: 'n3', isSilent: false }),
  },
  { name: 'pause', text: 'is paused', seconds: [3, 25], fault: (period) => ({ kind: 'pause', ...period, node: 'n3' }) },
]

const MET_MS = 3_000
/** With this delay and this much data, each additional round trip of a catch-up shows. */
const DELAY_MS = [20, 25] as const
const WRITES = 40
const VALUE_BYTES = 500
/** The last write reaches its node before the outage ends. */
const LAST_WRITE_BEFORE_MS = 100

export const RECOVERIES: readonly StoryFamily[] = OUTAGES.map(({ name, text, seconds, fault }) => ({
  name: `recovery-${name}`,
  text: `One of three nodes ${text}, while a client writes to another. Nothing else delays their agreement afterwards.`,
  draw(seed) {
    const rng = new World(seed).rng('story')
    const forMs = Math.round(1_000 * between(rng, ...seconds))
    const steps = [fault({ atMs: MET_MS, forMs }), ...drawWrites(rng, forMs)]
    const delayMs = { ...CALM_DELAYS, near: DELAY_MS }
    return planWith({ seed, nodes: 3, clients: 1, lengthMs: MET_MS + forMs, delayMs, steps })
  },
}))

function drawWrites(rng: Rng, outageMs: number): Step[] {
  return Array.from({ length: WRITES }, (_, at) => ({
    kind: 'put',
    atMs: MET_MS + Math.round(between(rng, 0, outageMs - LAST_WRITE_BEFORE_MS)),
    client: 'c1',
    key: `k${at}`,
    value: `v${at}`.padEnd(VALUE_BYTES, '.'),
  }))
}
