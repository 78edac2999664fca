/**
 * The patterns of `SCAN MATCH`, `KEYS` and `PSUBSCRIBE`: `*`, `?`, `[a-c]`, `[^a]`, and backslash escapes. After a
 * mismatch, the matcher backtracks only to the last star, so no pattern takes exponential time. It reads the text of
 * the pattern directly, because subscriptions keep their patterns, and a compiled one would be many times as large.
 */

import { RespError } from './resp-error.ts'

/** Bounds the matching time, which is proportional to the pattern length times the text length. */
const PATTERN_CHARS_MAX = 2_048

export interface Glob {
  /** The literal prefix with which every match begins. */
  readonly prefix: string
  matches(text: string): boolean
}

/** The characters before the first wildcard. */
const LITERAL_START = /^(?:\\.|[^*?[])*/su
const ESCAPE = /\\(.)/gsu

/** Throws if the pattern is too long. */
export function parseGlob(pattern: string): Glob {
  if (pattern.length > PATTERN_CHARS_MAX)
    throw new RespError(`ERR a pattern has at most ${PATTERN_CHARS_MAX} characters`)
  const literal = LITERAL_START.exec(pattern)?.[0] ?? ''
  const prefix = literal.split(ESCAPE).join('')
  const rest = pattern.slice(literal.length)
  const isPrefix = rest === '*'
  return { prefix, matches: (text) => text.startsWith(prefix) && (isPrefix || fits(text.slice(prefix.length), rest)) }
}

function fits(text: string, pattern: string): boolean {
  let [at, part] = [0, 0]
  /** The backtracking point: the positions after the last star, in the pattern and in the text. */
  let [afterStar, from] = [-1, 0]
  while (at < text.length) {
    if (pattern[part] === '*') {
      part++
      afterStar = part
      from = at
    } else if (accepts(pattern, part, codeAt(text, at))) {
      part = endOfPart(pattern, part)
      at = endOfChar(text, at)
    } else if (afterStar === -1) return false
    else {
      from = endOfChar(text, from)
      part = afterStar
      at = from
    }
  }
  while (pattern[part] === '*') part++
  return part >= pattern.length
}

/** Whether the part of the pattern that begins at `at` matches this code point. */
function accepts(pattern: string, at: number, code: number): boolean {
  if (pattern[at] === '?') return true
  if (pattern[at] === '[') return isInClass(pattern.slice(at + 1, endOfClass(pattern, at + 1)), code)
  return codeAt(pattern, skipEscape(pattern, at)) === code
}

function endOfPart(pattern: string, at: number): number {
  return pattern[at] === '[' ? endOfClass(pattern, at + 1) + 1 : endOfChar(pattern, skipEscape(pattern, at))
}

/** Index of the bracket that ends a class, or the end of the pattern. */
function endOfClass(pattern: string, from: number): number {
  for (let at = from; at < pattern.length; at++) {
    if (pattern[at] === '\\') at++
    else if (pattern[at] === ']') return at
  }
  return pattern.length
}

function isInClass(content: string, code: number): boolean {
  const isNot = content[0] === '^'
  for (let at = isNot ? 1 : 0; at < content.length; at = endOfChar(content, at)) {
    at = skipEscape(content, at)
    const from = codeAt(content, at)
    const next = endOfChar(content, at)
    const isRange = content[next] === '-' && next + 1 < content.length
    if (isRange) at = next + 1
    const to = codeAt(content, at)
    if (Math.min(from, to) <= code && code <= Math.max(from, to)) return !isNot
  }
  return isNot
}

/** A final backslash is an ordinary character. */
function skipEscape(pattern: string, at: number): number {
  return pattern[at] === '\\' && at + 1 < pattern.length ? at + 1 : at
}

/** Returns −1 after the end of the text. */
function codeAt(text: string, at: number): number {
  return text.codePointAt(at) ?? -1
}

function endOfChar(text: string, at: number): number {
  return at + (codeAt(text, at) > 0xffff ? 2 : 1)
}
