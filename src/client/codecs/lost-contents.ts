/** Finds objects that keep their contents elsewhere than in their fields, which is all that JSON stores of them. */

import { kindOf } from './kinds.ts'

/** These lose their contents even if they also have fields, as an error with a `code` does. */
const OPAQUE_KINDS = new Set(['Map', 'Set', 'WeakMap', 'WeakSet', 'Promise', 'Error', 'DOMException'])
/** These are complete even without fields. JSON unwraps a boxed primitive. */
const PLAIN_KINDS = new Set(['Object', 'Array', 'Number', 'String', 'Boolean'])

const hasOwnField = Object.prototype.hasOwnProperty

export interface LostContents {
  readonly object: object
  /** Such as `users[2].roles`; empty for the value itself. */
  readonly path: string
}

/** Whether a copy of the object's fields would lack its contents. */
export function hidesContents(object: object): boolean {
  const kind = kindOf(object)
  if (PLAIN_KINDS.has(kind)) return false
  return (
    ArrayBuffer.isView(object) || OPAQUE_KINDS.has(kind) || isOpaqueSubclass(object) || Object.keys(object).length === 0
  )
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
  // Each such object leaves a brace. Tracking paths is several times slower than the search, so it comes last.
  const isSuspect = typeof value === 'object' && value !== null && text.includes('{') && mayLoseContents(value, text)
  return isSuspect ? locate(value) : undefined
}

function mayLoseContents(value: object, text: string): boolean {
  const isFlat = !text.includes('{', 1)
  const pending = [jsonFormOf(value, '')]
  for (let visited = 0; pending.length > 0; visited++) {
    // A `toJSON` that depends on state can lead this search into a cycle that the text does not have.
    if (visited > text.length) return true
    const object = pending.pop()
    if (!isObject(object)) continue
    if (isLost(object)) return true
    if (!isFlat) addInnerObjects(object, pending)
  }
  return false
}

/** With `for … of` and `Object.hasOwn`, the search takes twice as long. */
function addInnerObjects(object: Fields, pending: unknown[]): void {
  if (Array.isArray(object)) {
    for (let index = 0; index < object.length; index++) {
      if (isObject(object[index])) pending.push(jsonFormOf(object[index], index))
    }
    return
  }
  for (const name in object) {
    const field = object[name]
    if (isObject(field) && hasOwnField.call(object, name)) pending.push(jsonFormOf(field, name))
  }
}

/** The `toJSON` of a `Buffer` does not count, because its result is not read back as bytes. That of a date is slow. */
function jsonFormOf(object: { readonly toJSON?: unknown }, key: string | number): unknown {
  const { toJSON } = object
  if (typeof toJSON !== 'function' || ArrayBuffer.isView(object)) return object
  return toJSON === Date.prototype.toJSON ? undefined : toJSON.call(object, String(key))
}

function isLost(object: object): boolean {
  return !Array.isArray(object) && object.constructor !== Object && hidesContents(object)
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
