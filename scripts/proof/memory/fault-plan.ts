/** The faults of the soak, one at a time. The same seed gives the same faults, victims and durations. */

import { seededRng } from '../../../sim/seeded-rng.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { NODES } from '../served-cluster.ts'

/**
 * `wipe`: the node is killed, and returns with an empty disk. `replace`: it returns under a new name too, and an operator
 * forgets the old one. `abandon`: the same, but the old name stays a member.
 */
export const FAULT_KINDS = ['kill', 'pause', 'partition', 'wipe', 'replace', 'abandon', 'backup'] as const
export type FaultKind = (typeof FAULT_KINDS)[number]
export const LOSING_DISK: readonly FaultKind[] = ['wipe', 'replace', 'abandon']

export interface Fault {
  readonly kind: FaultKind
  /** Nodes count from 0. */
  readonly victim: number
  /** Whether the backlog outgrows its budget and `backlogKeepMs`, so that nodes collect early. */
  readonly isLong: boolean
  readonly durationMs: number
}

/** This node is never restarted, so a slow leak has the whole soak to show. */
export const VETERAN = 0

/** A long fault lasts this much longer than it must. */
const EXTRA_MS = [10_000, 30_000] as const
const SHORT_MS = [2_000, 15_000] as const
/** A victim with a disk returns by a reconciliation, so even the shortest soak begins with one of these. */
const KEEPING_DISK: readonly FaultKind[] = ['kill', 'pause', 'partition']

/**
 * Long and short faults alternate, and each round ends with a backup and a new member. `overflowMs`: the time from the
 * start of a fault until nodes collect early. `first`: short faults that precede the first round.
 */
export function* faultPlan(
  seed: number,
  overflowMs: number,
  first: readonly FaultKind[] = [],
): Generator<Fault, never> {
  const rng = seededRng(seed)
  const between = (min: number, max: number): number => min + Math.floor(rng() * (max - min))
  const faultOf = (kind: FaultKind, isLong: boolean): Fault => {
    const restarts = kind === 'kill' || LOSING_DISK.includes(kind)
    const [minMs, maxMs] = isLong ? [overflowMs + EXTRA_MS[0], overflowMs + EXTRA_MS[1]] : SHORT_MS
    return { kind, victim: between(restarts ? VETERAN + 1 : 0, NODES), isLong, durationMs: between(minMs, maxMs) }
  }
  for (const kind of first) yield faultOf(kind, false)
  for (let round = 0; ; round++) {
    const long: FaultKind[] = [...shuffled(KEEPING_DISK, rng), 'wipe']
    const short = shuffled(long, rng)
    for (const [at, kind] of long.entries()) {
      yield faultOf(kind, true)
      yield faultOf(short[at] ?? kind, false)
    }
    yield faultOf('backup', false)
    yield faultOf(round % 2 === 0 ? 'replace' : 'abandon', false)
  }
}

function shuffled<T>(items: readonly T[], rng: Rng): T[] {
  const ranked = items.map((item) => ({ item, rank: rng() }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
