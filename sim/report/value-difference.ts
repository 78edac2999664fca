/** Finds the place at which the two values of a lost update differ, since the report shows only a part of each. */

import type { Entry } from '../../src/core/model/entry.ts'

/** A difference within this many characters is visible in the beginning of a value. */
const VISIBLE_CHARS = 45
const CHARS_BEFORE = 20
const CHARS_AFTER = 35
const decoder = new TextDecoder()

/** The part of `entry` around its first difference from `other`; `undefined` if its beginning shows that. */
export function differenceOf(entry: Entry, other: Entry): string | undefined {
  if (entry.kind !== 'live' || other.kind !== 'live') return undefined
  const text = decoder.decode(entry.value)
  const otherText = decoder.decode(other.value)
  if (text === otherText) return undefined
  let at = 0
  while (text[at] === otherText[at]) at++
  if (at < VISIBLE_CHARS) return undefined
  const end = at + CHARS_AFTER
  return `…${text.slice(at - CHARS_BEFORE, end)}${end < text.length ? '…' : ''}`
}
