/**
 * Converts stored bytes to text that people read and edit, and back: JSON, plain text, or bytes as hexadecimal digits.
 */

import { textOf } from '../../client/codecs/codec.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { PLACEHOLDER } from '../../core/model/oversized-value.ts'
import { escapeUnsafe } from '../../diagnosis/safe-text.ts'

export type ValueForm = 'json' | 'text' | 'bytes'

const encoder = new TextEncoder()
const PREVIEW_CHARS = 160

/** The form that shows a value without loss. JSON with spaces around it is text, since typed spaces are dropped there. */
export function formOf(stored: Uint8Array): ValueForm {
  const text = textOf(stored)
  if (text === undefined) return 'bytes'
  return text === text.trim() && parseJson(text) !== undefined ? 'json' : 'text'
}

/** JSON is indented, unless that would change a number or a name that occurs twice. */
export function toEdited(stored: Uint8Array, form: ValueForm): string {
  const text = form === 'bytes' ? undefined : textOf(stored)
  if (text === undefined) return Array.from(stored, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
  if (form === 'text') return text
  try {
    const value: unknown = JSON.parse(text)
    return JSON.stringify(value) === text ? indented(value) : text
  } catch {
    return text
  }
}

/**
 * Returns the bytes to store, or what the user must correct. As with `hearsay put`, a word needs no quotes: text that is not
 * JSON becomes a JSON string, and so does a number that programs would read as infinite, such as the commit 2e12345.
 */
export function toStored(edited: string, form: ValueForm): Uint8Array | string {
  if (form === 'text') return encoder.encode(edited)
  if (form === 'bytes') {
    const digits = edited.replace(/\s+/g, '')
    if (!/^([0-9a-f]{2})*$/i.test(digits)) return 'Bytes are pairs of hexadecimal digits, as in 00 ff 7b.'
    return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
  }
  try {
    const value: unknown = JSON.parse(edited)
    if (Math.abs(Number(edited)) === Number.POSITIVE_INFINITY) return encoder.encode(JSON.stringify(edited.trim()))
    const compact = JSON.stringify(value)
    // Numbers with more digits than a program reads stay as they were typed.
    return encoder.encode(indented(value) === edited ? compact : edited.trim())
  } catch (error) {
    // With one quote or bracket too few, the value would silently become another one.
    if (!/^\s*["{[]/.test(edited)) return encoder.encode(JSON.stringify(edited.replace(/\r?\n$/, '')))
    const why = error instanceof Error ? error.message : error
    return `This looks like JSON, but is not valid: ${why}. Correct it, or choose Text to store it unchanged.`
  }
}

/** Like `toStored`, but keeps the exact bytes of a value that was not edited, as when only its expiry changes. */
export function toSaved(edited: string, form: ValueForm, stored: Uint8Array | undefined): Uint8Array | string {
  const isUnchanged = stored !== undefined && form === formOf(stored) && edited === toEdited(stored, form)
  return isUnchanged ? stored : toStored(edited, form)
}

/** Escapes invisible characters, which reveals them without changing the JSON value. */
function indented(value: unknown): string {
  return escapeUnsafe(JSON.stringify(value, undefined, 2), '\n')
}

/** One line for a list. */
export function preview(stored: Uint8Array): string {
  if (stored === PLACEHOLDER) return 'more than 1 MiB'
  const text = textOf(stored.subarray(0, 4 * PREVIEW_CHARS))
  if (text === undefined && formOf(stored) === 'bytes') return `${stored.length} bytes`
  return previewText(text ?? textOf(stored) ?? '')
}

/** Truncates and escapes text for a one-line preview. */
export function previewText(text: string): string {
  const line = escapeUnsafe(text.slice(0, PREVIEW_CHARS + 1))
  return line.length > PREVIEW_CHARS ? `${line.slice(0, PREVIEW_CHARS)}…` : line
}
