/**
 * An attempt is a write that a device has sent without receiving a response. The device remembers it in order to
 * recognize its own write if a node later returns that value.
 */

import { hashString, lanesToHex } from '../core/model/set-hash.ts'
import { toUnits } from './storage/byte-text.ts'

/** The maximum number of attempts that a change remembers. The same limit applies separately to guesses. */
const ATTEMPTS_MAX = 8

export interface Attempt {
  /** The hash of the value, or a constant for a delete. */
  readonly hash: string
  /** The latest cluster time at which a node can have accepted the write. */
  readonly untilMs: number
  /** Set if another tab is the sender, so that this tab cannot know whether the value was sent. */
  readonly isGuess: boolean
}

/** The stored form of an attempt: the hash, the time, and `?` for a guess. Format 1 stores only the hash. */
export type StoredAttempt = string & { readonly storedAttempt: unique symbol }

export function storeAttempt(
  value: Uint8Array | undefined,
  { untilMs, isGuess = false }: { readonly untilMs: number; readonly isGuess?: boolean },
): StoredAttempt {
  return `${hashOf(value)} ${Math.ceil(untilMs)}${isGuess ? ' ?' : ''}` as StoredAttempt
}

export function readAttempt(stored: StoredAttempt): Attempt {
  const [hash = '', untilMs, guess] = stored.split(' ')
  return { hash, untilMs: untilMs === undefined ? Infinity : Number(untilMs), isGuess: guess === '?' }
}

/** Guesses have a limit of their own, so that fast typing does not push out a real attempt. */
export function joinAttempts(earlier: readonly StoredAttempt[], later: readonly StoredAttempt[]): StoredAttempt[] {
  const all = [...new Set([...earlier, ...later])]
  const attempts = all.filter((stored) => !readAttempt(stored).isGuess)
  const guesses = all.filter((stored) => readAttempt(stored).isGuess)
  return [...attempts.slice(-ATTEMPTS_MAX), ...guesses.slice(-ATTEMPTS_MAX)]
}

/** The characters of Windows-1252 for the bytes from 0x80 to 0x9f. */
const WINDOWS = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ'
const lanes = { a: 0, b: 0 }

/** Hashes a value as a string with one character per byte. */
function hashOf(value: Uint8Array | undefined, isWindows = false): string {
  if (value === undefined) return 'deleted'
  const text = toUnits(value)
  hashString(
    isWindows ? text.replace(/[\x80-\x9f]/g, (unit) => WINDOWS.charAt(unit.charCodeAt(0) - 0x80)) : text,
    lanes,
  )
  return lanesToHex(lanes.a, lanes.b)
}

/** Format 1 may have stored either hash, because browsers and versions of Node.js decode `latin1` differently. */
export function hashesOf(value: Uint8Array | undefined): readonly [string, string] {
  return [hashOf(value), hashOf(value, true)]
}
