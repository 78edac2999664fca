/**
 * The patterns of `SCAN MATCH`, `KEYS` and `PSUBSCRIBE`: `*`, `?`, `[a-c]`, `[^a]`, and backslash escapes. After a
 * mismatch, the matcher backtracks only to the last star, so no pattern takes exponential time.
 */

import { RespError } from './resp-error.ts'

/** Bounds the matching time, which is proportional to the pattern length times the text length. */
const PATTERN_CHARS_MAX = 2_048

export interface Glob {
  /** The literal prefix with which every match begins. */
  readonly prefix: string
  matches(text: string): boolean
}

/** A test for one character, or `undefined` for a star. */
type Part = ((char: string) => boolean) | undefined

/** Throws if the pattern is too long. */
export function parseGlob(pattern: string): Glob {
  if (pattern.length > PATTERN_CHARS_MAX)
    throw new RespError(`ERR a pattern has at most ${PATTERN_CHARS_MAX} characters`)
  const chars = [...pattern]
  const parts: Part[] = []
  let prefix = ''
  let isLiteral = true
  for (let at = 0; at < chars.length; at++) {
    const char = chars[at] ?? ''
    if (char === '*' || char === '?' || char === '[') isLiteral = false
    if (char === '*') {
      if (parts.length === 0 || parts.at(-1) !== undefined) parts.push(undefined)
    } else if (char === '?') parts.push(() => true)
    else if (char === '[') {
      const end = endOfClass(chars, at + 1)
      parts.push(classOf(chars.slice(at + 1, end)))
      at = end
    } else {
      const plain = char === '\\' && at + 1 < chars.length ? (chars[++at] ?? '') : char
      if (isLiteral) prefix += plain
      parts.push((other) => other === plain)
    }
  }
  const isPrefix = parts.length === [...prefix].length + 1 && parts.at(-1) === undefined
  return { prefix, matches: (text) => text.startsWith(prefix) && (isPrefix || fits([...text], parts)) }
}

function fits(chars: readonly string[], parts: readonly Part[]): boolean {
  let [at, part] = [0, 0]
  /** The backtracking point: the positions after the last star, in the pattern and in the text. */
  let [afterStar, from] = [-1, 0]
  while (at < chars.length) {
    const test = parts[part]
    if (part < parts.length && test === undefined) {
      part++
      afterStar = part
      from = at
    } else if (test?.(chars[at] ?? '') === true) {
      part++
      at++
    } else if (afterStar === -1) return false
    else {
      from++
      part = afterStar
      at = from
    }
  }
  return parts.slice(part).every((rest) => rest === undefined)
}

/** Index of the bracket that ends a class, or the end of the pattern. */
function endOfClass(chars: readonly string[], from: number): number {
  for (let at = from; at < chars.length; at++) {
    if (chars[at] === '\\') at++
    else if (chars[at] === ']') return at
  }
  return chars.length
}

function classOf(content: readonly string[]): (char: string) => boolean {
  const isNot = content[0] === '^'
  const ranges: (readonly [from: string, to: string])[] = []
  for (let at = isNot ? 1 : 0; at < content.length; at++) {
    if (content[at] === '\\' && at + 1 < content.length) at++
    const from = content[at] ?? ''
    const to = content[at + 1] === '-' ? content[at + 2] : undefined
    if (to === undefined) ranges.push([from, from])
    else {
      ranges.push(from <= to ? [from, to] : [to, from])
      at += 2
    }
  }
  return (char) => ranges.some(([from, to]) => from <= char && char <= to) !== isNot
}
