/** Finds objects that keep their contents elsewhere than in their fields, which is all that JSON stores of them. */

import { kindOf } from './kinds.ts'

/** These lose their contents even if they also have fields, as an error with a `code` does. */
const OPAQUE_KINDS = new Set(['Map', 'Set', 'WeakMap', 'WeakSet', 'Promise', 'Error', 'DOMException'])
/** These are complete even without fields. JSON unwraps a boxed primitive. */
const PLAIN_KINDS = new Set(['Object', 'Array', 'Number', 'String', 'Boolean'])

/** With more text than this for each object found so far, the next one may be a table with hundreds of fields. */
const RECORD_CHARS_MAX = 2_000
/** Arrays that are nested more deeply are left to `locate`. */
const DEPTH_MAX = 64

export interface LostContents {
  readonly object: object
  /** Such as `users[2].roles`; empty for the value itself. */
  readonly path: string
}

/** Whether a copy of the object's fields would lack its contents. */
export function hidesContents(object: object): boolean {
  const kind = kindOf(object)
  if (PLAIN_KINDS.has(kind)) return object instanceof Error
  const isOpaque = ArrayBuffer.isView(object) || OPAQUE_KINDS.has(kind) || isOpaqueSubclass(object)
  return isOpaque || Object.keys(object).length === 0
}

/** A subclass can have its own `Symbol.toStringTag`. The prototype of errors has none. */
function isOpaqueSubclass(object: object): boolean {
  for (let parent = Object.getPrototypeOf(object); parent !== null; parent = Object.getPrototypeOf(parent)) {
    if (OPAQUE_KINDS.has(Object.getOwnPropertyDescriptor(parent, Symbol.toStringTag)?.value)) return true
  }
  return object instanceof Error
}

/**
 * Returns the first object whose contents are missing from `text`, which is the JSON of `value`. It may run getters and
 * `toJSON` again. The text alone is not enough, because an error with a `code` looks like any other object.
 */
export function lostContentsOf(value: unknown, text: string): LostContents | undefined {
  // Tracking paths is several times slower than the search, so it comes last.
  return isObject(value) && mayLoseContents(value, text) ? locate(value) : undefined
}

interface Search {
  /** The objects found so far, without arrays. */
  readonly found: Fields[]
  /** The most objects that the value can have: each opens a brace in the text. */
  foundMax: number
}

/** Searches breadth first, and stops once it has found all objects. It thus skips the fields of the innermost ones. */
function mayLoseContents(value: Fields, text: string): boolean {
  const braces = countBraces(text)
  if (braces === 0) return false
  const form = jsonFormOf(value, '')
  if (!isObject(form)) return false
  const isFlat = braces === 1 && text[0] === '{'
  if (isFlat) return isLost(form)
  const found: Fields[] = []
  const search: Search = { found, foundMax: braces }
  if (visit(search, form, 0)) return true
  for (let index = 0; index < found.length && found.length < search.foundMax; index++) {
    // A `toJSON` that depends on state can lead this search into a cycle that the text does not have.
    if (index > text.length) return true
    const object = found[index] as Fields
    const mayBeTable = text.length > RECORD_CHARS_MAX * found.length
    if (visitAll(search, mayBeTable ? valuesByName(object) : Object.values(object), object, 0)) return true
  }
  return false
}

function countBraces(text: string): number {
  let count = 0
  for (let at = text.indexOf('{'); at >= 0; at = text.indexOf('{', at + 1)) count++
  return count
}

/**
 * V8 keeps many fields in a hash table, for which `Object.values` takes twice as long as this. A `for … in` is no
 * alternative: after one such table, it stays several times slower for all objects.
 */
function valuesByName(object: Fields): readonly unknown[] {
  return Object.keys(object).map((name) => object[name])
}

/** Visits the items of an array, or the field values of an `owner`. Returns whether contents may be lost. */
function visitAll(search: Search, values: readonly unknown[], owner: Fields | undefined, depth: number): boolean {
  let names: readonly string[] | undefined
  for (let index = 0; index < values.length; index++) {
    let form = values[index]
    if (!isObject(form)) continue
    if (form.toJSON !== undefined) {
      names ??= owner && Object.keys(owner)
      form = jsonFormOf(form, names?.[index] ?? index)
    }
    if (isObject(form) && visit(search, form, depth)) return true
  }
  return false
}

function visit(search: Search, form: Fields, depth: number): boolean {
  if (Array.isArray(form)) return depth > DEPTH_MAX || visitAll(search, form, undefined, depth + 1)
  search.found.push(form)
  if (isOrdinary(form)) return false
  // It may have no brace, like a boxed primitive, so the search must not end early.
  search.foundMax = Number.POSITIVE_INFINITY
  return hidesContents(form)
}

/** An object literal or an instance of a user's class. The result of `JSON.rawJSON` has no constructor. */
function isOrdinary(object: object): boolean {
  const type = object.constructor
  if (type === Object) return true
  if (type === undefined || object instanceof Error) return false
  return Object.prototype.toString.call(object) === '[object Object]'
}

/** The `toJSON` of a `Buffer` does not count, because its result is not read back as bytes. That of a date is slow. */
function jsonFormOf(object: { readonly toJSON?: unknown }, key: string | number): unknown {
  const { toJSON } = object
  if (typeof toJSON !== 'function' || ArrayBuffer.isView(object)) return object
  return toJSON === Date.prototype.toJSON ? undefined : toJSON.call(object, String(key))
}

function isLost(object: object): boolean {
  const isPlain = Array.isArray(object) || isOrdinary(object)
  return !isPlain && hidesContents(object)
}

function locate(value: unknown): LostContents | undefined {
  const paths = new Map<unknown, string>()
  let found: LostContents | undefined
  JSON.stringify(value, function (this: Fields, name: string, form: unknown) {
    if (found !== undefined) return undefined
    if (!isObject(form)) return form
    const given = this[name]
    const object = ArrayBuffer.isView(given) ? given : form
    const outer = paths.get(this)
    const path = outer === undefined ? '' : pathOf(outer, name, Array.isArray(this))
    paths.set(form, path)
    if (isLost(object)) found = { object, path }
    return form
  })
  return found
}

function pathOf(outer: string, name: string, isIndex: boolean): string {
  if (isIndex) return `${outer}[${name}]`
  return outer === '' ? name : `${outer}.${name}`
}

type Fields = Readonly<Record<string, unknown>>

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}
