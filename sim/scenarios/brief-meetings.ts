/**
 * Models nodes on vehicles, which are mostly isolated and connect in pairs for a few seconds. Many meetings end in the
 * middle of a pull, and the next peer has different writes. Some nodes restart soon after a meeting, and must recover
 * from a log with pieces of several pulls, not all of them complete.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import type { Operation } from '../history/operation.ts'
import { CALM_DELAYS, type DelayShape } from '../network/delays.ts'
import { clientNames, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const NODES = 4
const MEETINGS = 10
/** All nodes are connected for this long at the start, so that they know each other. */
const BEFORE_MS = 2_500
/** A node needs up to five seconds to notice that it can reach another one, ms. */
const MEETING_MS = [3_000, 7_000] as const
const RESTART_SHARE = 0.6
/** The range of delays from the start of a meeting to a restart. */
const RESTART_AFTER_MS = [1_500, 9_000] as const
/** Mean time between the operations of a client, ms. */
const WRITE_EVERY_MS = 100
/** Most writes add a key, so that pulls are long. The others change or delete one of the latest keys. */
const NEW_SHARE = 0.8
const LATEST_KEYS = 200
/** Each node is near its own client, and far from all others. */
const DELAYS: DelayShape = {
  near: CALM_DELAYS.near,
  far: [150, 300],
  regions: nodeNames(NODES).map((node, i) => [node, `c${i + 1}`]),
}

export const briefMeetings: StoryFamily = {
  name: 'brief-meetings',
  text: 'Four nodes, as on vehicles, connect in pairs for a few seconds and are otherwise isolated. Many pulls are interrupted, and nodes restart afterwards. A restarted node keeps all completed pulls, and nothing from incomplete ones.',
  draw(seed) {
    const world = new World(seed)
    const faults = drawFaults(world.rng('story'))
    const lengthMs = Math.max(...faults.map(({ atMs, forMs }) => atMs + forMs)) + 1_000
    const steps = [...drawOperations(world.rng('clients'), lengthMs), ...faults]
    return planWith({ seed, nodes: NODES, lengthMs, delayMs: DELAYS, steps })
  },
}

function drawFaults(rng: Rng): Fault[] {
  const faults: Fault[] = []
  let atMs = BEFORE_MS
  let met = nodeNames(2)
  for (let left = MEETINGS; left > 0; left--) {
    // One of the two nodes that met last now meets another one.
    const [a = '', last = ''] = shuffled(rng, met)
    const [b = '', ...others] = shuffled(
      rng,
      nodeNames(NODES).filter((name) => !met.includes(name)),
    )
    const alone = [last, ...others]
    met = [a, b]
    const forMs = Math.round(between(rng, ...MEETING_MS))
    faults.push({ kind: 'partition', atMs, forMs, parts: [[a, b], ...alone.map((name) => [name])] })
    if (rng() < RESTART_SHARE) {
      const crashMs = atMs + Math.round(between(rng, ...RESTART_AFTER_MS))
      const downMs = Math.round(between(rng, 200, 1_000))
      faults.push({ kind: 'crash', atMs: crashMs, forMs: downMs, node: a, isSilent: false })
    }
    atMs += forMs
    // Both machines notice that their network is gone.
    faults.push({ kind: 'reset', atMs: atMs - 1, forMs: 0, pairs: [[a, b]], everyMs: 1 })
  }
  return faults
}

function drawOperations(rng: Rng, untilMs: number): Operation[] {
  const operations: Operation[] = []
  let keys = 0
  for (let atMs = 500; atMs < untilMs; atMs += pauseMs(rng, WRITE_EVERY_MS / NODES)) {
    const step = { atMs: Math.round(atMs), client: anyOf(rng, clientNames(NODES)) }
    const isNew = rng() < NEW_SHARE
    const key = `k${isNew ? keys++ : Math.max(0, keys - 1 - Math.floor(rng() * LATEST_KEYS))}`
    if (isNew || rng() < 0.5) operations.push({ kind: 'put', ...step, key, value: `v${operations.length}` })
    else operations.push({ kind: 'delete', ...step, key })
  }
  return operations
}
