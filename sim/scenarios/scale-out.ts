/**
 * New instances of a service start one after another, and each immediately registers itself through its own node. One
 * existing member has a slow network, so it learns of the new members and their first writes late. The stable time must
 * not pass these writes in the meantime.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import type { Operation } from '../history/operation.ts'
import { clientNames, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const MEMBERS = 3
const NEWCOMERS = 5
/** Time before the first start, and between two starts, ms. */
const BEFORE_MS = 4_000
const BETWEEN_MS = [1_000, 4_500] as const
/** How long a new node needs before it accepts writes. */
const READY_MS = [300, 700] as const
/** Mean time between two writes of a client, ms. */
const WRITE_EVERY_MS = 100
/** Delay of frames from and to the slow member, ms. */
const SLOWER_MS = [300, 1_200] as const
const KEYS = 20

export const scaleOut: StoryFamily = {
  name: 'scale-out',
  text: 'Five nodes join a cluster of three within seconds, and accept writes immediately. One existing member has a slow network. No node collects a tombstone that the slow member may still need.',
  draw(seed) {
    const rng = new World(seed).rng('story')
    const names = nodeNames(MEMBERS)
    const clients = clientNames(MEMBERS + NEWCOMERS)
    const steps: (Fault | Operation)[] = []
    const begins = clients.map(() => 500)
    let atMs = BEFORE_MS
    for (let i = MEMBERS; i < clients.length; i++) {
      const node = `j${i - MEMBERS + 1}`
      steps.push({ kind: 'join', atMs: Math.round(atMs), forMs: 0, name: node })
      begins[i] = Math.round(atMs + between(rng, ...READY_MS))
      steps.push({ kind: 'move', atMs: begins[i] ?? 0, client: clients[i] ?? '', node })
      atMs += between(rng, ...BETWEEN_MS)
    }
    const lengthMs = Math.round(atMs)
    const slow = { kind: 'slow', atMs: 2_000, forMs: lengthMs - 2_000 } as const
    const slowerMs = Math.round(between(rng, ...SLOWER_MS))
    const member = anyOf(rng, names)
    steps.push({ ...slow, slowerMs, from: [member], to: [] }, { ...slow, slowerMs, from: [], to: [member] })
    for (const [i, client] of clients.entries()) steps.push(...drawWrites(rng, client, begins[i] ?? 0, lengthMs))
    return planWith({ seed, nodes: MEMBERS, clients: clients.length, lengthMs, steps })
  },
}

function drawWrites(rng: Rng, client: string, fromMs: number, untilMs: number): Operation[] {
  const writes: Operation[] = []
  for (let atMs = fromMs + 10; atMs < untilMs; atMs += pauseMs(rng, WRITE_EVERY_MS)) {
    const step = { atMs: Math.round(atMs), client, key: `k${Math.floor(rng() * KEYS)}` }
    if (rng() < 0.3) writes.push({ kind: 'delete', ...step })
    else writes.push({ kind: 'put', ...step, value: `${client} ${writes.length}` })
  }
  return writes
}
