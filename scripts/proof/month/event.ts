/** What the events of all shapes have in common. */

import { setTimeout as sleep } from 'node:timers/promises'
import { between } from '../../../sim/faults/family/draw.ts'
import type { Rng } from '../../../src/core/model/rng.ts'

/** The manual asks for this pause between two nodes of a rolling restart. */
export const ROLLING_PAUSE_MS = 5_000
/** Some outages end before the others declare the node dead, and some after they have replaced it as a voter. */
const OUTAGE_SECONDS = [1, 20] as const

export interface Event<Target> {
  readonly kind: string
  /** Resolves when the event is over, with its details for the report. */
  run(target: Target, rng: Rng): Promise<string>
}

export interface BoundEvent {
  readonly kind: string
  run(rng: Rng): Promise<string>
}

export function boundTo<Target>(target: Target, events: readonly Event<Target>[]): readonly BoundEvent[] {
  return events.map(({ kind, run }) => ({ kind, run: (rng) => run(target, rng) }))
}

export async function waitOutOutage(victim: string, rng: Rng): Promise<string> {
  const seconds = Math.round(between(rng, ...OUTAGE_SECONDS))
  await sleep(1_000 * seconds)
  return `${victim} for ${seconds} s`
}
