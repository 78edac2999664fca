/**
 * Prints and parses keys, one per line. A key that would break the line, control the terminal or be mistaken for
 * another key is printed as a JSON string. Every verb accepts this form, so a printed key can always be used as an
 * argument.
 */

import type { PlaceNames } from '../../core/model/hidden-key.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { plain } from './style.ts'

/** Characters that some programs treat as line breaks. */
const BREAKS = /[\p{Cc}\u2028\u2029]/u

/** Formats a key on one line. On a terminal, more characters require quotes. */
export function keyText(key: string, isTerminal: boolean): string {
  const isPlain = isTerminal ? plain(key) === key : !BREAKS.test(key)
  return isPlain && readKey(key) === key ? key : plain(JSON.stringify(key))
}

/** Formats a key, followed by the field or member if there is one. */
export function placeText({ key, field }: PlaceNames, isTerminal: boolean): string {
  const word = keyText(key, isTerminal)
  return field === undefined ? word : `${word} field ${keyText(field, isTerminal)}`
}

/** Formats a key for NUL-terminated output. It is quoted if it contains a NUL, or would be parsed as another key. */
export function keyBeforeNull(key: string): string {
  return readKey(key) === key && !key.includes('\0') ? key : JSON.stringify(key)
}

/** Parses a key argument, which is either the literal key or its quoted form. */
export function readKey(typed: string): string {
  if (!typed.startsWith('"') || !typed.endsWith('"')) return typed
  const key = parseJson(typed)
  // Quotes can be part of a key, as in `"a"`. They are removed only if the key inside them needs quoting.
  return typeof key === 'string' && keyText(key, true) !== key ? key : typed
}
