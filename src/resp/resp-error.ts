/** Translates errors of the store into the error prefixes that Redis clients recognize. */

import { type ErrorCode, HearsayError } from '../core/errors.ts'

const WORDS: Partial<Record<ErrorCode, string>> = {
  ERR_NOT_READY: 'LOADING',
  ERR_CLOSED: 'LOADING',
  ERR_DISK_FULL: 'MISCONF',
  // Some libraries compare the whole Redis message.
  ERR_MEMORY_FULL: "OOM command not allowed when used memory > 'maxmemory'. Reason:",
  ERR_CLOCK_SKEW: 'MISCONF',
  ERR_DISK_FAILED: 'READONLY',
  ERR_NO_MAJORITY: 'NOREPLICAS',
  ERR_NO_VOTERS: 'NOREPLICAS',
  ERR_NOT_ALLOWED: 'NOPERM',
  ERR_VALUE_TOO_LARGE: 'ERR value exceeds maximum allowed size:',
  ERR_INVALID_KEY: 'ERR invalid key:',
}

/** An error whose message is the whole reply. It begins with the prefix that clients match, such as `ERR`. */
export class RespError extends Error {}

/** Returns the reply for an expected error. Rethrows any other error, which is a bug and must stop the node. */
export function errorText(error: unknown): string {
  if (error instanceof RespError) return error.message
  if (!(error instanceof HearsayError) || error.code === 'ERR_INTERNAL') throw error
  return `${WORDS[error.code] ?? 'ERR'} ${error.message}`
}

const UNAVAILABLE: readonly ErrorCode[] = ['ERR_NOT_READY', 'ERR_CLOSED', 'ERR_NO_MAJORITY', 'ERR_NO_VOTERS']

/** Whether the command had no effect, and may succeed after a restart or on another node. */
export function isSafeToResend(error: unknown): boolean {
  const cause = error instanceof RespError ? error.cause : error
  return cause instanceof HearsayError && UNAVAILABLE.includes(cause.code) && !cause.maybeApplied
}

export const NOT_AN_INTEGER = 'ERR value is not an integer or out of range'
export const NOT_A_FLOAT = 'ERR value is not a valid float'
export const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value'
export const SYNTAX = 'ERR syntax error'
/** Every recommendation of this option must include its risk. */
export const ALLOWED_LOCALLY =
  'If all Redis clients use this one node, you can set respAllow: local. Warning: that makes SET NX locks unsafe, since each node then grants them by itself'
