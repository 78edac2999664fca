/**
 * Finds the `EXPIRE` commands of a transaction that need no write, because a later one replaces their expiry before any
 * command can see it. A pipeline that renews a hash after each increment would otherwise rewrite all its fields each time.
 */

import type { Args } from './request-parser.ts'
import type { PlannedWrite } from './transaction-plan.ts'

/** The commands of hashes, sets, sorted sets and counters, which do not read an expiry. */
const IGNORES_EXPIRY = /^([hz]|s(add|rem|pop|card|members|m?ismember)$|incr|decr|get$|exists$|s?publish$)/
/** A time that is positive, and too short to overflow. */
const VALID_TIME = /^[1-9]\d{0,12}$/

/** Returns the arguments of these commands. */
export function supersededExpiries(
  commands: readonly { readonly name: string; readonly args: Args }[],
  writes: readonly PlannedWrite[],
  nowMs: number,
): ReadonlySet<Args> {
  const renewals = new Map(writes.filter((write) => isRenewal(write, nowMs)).map(({ args, keys }) => [args, keys[0]]))
  const superseded = new Set<Args>()
  if (renewals.size < 2) return superseded
  const renewedLater = new Set<string>()
  for (const { name, args } of commands.toReversed()) {
    const key = renewals.get(args)
    if (key !== undefined && renewedLater.has(key)) superseded.add(args)
    else if (key !== undefined) renewedLater.add(key)
    else if (!IGNORES_EXPIRY.test(name)) renewedLater.clear()
  }
  return superseded
}

/** The time to live that `EXPIRE` or a related command asks for, or `undefined` if the command is another one or may fail. */
export function askedTtlMs({ name, args }: PlannedWrite, nowMs: number): number | undefined {
  const time = String(args[2])
  if (!name.includes('expire') || !VALID_TIME.test(time)) return undefined
  const givenMs = Number(time) * (name.startsWith('p') ? 1 : 1_000)
  return name.endsWith('at') ? givenMs - nowMs : givenMs
}

/** Whether the command gives any value a new expiry in the future. */
function isRenewal(write: PlannedWrite, nowMs: number): boolean {
  return write.args.length === 3 && (askedTtlMs(write, nowMs) ?? 0) > 0
}
