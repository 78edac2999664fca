/**
 * A value that a device has sent without getting an answer. The device remembers it, so that it recognises its own
 * write when a node shows that value later.
 */

import { hashString, lanesToHex } from '../core/model/set-hash.ts'
import { toUnits } from './storage/byte-text.ts'

/** Attempts that a change remembers, and as many guesses. */
const ATTEMPTS_MAX = 8

export interface Attempt {
  /** Of the value, or of a delete. */
  readonly hash: string
  /** If a node has taken the value at all, it did so by this time. By the clock of the nodes, Unix ms. */
  readonly untilMs: number
  /** Another tab does the sending, and this one cannot know whether it has begun. */
  readonly isGuess: boolean
}

/** An attempt as device stores hold it: the hash, the time and `?` for a guess. Format 1 has the hash alone. */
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

/** Of a value, or of a delete. Each byte counts as one character. */
function hashOf(value: Uint8Array | undefined, isWindows = false): string {
  if (value === undefined) return 'deleted'
  const text = toUnits(value)
  hashString(
    isWindows ? text.replace(/[\x80-\x9f]/g, (unit) => WINDOWS.charAt(unit.charCodeAt(0) - 0x80)) : text,
    lanes,
  )
  return lanesToHex(lanes.a, lanes.b)
}

/** Format 1 has either hash: browsers and versions of Node.js disagree on what `latin1` is. */
export function hashesOf(value: Uint8Array | undefined): readonly [string, string] {
  return [hashOf(value), hashOf(value, true)]
}
