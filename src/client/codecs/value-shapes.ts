/** The walks through a value that `withSchema` needs. */

import { compareBytes } from '../../core/model/entry.ts'
import { isBytes, kindOf } from './kinds.ts'

/**
 * Returns the path of the first difference, or `undefined` if there is none. The order of fields, fields with
 * `undefined`, and the sign of 0 do not count. Nor do parts of different types if the scope is `within types`.
 */
export function differenceOf(a: unknown, b: unknown, scope?: 'within types'): string[] | undefined {
  if (a === b || Object.is(a, b)) return undefined
  if (scope === 'within types' && typeOf(a) !== typeOf(b)) return undefined
  if (!isObject(a) || !isObject(b) || kindOf(a) !== kindOf(b)) return []
  if (isBytes(a) && isBytes(b)) return compareBytes(a, b) === 0 ? undefined : []
  const left = contentsOf(a)
  const right = contentsOf(b)
  if (!isObject(left) || !isObject(right)) return differenceOf(left, right, scope)
  for (const name of Object.keys({ ...left, ...right })) {
    const path = differenceOf(left[name], right[name], scope)
    if (path !== undefined) return [name, ...path]
  }
  return undefined
}

function typeOf(value: unknown): string {
  return isObject(value) ? kindOf(value) : typeof value
}

/** Dates, URLs, Maps and Sets have no fields. */
function contentsOf(value: Fields): unknown {
  if (typeof value.toJSON === 'function') return value.toJSON()
  return Symbol.iterator in value ? Array.from(value as Iterable<unknown>) : value
}

/** Returns a copy in which each date, URL or the like is replaced by the result of its `toJSON`. */
export function withDatesAsText(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withDatesAsText)
  if (!isObject(value) || isBytes(value)) return value
  if (typeof value.toJSON === 'function') return value.toJSON()
  if (kindOf(value) !== 'Object') return value
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withDatesAsText(field)]))
}

/** Returns a copy of `input` with the fields of `output`: defaults are filled in, and stripped keys are removed. */
export function withFieldsOf(output: unknown, input: unknown): unknown {
  if (input === undefined) return output
  if (Array.isArray(input) && Array.isArray(output)) return input.map((item, at) => withFieldsOf(output[at], item))
  if (!isObject(input) || !isObject(output) || kindOf(input) !== 'Object' || kindOf(output) !== 'Object') return input
  return Object.fromEntries(Object.entries(output).map(([name, field]) => [name, withFieldsOf(field, input[name])]))
}

/** Returns the path of the first promise in `input` for which `output` has another object. */
export function lostPromiseIn(input: unknown, output: unknown): string[] | undefined {
  if (input === output || !isObject(input) || !isObject(output) || isBytes(output)) return undefined
  if (kindOf(input) === 'Promise') return []
  for (const name of Object.keys(output)) {
    const path = lostPromiseIn(input[name], output[name])
    if (path !== undefined) return [name, ...path]
  }
  return undefined
}

type Fields = { readonly [name: string]: unknown; readonly toJSON?: unknown }

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}
