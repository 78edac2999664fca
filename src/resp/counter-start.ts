/**
 * `SET key 0 NX` either acquires a lock or, in rate limiters, initializes a counter. The value alone is ambiguous,
 * since 0 may be the id of a worker. The command therefore initializes a counter only if an increment of its key
 * arrives with it, in the same transaction or next in the pipeline. That needs no voters: if several nodes initialize
 * one counter, their counts add up.
 */

import type { Args } from './request-parser.ts'

/** Whether the command is `SETNX`, or `SET` with `NX`. */
export function isCreation(args: Args): boolean {
  const name = String(args[0]).toLowerCase()
  return name === 'setnx' || (name === 'set' && args.slice(3).some((option) => /^nx$/i.test(String(option))))
}

/** Whether a `SET` or `SETNX` writes the value 0. */
export function writesZero([, , value]: Args): boolean {
  return value?.length === 1 && String(value) === '0'
}

/** The key of an `INCR` or one of its relatives; `undefined` for other commands. */
export function incrementedKey([name, key]: Args): string | undefined {
  return /^(incr|decr)(by)?$|^incrbyfloat$/i.test(String(name)) ? String(key) : undefined
}
