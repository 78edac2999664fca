/**
 * Aims crashes and pauses at what the processes of a program have done in its rehearsal. The first fault is certain to meet its
 * target, unless a fault of a node precedes it. Further ones are delayed until their process runs again.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import { type Fault, familyOf } from '../faults/index.ts'
import type { Plan } from '../plan/plan.ts'
import type { Spell } from './course.ts'
import type { ProgramCall } from './program-calls.ts'

/** Shorter than the delay of any frame. */
const INSTANT_MS = 0.001

/** A call or a sleep of a process, or its whole run. */
type Activity = Omit<Spell, 'verb'> & { readonly verb: string }

export class AimedOutages {
  readonly faults: Fault[] = []
  readonly #plan: Plan
  readonly #lastMs: number
  /** Each group is as likely a target as any other, so that a loop that polls does not draw the faults away from one write. */
  readonly #groups: readonly (readonly Activity[])[]
  /** Process → when it first started. */
  readonly #startsMs = new Map<string, number>()
  /** Process → when its latest fault ends. */
  readonly #returnsMs = new Map<string, number>()

  /** No fault begins after `lastMs`. */
  constructor(plan: Plan, lastMs: number, calls: readonly ProgramCall[], spells: readonly Spell[]) {
    this.#plan = plan
    this.#lastMs = lastMs
    const groups = new Map<string, Activity[]>()
    for (const activity of [...spells, ...calls.flatMap(activityOf)]) {
      const { process, verb, beganMs } = activity
      this.#startsMs.getOrInsertComputed(process, () => beganMs)
      if (beganMs < lastMs) groups.getOrInsert(`${verb} of ${process}`, []).push(activity)
    }
    this.#groups = [...groups.values()]
  }

  get hasTarget(): boolean {
    return this.#groups.length > 0
  }

  /** Adds a fault of this kind, if there is time left for it. */
  add(kind: string, rng: Rng): void {
    const { lengthMs, fsync } = this.#plan
    const activity = anyOf(rng, anyOf(rng, this.#groups))
    const { process } = activity
    const atMs = this.#delayed(process, this.#momentOf(activity, rng))
    if (atMs > this.#lastMs + INSTANT_MS) return
    const drawn = familyOf(kind).draw(rng, { names: [], fsync, processes: [process] })
    const forMs = Math.min(drawn.forMs, Math.floor(lengthMs - atMs))
    this.faults.push({ kind, atMs, ...drawn, forMs } as Fault)
    this.#returnsMs.set(process, atMs + forMs)
  }

  /** Before the request of a call reaches its node, just before its answer arrives, or at any time between. */
  #momentOf({ beganMs, endedMs = this.#lastMs }: Activity, rng: Rng): number {
    const firstMs = beganMs + INSTANT_MS
    const lastMs = Math.max(firstMs, Math.min(endedMs, this.#lastMs) - INSTANT_MS)
    return anyOf(rng, [firstMs, lastMs, between(rng, firstMs, lastMs)])
  }

  /** If the earliest of several faults were the one that meets its target, the last steps of a program would hardly be struck. */
  #delayed(process: string, atMs: number): number {
    const earliestMs = this.#returnsMs.get(process) ?? this.faults[0]?.atMs ?? 0
    return atMs >= earliestMs ? atMs : earliestMs + atMs - (this.#startsMs.get(process) ?? 0)
  }
}

function activityOf({ process, verb, sentMs, endedMs }: ProgramCall): Activity[] {
  return process === undefined ? [] : [{ process, verb, beganMs: sentMs, endedMs }]
}
