/**
 * Converts stored bytes to text that people read and edit, and back: JSON, plain text, or bytes as hexadecimal digits.
 */

import { textOf } from '../../client/codecs/codec.ts'
import { compareBytes } from '../../core/model/entry.ts'
import { parseJson } from '../../core/model/json-text.ts'
import { PLACEHOLDER } from '../../core/model/oversized-value.ts'
import { escapeUnsafe } from '../../diagnosis/safe-text.ts'

export type ValueForm = 'json' | 'text' | 'bytes'

const encoder = new TextEncoder()
const PREVIEW_CHARS = 160
/** The number of bytes that an excerpt shows before and after a difference. */
const EXCERPT_BYTES = 24

/** A value in the editor. */
export interface ValueText {
  readonly form: ValueForm
  /** The bytes from which the text was made. They are the value for as long as the text is unchanged. */
  readonly source: Uint8Array
  /** With the carriage returns that a text field would drop. */
  readonly text: string
}

/** The form that suits a value best. */
export function formOf(stored: Uint8Array): ValueForm {
  const text = textOf(stored)
  if (text === undefined) return 'bytes'
  return parseJson(text) === undefined ? 'text' : 'json'
}

/** An empty value fits every form, so that the user can replace a value with one of another form. */
export function fitsForm(stored: Uint8Array, form: ValueForm): boolean {
  if (form === 'bytes' || stored.length === 0) return true
  return form === 'text' ? formOf(stored) !== 'bytes' : formOf(stored) === 'json'
}

/** Uses the `preferred` form if the value fits it. */
export function toValueText(source: Uint8Array, preferred?: ValueForm): ValueText {
  const form = preferred !== undefined && fitsForm(source, preferred) ? preferred : formOf(source)
  if (form === 'bytes') return { form, source, text: toHex(source) }
  const text = textOf(source) ?? ''
  return { form, source, text: form === 'json' ? (indented(text) ?? text) : text }
}

/** The text as a text field holds it. */
export function fieldText({ text }: Pick<ValueText, 'text'>): string {
  return text.replace(/\r\n?/g, '\n')
}

/** Takes over only the part of the field that has changed, so that all other line ends stay as they are. */
export function withTyped(value: ValueText, typed: string): ValueText {
  const unedited = toValueText(value.source, value.form)
  // An undo, or a cut and a paste, brings the text back without its carriage returns.
  if (typed === fieldText(unedited)) return { ...value, text: unedited.text }
  const before = fieldText(value)
  const sharedMax = Math.min(before.length, typed.length)
  let head = 0
  while (head < sharedMax && before[head] === typed[head]) head++
  let tail = 0
  while (head + tail < sharedMax && before.at(-1 - tail) === typed.at(-1 - tail)) tail++
  const units = value.text.match(/\r\n|./gs) ?? []
  const lineEnd = /\r?\n/.exec(unedited.text)?.[0] ?? '\n'
  const inserted = typed.slice(head, typed.length - tail).replaceAll('\n', lineEnd)
  return { ...value, text: units.slice(0, head).join('') + inserted + units.slice(units.length - tail).join('') }
}

/** Returns the same bytes in another form, or what the user must correct first. */
export function withForm(value: ValueText, form: ValueForm): ValueText | string {
  const stored = toStored(value)
  if (typeof stored !== 'string') return toValueText(stored, form)
  return value.form === 'json' && form === 'text' ? { ...value, form } : stored
}

/** Returns the bytes to store, or what the user must correct. */
export function toStored({ form, source, text }: ValueText): Uint8Array | string {
  if (text === toValueText(source, form).text) return source
  if (form === 'text') return encoder.encode(text)
  if (form === 'json') return toStoredJson(text, source)
  const digits = text.replace(/\s+/g, '')
  if (!/^([0-9a-f]{2})*$/i.test(digits)) return 'Bytes are pairs of hexadecimal digits, as in 00 ff 7b.'
  return Uint8Array.fromHex(digits)
}

/**
 * As with `hearsay put`, a word needs no quotes: text that is not JSON becomes a JSON string, and so does a number that
 * programs would read as infinite, such as the commit 2e12345.
 */
function toStoredJson(text: string, source: Uint8Array): Uint8Array | string {
  try {
    JSON.parse(text)
  } catch (error) {
    // With one quote or bracket too few, the value would silently become another one.
    if (!/^\s*["{[]/.test(text)) return encoder.encode(JSON.stringify(text.replace(/\r?\n$/, '')))
    const why = error instanceof Error ? error.message : error
    return `This looks like JSON, but is not valid: ${why}. Correct it, or choose Text to store it unchanged.`
  }
  if (Math.abs(Number(text)) === Number.POSITIVE_INFINITY) return encoder.encode(JSON.stringify(text.trim()))
  const hasOwnLayout = source.length > 0 && indented(textOf(source) ?? '') === undefined
  return encoder.encode(hasOwnLayout ? text : compacted(text))
}

/**
 * Indents compact JSON, and escapes invisible characters, which reveals them without changing the value. Returns
 * `undefined` for any other text, because `compacted` would not lead back to its bytes.
 */
function indented(text: string): string | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return JSON.stringify(value) === text ? escapeUnsafe(JSON.stringify(value, undefined, 2), '\n') : undefined
  } catch {
    // The text is no JSON, or is nested too deeply.
    return undefined
  }
}

/** Undoes `indented`. Numbers stay as they were typed, even with more digits than a program reads. */
function compacted(json: string): string {
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\s+/g, (token) =>
    token[0] === '"' ? JSON.stringify(JSON.parse(token)) : '',
  )
}

function toHex(stored: Uint8Array): string {
  return stored.toHex().replace(/..(?!$)/g, '$& ')
}

/** One line for a list. */
export function preview(stored: Uint8Array): string {
  if (stored === PLACEHOLDER) return 'more than 1 MiB'
  const text = textOf(stored.subarray(0, 4 * PREVIEW_CHARS))
  if (text === undefined && formOf(stored) === 'bytes') return `${stored.length} bytes`
  return previewText(text ?? textOf(stored) ?? '')
}

/** Truncates and escapes text for a one-line preview. */
function previewText(text: string): string {
  const line = escapeUnsafe(text.slice(0, PREVIEW_CHARS + 1))
  return line.length > PREVIEW_CHARS ? `${line.slice(0, PREVIEW_CHARS)}…` : line
}

/** Like `preview`, but shows the place at which the value differs from the most similar of the others. */
export function previewAmong(stored: Uint8Array, others: readonly Uint8Array[]): string {
  const different = others.filter((other) => compareBytes(stored, other) !== 0)
  const at = Math.max(0, ...different.map((other) => sharedBytes(stored, other)))
  const isText = textOf(stored) !== undefined
  if (isText && at < 2 * EXCERPT_BYTES) return preview(stored)
  const toBoundary = (offset: number): number => {
    const isWithinCharacter = isText && ((stored[offset] ?? 0) & 0xc0) === 0x80
    return isWithinCharacter ? toBoundary(offset - 1) : offset
  }
  const start = toBoundary(Math.max(0, at - EXCERPT_BYTES))
  const end = toBoundary(at + EXCERPT_BYTES)
  const part = stored.subarray(start, end)
  const words = isText ? escapeUnsafe(textOf(part) ?? '') : toHex(part)
  const excerpt = `${words}${end < stored.length ? '…' : ''}`
  return start === 0 ? excerpt : `…${excerpt} (from byte ${start.toLocaleString('en-US')})`
}

function sharedBytes(one: Uint8Array, other: Uint8Array): number {
  const at = one.findIndex((byte, index) => byte !== other[index])
  return at < 0 ? one.length : at
}
