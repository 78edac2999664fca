/**
 * A *late write* was made some time before a node gave it its timestamp, such as an edit on an offline device. Its
 * `prior` holds its age instead of a time, as `LATE` plus the age in HLC units. Read as a time, that lies before April
 * 2022. Release 0.9 therefore stores and relays the age unchanged, whereas it would reject a field of its own.
 */

import { flagsAgreedWrites, type OriginId } from './origin.ts'

/** Also the limit of an age, which is about 397 days. */
const LATE = 2 ** 47

interface Stamp {
  readonly time: number
  readonly origin: OriginId
}

/** The fields of an entry that say when it was made. A touch has the age of its value. */
interface Dated extends Stamp {
  readonly prior: number
  readonly renews: Stamp | undefined
}

/** Whether this run knows late writes. The mark in its origin came with the same release. */
export function knowsLateWrites(run: OriginId): boolean {
  return flagsAgreedWrites(run)
}

function readsAsAge(prior: number, time: number): boolean {
  return prior < 2 * LATE && prior >= LATE && time > 2 * LATE
}

/** After a downgrade, a node copies the `prior` of its own late write into the next write of that key, which is not late. */
export function isLateWrite(entry: Dated): boolean {
  const value = entry.renews ?? entry
  return readsAsAge(entry.prior, value.time) && knowsLateWrites(value.origin)
}

/** The `prior` of a write with the timestamp `time` that was made at `madeAt`, or `undefined` if it is not late. */
export function latePrior(time: number, madeAt: number): number | undefined {
  const prior = LATE + Math.min(time - madeAt, LATE - 1)
  return madeAt < time && readsAsAge(prior, time) ? prior : undefined
}

/** The `prior` of any other write. One that replaces an entry from a clock that was years behind must not seem late. */
export function ordinaryPrior(time: number, prior: number): number {
  return readsAsAge(prior, time) ? 2 * LATE : prior
}

/** When the value or the delete was made, as an HLC. */
export function madeAtOf(entry: Dated): number {
  const { time } = entry.renews ?? entry
  return isLateWrite(entry) ? time - (entry.prior - LATE) : time
}

/** The author had seen no write of another node after this time. */
export function seenUpTo(entry: Dated): number {
  return isLateWrite(entry) ? madeAtOf(entry) : entry.prior
}
