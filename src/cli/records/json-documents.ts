/**
 * Reads records from JSON documents, which are loaded into memory whole. A document is an array of records, a single
 * record, or the output of `etcdctl get -w json`. An object without the fields of a record is read as a map from keys
 * to values.
 */

import { parseJson } from '../../core/model/json-text.ts'
import { type Fields, storeOf } from './foreign-record.ts'
import { findJsonFault } from './json-fault.ts'
import { compactJson, type JsonItem, skipSpace, splitJson } from './json-splitter.ts'
import type { RecordLine } from './line-reader.ts'
import { isObject } from './merged-record.ts'

const RECORD_FIELDS: readonly (string | undefined)[] = ['"key"', '"value"', '"base64"']
const MAP_NOTE = 'the input is one object: each of its names becomes a key'
const BASE64_NOTE =
  'the values are base64 text, and are stored as they are; if this is a file for `consul kv import`, add "flags":0 to one record and import it again, which decodes them all'
const LIKELY_CONSUL =
  'this looks like a file for `consul kv import`, but no record has "flags"; add "flags":0 to one record to decode all values, or pass the file through `jq -c .[]` to store them as base64 text'
const LIMITED_DUMP =
  'the etcd dump is incomplete, as it has "more":true; repeat it without --limit, or pass it through `jq .kvs` to import only these keys'
const COUNTED_DUMP = 'the etcd dump has only the number of its keys; repeat it without --count-only'

/** `keyField` is the field that contains the key, or `undefined` for records with a `key`. */
export function* readJsonDocuments(text: string, keyField: string | undefined): Generator<RecordLine> {
  const toLine = lineFinder(text)
  for (let at = skipSpace(text, 0); at < text.length;) {
    const end = yield* text[at] === '['
      ? arrayItems(text, at, toLine, keyField)
      : objectItems(text, at, toLine, keyField)
    at = skipSpace(text, end)
  }
  yield toLine(text.length, text.length, '')
}

type ToLine = (start: number, end: number, json: string) => RecordLine

/** Returns a function that adds line numbers to an item. It must be called with increasing offsets. */
function lineFinder(text: string): ToLine {
  let [number, newline] = [1, text.indexOf('\n')]
  const numberAt = (offset: number): number => {
    for (; newline !== -1 && newline < offset; newline = text.indexOf('\n', newline + 1)) number++
    return number
  }
  return (start, end, json) => {
    const [first, last] = [numberAt(start), numberAt(end)]
    const rest = /[ \t\r,\]}]*(?=\n|$)/y
    rest.lastIndex = end
    const line = { number: first, text: json, next: rest.test(text) ? last + 1 : undefined }
    // A record on a single line, as `export` writes it, keeps its whitespace.
    if (!json.includes('\n')) return line
    // Check the syntax first, because removing the whitespace loses the lines, and turns `1 000` into a number.
    return withFaultOf(json, line) ?? { ...line, text: compactJson(json) }
  }
}

/** Yields the items of the array at `at`, and returns the offset after it. */
function* arrayItems(
  text: string,
  at: number,
  toLine: ToLine,
  keyField: string | undefined,
): Generator<RecordLine, number> {
  const store = keyField === undefined ? storeOf(objectsOf(text, at)) : undefined
  const origin = originOf(store)
  const items = splitJson(text, at)
  let next = items.next()
  for (; next.done !== true; next = items.next()) {
    const { start, end, text: json } = next.value
    yield json === ''
      ? invalid(toLine(start, end, ''), 'there is an extra comma')
      : { ...toLine(start, end, json), ...origin }
  }
  if (next.value !== undefined) return next.value
  yield invalid(toLine(text.length, text.length, ''), 'the array has no closing bracket')
  return text.length
}

function originOf(store: ReturnType<typeof storeOf>): Partial<RecordLine> {
  // Every record has the same fault, so skipping one does not help.
  if (store === 'likelyConsul') return { fault: LIKELY_CONSUL, next: undefined }
  return store === 'consulOrText' ? { notes: [BASE64_NOTE] } : { store }
}

/** The valid objects in the array at `at`. Other items are reported when it is their turn. */
function* objectsOf(text: string, at: number): Generator<Fields> {
  for (const item of splitJson(text, at)) {
    const parsed = parseJson(item.text)
    if (isObject(parsed)) yield parsed
  }
}

/** Yields the records of the object at `at`, and returns the offset after it. */
function* objectItems(
  text: string,
  at: number,
  toLine: ToLine,
  keyField: string | undefined,
): Generator<RecordLine, number> {
  const members: JsonItem[] = []
  const items = splitJson(text, at)
  let next = items.next()
  for (; next.done !== true; next = items.next()) members.push(next.value)
  const end = next.value ?? text.length
  const json = text.slice(at, end)
  const isAlone = skipSpace(text, 0) === at && skipSpace(text, end) === text.length
  const isRecord = keyField !== undefined || members.some(({ name }) => RECORD_FIELDS.includes(name))
  const isValid = isRecord || parseJson(json) !== undefined
  if (isRecord || !isAlone) {
    yield toLine(at, end, json)
  } else if (!isValid) {
    // No other record follows, so there is nothing to continue with.
    const line = { ...toLine(at, end, ''), next: undefined }
    yield withFaultOf(json, line) ?? line
  } else if (isEtcdDump(members)) {
    const list = memberOf(members, 'kvs')
    const fault = faultOfDump(members)
    if (fault !== undefined) yield { ...toLine(at, end, ''), next: undefined, fault }
    else if (list !== undefined) yield* arrayItems(text, list.end - list.text.length, toLine, undefined)
  } else {
    for (const { name, text: value, start, end: valueEnd } of members) {
      yield { ...toLine(start, valueEnd, `{"key":${name},"value":${value}}`), notes: [MAP_NOTE], isConverted: true }
    }
  }
  return end
}

function memberOf(members: readonly JsonItem[], wanted: string): JsonItem | undefined {
  return members.find(({ name }) => name === `"${wanted}"`)
}

function isEtcdDump(members: readonly JsonItem[]): boolean {
  const hasHeader = memberOf(members, 'header')?.text.includes('"cluster_id"') === true
  const list = memberOf(members, 'kvs')?.text ?? ''
  return hasHeader || (list.startsWith('[') && list.includes('"mod_revision"'))
}

/** Why the dump lacks keys of its range. A `count` above the length of `kvs` is fine: a script may have filtered them. */
function faultOfDump(members: readonly JsonItem[]): string | undefined {
  if (memberOf(members, 'more')?.text === 'true') return LIMITED_DUMP
  const hasKeys = /[1-9]/.test(memberOf(members, 'count')?.text ?? '')
  return hasKeys && memberOf(members, 'kvs') === undefined ? COUNTED_DUMP : undefined
}

/** Returns the line with the syntax error of its JSON, or `undefined` if there is none. */
function withFaultOf(json: string, line: RecordLine): RecordLine | undefined {
  const fault = findJsonFault(json, line.number)
  return fault && { ...invalid(line, fault.why), faultLine: fault.line }
}

function invalid(line: RecordLine, why: string): RecordLine {
  return { ...line, fault: `not JSON: ${why}` }
}
