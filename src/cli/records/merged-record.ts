/**
 * The format of merged values in `export` and `import`: `{"key":…,"type":"map","value":{…}}`. A map is an object of its
 * fields, a set is an array of members, and a ranking is an array of `[member, score]`. Four more properties restore
 * every field of a map byte for byte:
 * - `text` lists the fields that are written as strings, because they are not JSON or have surrounding whitespace.
 * - `base64` contains the binary fields.
 * - `exactBase64` contains a copy of the MessagePack fields that their JSON does not restore.
 * - `counted` lists, for MessagePack, the fields that have been incremented, so that they can still be incremented
 *   after an import. Other codecs import them as text, so that two concurrent imports do not add up.
 */

import type { Client } from '../../client/client.ts'
import { textOf } from '../../client/codecs/codec.ts'
import { type Elements, readElements, type ValueRead } from '../../client/store/elements.ts'
import { HearsayError } from '../../core/errors.ts'
import { toElement } from '../../core/model/hidden-key.ts'
import { scoreOf } from '../../core/values/counter.ts'
import type { Content, MergedType } from '../../core/values/reading.ts'
import { isBeyondLimit } from '../../core/values/sums.ts'
import { elementJson, enclosed } from '../../core/values/value-json.ts'
import { type CodecName, fromBase64, toJsonText } from '../terminal/value-form.ts'
import { EXACT_FIELD, exactCopy } from './exact-bytes.ts'
import { splitJson } from './json-splitter.ts'

const TYPES: readonly MergedType[] = ['counter', 'map', 'set', 'ranking']

const NO_BYTES = new Uint8Array(0)

/** Parses the `type` field of a record, ignoring case. */
export function toMergedType(field: unknown): MergedType | undefined {
  return typeof field === 'string' ? TYPES.find((type) => type === field.trim().toLowerCase()) : undefined
}

/**
 * Reads a merged value as JSON properties, such as `"value":{"milk":2}`. Resolves with `undefined` if the key no longer
 * has a value of this type. `elements` saves the read if the caller already has them.
 */
export async function mergedMember(
  client: Client<Uint8Array>,
  read: ValueRead & { readonly elements?: Elements | undefined },
  codec: CodecName,
): Promise<string | undefined> {
  const elements = read.elements ?? (await elementsAt(client, read))
  if (elements.size === 0) return undefined
  return read.type === 'map' ? mapMember(elements, codec) : `"value":${shownJson(read.type, elements)}`
}

async function elementsAt(client: Client<Uint8Array>, read: ValueRead): Promise<Elements> {
  return readElements(client, read).catch((error: unknown) => {
    if (error instanceof HearsayError && error.code === 'ERR_INVALID_ARGUMENT') return new Map()
    throw error
  })
}

/** The JSON that nodes show for the value. */
function shownJson(type: MergedType, elements: Elements): string {
  if (type === 'counter') return String(elements.get(''))
  const texts = Array.from(elements, ([element, content]) =>
    elementJson(type, [element.slice(1), type === 'ranking' ? scoreOf(content) : content]),
  )
  return enclosed(type, texts.join())
}

function bytesOf(content: Content): Buffer {
  return typeof content === 'number' ? Buffer.from(String(content)) : Buffer.from(content)
}

function mapMember(fields: Elements, codec: CodecName): string {
  const [value, texts, counted, base64]: [string[], string[], string[], string[]] = [[], [], [], []]
  const copies: string[] = []
  for (const [element, content] of fields) {
    const [name, stored] = [JSON.stringify(element.slice(1)), bytesOf(content)]
    // A number cannot be incremented once it is encoded as MessagePack.
    const isCounted = codec === 'msgpack' && typeof content === 'number'
    const text = textOf(stored)
    const json = isCounted ? text : toJsonText(codec, stored)
    // A record keeps neither line breaks in JSON nor spaces around it.
    const isExact = json !== undefined && (codec !== 'json' || json.trim() === text)
    const copy = isExact && !isCounted ? exactCopy(codec, stored, json) : undefined
    if (copy !== undefined) copies.push(`${name}:${copy}`)
    // An import refuses to count a field that is too large to increment.
    if (isCounted && !isBeyondLimit(content)) counted.push(name)
    if (isExact) value.push(`${name}:${json}`)
    else if (text === undefined) base64.push(`${name}:"${stored.toString('base64')}"`)
    else {
      texts.push(name)
      value.push(`${name}:${JSON.stringify(text)}`)
    }
  }
  const textMember = texts.length === 0 ? '' : `,"text":[${texts.join()}]`
  const countedMember = counted.length === 0 ? '' : `,"counted":[${counted.join()}]`
  const base64Member = base64.length === 0 ? '' : `,"base64":{${base64.join()}}`
  const copiesMember = copies.length === 0 ? '' : `,"${EXACT_FIELD}":{${copies.join()}}`
  return `"value":{${value.join()}}${textMember}${countedMember}${base64Member}${copiesMember}`
}

/**
 * Parses the elements of a record. `json` is the source text of its `value`, and `toBytes` encodes one field, given
 * its exact copy if it has one. Throws `ERR_INVALID_VALUE`.
 */
export function parseElements(
  type: MergedType,
  { value, text = [], counted = [], base64 = {}, [EXACT_FIELD]: copies }: Readonly<Record<string, unknown>>,
  json: string,
  toBytes: (json: string, copy: unknown) => Uint8Array,
): Elements {
  if (type === 'counter') return new Map([['', toNumber(value, 'the "value" of a counter')]])
  if (type !== 'map' && Array.isArray(value)) return new Map(value.map((item) => parseMember(type, item)))
  if (type !== 'map') throw wrong(`the "value" of a ${type} is an array`)
  if (!isObject(value) || !isObject(base64)) throw wrong('the "value" of a map is an object of its fields')
  if (!Array.isArray(text) || !Array.isArray(counted)) throw wrong('"text" and "counted" are arrays of names of fields')
  const [texts, sums] = [new Set(text), new Set(counted)]
  const elements = new Map<string, Content>()
  for (const item of splitJson(json, 0)) {
    const name: string = JSON.parse(item.name ?? '""')
    const toContent = sums.has(name) ? toSum : texts.has(name) ? toText : toBytes
    elements.set(toElement('map', name), toContent(item.text, isObject(copies) ? copies[name] : undefined))
  }
  for (const [name, encoded] of Object.entries(base64)) {
    if (Object.hasOwn(value, name)) throw wrong(`the field ${JSON.stringify(name)} is in both "value" and "base64"`)
    const bytes = fromBase64(encoded)
    if (bytes === undefined) throw wrong(`the field ${JSON.stringify(name)} in "base64" must be a base64 string`)
    elements.set(toElement('map', name), bytes)
  }
  return elements
}

function toNumber(value: unknown, what: string): number {
  if (typeof value !== 'number' || !Number.isFinite(value)) throw wrong(`${what} must be a finite number`)
  if (isBeyondLimit(value))
    throw wrong(`${what} is beyond 2^53 - 1, where increments would be lost; import it as a plain value instead`)
  return value
}

function toSum(json: string): number {
  return toNumber(JSON.parse(json), 'a field that "counted" names')
}

function toText(json: string): Uint8Array {
  const value: unknown = JSON.parse(json)
  if (typeof value === 'string') return Buffer.from(value)
  throw wrong('a field that "text" names is a text')
}

function parseMember(type: 'set' | 'ranking', item: unknown): readonly [string, Uint8Array] {
  if (type === 'set') {
    if (typeof item !== 'string') throw wrong('a member of a set is a text')
    return [toElement('set', item), NO_BYTES]
  }
  const [member, score] = Array.isArray(item) ? item : []
  const isScore = typeof score === 'number' || score === 'Infinity' || score === '-Infinity'
  if (typeof member !== 'string' || !isScore) throw wrong('a member of a ranking is an array of a text and a number')
  return [toElement('ranking', member), Buffer.from(String(score))]
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The error for an invalid record. */
export function wrong(why: string): HearsayError {
  return new HearsayError('ERR_INVALID_VALUE', why)
}
