/**
 * Aims random faults at the calls that a program has made in a rehearsal without them. Both runs are the same up to the
 * first fault, so that one is certain to meet its call. The result is an ordinary list of faults, as the checkers need.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Cast, FaultFamily } from '../faults/family/fault-family.ts'
import { type Fault, familyOf, PROCESS_KINDS } from '../faults/index.ts'
import type { Plan } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { AimedOutages } from './aimed-outages.ts'
import type { Spell } from './course.ts'
import type { ProgramCall } from './program-calls.ts'

/** More faults at once would only stop a short program until they end. */
const KINDS_MAX = 3
const STRIKES_MAX = 3
/** One kind can mask another: a call that a crash has failed shows nothing of a partition. So some seeds have only one. */
const SINGLE_KIND_SHARE = 0.4
/** A fault needs some time before the end of the plan, at which all faults end. */
const LAST_MS = 100
/** Among many kinds, those of processes would rarely be picked. So this share of the seeds begins with one of them. */
const PROCESS_FIRST_SHARE = 0.5

/** Returns no faults if the program has made no call and started no process in time. */
export function aimFaults(
  plan: Plan,
  kinds: readonly string[],
  calls: readonly ProgramCall[],
  spells: readonly Spell[] = [],
): Fault[] {
  const groups = similarCalls(calls.filter(({ sentMs }) => sentMs < plan.lengthMs - LAST_MS))
  const outages = new AimedOutages(plan, plan.lengthMs - LAST_MS, calls, spells)
  const hasTarget = (kind: string): boolean => (PROCESS_KINDS.includes(kind) ? outages.hasTarget : groups.length > 0)
  const rng = new World(plan.seed).rng('aimed faults')
  const faults: Fault[] = []
  const kindCount = rng() < SINGLE_KIND_SHARE ? 1 : KINDS_MAX
  for (const kind of inRandomOrder(rng, [...new Set(kinds)].filter(hasTarget)).slice(0, kindCount)) {
    const strikes = Math.min(familyOf(kind).strikesMax ?? STRIKES_MAX, 1 + Math.floor(rng() * STRIKES_MAX))
    for (let strike = 0; strike < strikes; strike++) {
      if (PROCESS_KINDS.includes(kind)) outages.add(kind, rng)
      else faults.push(faultAt(anyOf(rng, anyOf(rng, groups)), kind, plan, rng))
    }
  }
  return [...faults, ...outages.faults]
}

function inRandomOrder(rng: Rng, kinds: readonly string[]): readonly string[] {
  const order = shuffled(rng, kinds)
  const first = order.find((kind) => PROCESS_KINDS.includes(kind))
  const isRare = first !== undefined && kinds.length > 2 * KINDS_MAX
  return isRare && rng() < PROCESS_FIRST_SHARE ? [...new Set([first, ...order])] : order
}

/** Each group is as likely a target as any other, so that a loop that polls does not draw the faults away from one write. */
function similarCalls(calls: readonly ProgramCall[]): readonly (readonly ProgramCall[])[] {
  const groups = new Map<string, ProgramCall[]>()
  for (const call of calls) groups.getOrInsert(`${call.node} ${call.verb}`, []).push(call)
  return [...groups.values()]
}

/** A fault of one node strikes the node of the call before its answer. Any other begins as the request is sent. */
function faultAt({ node, sentMs, endedMs = sentMs }: ProgramCall, kind: string, plan: Plan, rng: Rng): Fault {
  const family = familyOf(kind)
  const names = nodeNames(plan.nodes)
  const isOfNode = 'node' in family.fields
  const atMs = isOfNode ? between(rng, sentMs, Math.min(endedMs, plan.lengthMs - LAST_MS)) : sentMs
  const drawn = drawHarsh(family, { names, fsync: plan.fsync }, rng)
  const forMs = Math.min(drawn.forMs, Math.floor(plan.lengthMs - atMs))
  // A plan cannot name a node that the program adds.
  const target = isOfNode && names.includes(node) ? { node } : {}
  return { kind, atMs, ...drawn, ...target, forMs } as Fault
}

/**
 * The longer of two random faults, since a program notices a fault only when it outlasts a sleep, a timeout or a lease. A
 * crash does not wait for a disk write that may never come, and a partition has no bridge that would carry writes across.
 */
function drawHarsh(family: FaultFamily, cast: Cast, rng: Rng): { readonly forMs: number } {
  const first = family.draw(rng, cast)
  const second = family.draw(rng, cast)
  const longer: { forMs: number; atWrite?: number; bridge?: string } = first.forMs >= second.forMs ? first : second
  const { atWrite: _atWrite, bridge: _bridge, ...harsh } = longer
  return harsh
}
