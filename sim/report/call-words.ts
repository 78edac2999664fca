/**
 * Short forms of the arguments and results of a program's calls. They are the same in every JavaScript engine, have a
 * bounded length, and run no getter or `toJSON` of the program.
 */

import { types } from 'node:util'

const FORM_CHARS_MAX = 120
const DEPTH_MAX = 3
const LISTED_KEYS_MAX = 6
/** The report can highlight a call by this many of its keys. */
const KEYS_MAX = 100
/** These fields of entries and events would only hide the value. */
const BOOKKEEPING: ReadonlySet<string> = new Set(['version', 'cursor', 'stalenessMs'])

export interface CallWords {
  /** Such as `agreed get seat/7`. */
  readonly words: string
  /** The other arguments. */
  readonly given: string | undefined
  readonly keys: readonly string[]
  /** The prefix of the sub-store or merged value, which the events of a stream lack. */
  readonly prefix?: string
}

/** `subjects` are the keys, or the prefix, channel or lease. No argument is validated yet. */
export function wordsOfCall(verb: string, subjects: readonly unknown[], args: readonly unknown[]): CallWords {
  const last = args.at(-1)
  const hasOptions = args.length > (verb === 'put' || verb === 'publish' ? 1 : 0) && isPlain(last)
  const { agree, ...options } = Object.fromEntries(hasOptions ? fieldsOf(last) : [])
  const isAgreed = agree === true
  const given = (isAgreed ? [...args.slice(0, -1), options] : args)
    .filter((arg) => arg !== undefined && typeof arg !== 'function')
    .map((arg) => shortForm(arg))
    .filter((form, at) => form !== '{}' || (at === 0 && verb === 'put'))
  const keys = subjects.slice(0, KEYS_MAX).filter((key) => typeof key === 'string')
  const more = subjects.length > LISTED_KEYS_MAX ? [`and ${subjects.length - LISTED_KEYS_MAX} more`] : []
  const named = [...keys.slice(0, LISTED_KEYS_MAX).map(shortened), ...more]
  const words = [isAgreed ? `agreed ${verb}` : verb, ...named].join(' ').trimEnd()
  return { words, given: given.length === 0 ? undefined : shortened(given.join(', ')), keys }
}

/** An event of a watch, mirror, subscription or `watchLease`. Returns `undefined` for one that carries no news. */
export function eventWords({ words, prefix = '' }: CallWords, event: unknown): CallWords | undefined {
  const { type, key, channel, value, cause } = Object(event)
  if (type === 'ready' || type === 'boundary') return undefined
  const name = key ?? channel
  if (typeof name !== 'string') return { words: `${words}:`, given: type ?? shortForm(event), keys: [] }
  const full = prefix + name
  const keys = [full]
  if (type === 'message') return { words: `message on ${shortened(full)}:`, given: shortForm(value), keys }
  if (type === 'put') return { words: `${shortened(full)} =`, given: shortForm(value), keys }
  return { words: `${cause === 'expire' ? 'expiry' : 'delete'} of ${shortened(full)}`, given: undefined, keys }
}

/** The first items of a scan that has yielded `count`. */
export function itemsForm(first: readonly unknown[], count: number): string {
  const isEntry = (item: unknown): boolean => typeof Object(item).key === 'string' && 'value' in Object(item)
  const pairs = first.map((item): [unknown, unknown] => [Object(item).key, Object(item).value])
  const form = shortForm(first.length > 0 && first.every(isEntry) ? new Map(pairs) : first)
  return count > first.length || form.endsWith('…') ? `${count} items: ${form}` : form
}

/** The code of an error of hearsay, or else its message. */
export function errorForm(error: unknown): string {
  const { code, message, name } = Object(error)
  if (name === 'HearsayError') return String(code)
  return typeof message === 'string' ? shortened(message.split('\n', 1)[0] ?? '') : shortForm(error)
}

export function shortForm(value: unknown): string {
  try {
    return shortened(formOf(value, 0))
  } catch {
    // Such as a revoked proxy. Recording a value must not change what the program does.
    return 'unreadable'
  }
}

function formOf(value: unknown, depth: number): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, FORM_CHARS_MAX))
  if (typeof value === 'function') return 'function'
  if (typeof value !== 'object' || value === null) return String(value)
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`
  if (types.isDate(value)) return Number.isNaN(value.getTime()) ? 'invalid date' : value.toISOString()
  if (depth === DEPTH_MAX) return '…'
  if (Array.isArray(value) || types.isSet(value)) return `[${listed(value, (item) => formOf(item, depth + 1))}]`
  if (isVersion(value)) return `version of ${String(Object(value).origin).split('/')[0]}`
  const fieldForm = ([name, field]: readonly [unknown, unknown]): string =>
    `${typeof name === 'string' ? name : formOf(name, depth + 1)}: ${formOf(field, depth + 1)}`
  if (types.isMap(value)) return `{${listed(value, fieldForm)}}`
  const isEntry = isVersion(Object.getOwnPropertyDescriptor(value, 'version')?.value)
  const isShown = ([name, field]: readonly [string, unknown]): boolean =>
    field !== undefined && typeof field !== 'function' && !isSignal(field) && !(isEntry && BOOKKEEPING.has(name))
  return `{${listed(fieldsOf(value).filter(isShown), fieldForm)}}`
}

/** Stops reading the items when the text is too long to be shown. */
function listed<Item>(items: Iterable<Item>, form: (item: Item) => string): string {
  let text = ''
  for (const item of items) {
    text += text === '' ? form(item) : `, ${form(item)}`
    if (text.length > FORM_CHARS_MAX) break
  }
  return text
}

function fieldsOf(value: unknown): [string, unknown][] {
  const names = Object.keys(Object(value)).slice(0, FORM_CHARS_MAX)
  return names.map((name) => [name, Object.getOwnPropertyDescriptor(value, name)?.value])
}

function isPlain(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object Object]'
}

function isSignal(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object AbortSignal]'
}

function isVersion(value: unknown): boolean {
  const field = (name: string): unknown => Object.getOwnPropertyDescriptor(Object(value), name)?.value
  return (
    typeof field('time') === 'number' &&
    /^[^/]+\/\d+\//.test(typeof field('origin') === 'string' ? String(field('origin')) : '')
  )
}

function shortened(text: string): string {
  return text.length > FORM_CHARS_MAX ? `${text.slice(0, FORM_CHARS_MAX)}…` : text
}
