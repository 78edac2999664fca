/** Recognizes the records that etcd and Consul export, and decodes their keys and values. */

import { textOf } from '../../client/codecs/codec.ts'
import { fromBase64 } from '../terminal/value-form.ts'
import { wrong } from './merged-record.ts'

export type Fields = Readonly<Record<string, unknown>>

/**
 * etcd and Consul export values as base64, but a script may have decoded them and kept the other fields. The first
 * unambiguous record determines the encoding of the whole import, because short words such as `test` are valid base64
 * too. An array is in memory as a whole, so `storeOf` decides by all of its records instead.
 */
export type Encoding = 'base64' | 'plain'

/** The store from which a whole array of base64 records comes. */
export type ForeignStore = 'etcd' | 'consul'

interface ForeignRecord {
  /** The decoded key, or `undefined` if the record's `key` needs no decoding. */
  readonly key: string | undefined
  /** The decoded value, or `undefined` if the record's `value` is plain JSON. */
  readonly value: Uint8Array | undefined
  /** Names of the fields that only the other store needs. */
  readonly fields: readonly string[]
  /** `undefined` if the record is the same in both encodings. */
  readonly encoding: Encoding | undefined
}

/** Valid base64 that is padded, or this long, is unlikely to be an ordinary word. */
const ENCODED = /=$|^.{24}/
const CONSUL_FIELDS: readonly string[] = ['key', 'flags', 'value']
const CONTROL_CHARACTER = /[^\P{Cc}\t\r\n]/u
const KEYS_ONLY =
  'the etcd record has no value, as after --keys-only; import the whole output of etcdctl without that flag, or give the record "value":"" if it is empty'

/** Returns `undefined` for a record of neither store. Throws `ERR_INVALID_VALUE`. */
export function readForeign(
  fields: Fields,
  earlier: Encoding | undefined,
  store: ForeignStore | undefined,
): ForeignRecord | undefined {
  const ofApi = readConsulApi(fields)
  if (ofApi !== undefined) return ofApi
  const isEtcd = isOfEtcd(fields)
  const isConsul = !isEtcd && (store === 'consul' || isOfConsul(fields))
  if (!isEtcd && !isConsul) return undefined
  const encoding = store === undefined ? earlier : 'base64'
  const plain = { key: undefined, value: undefined, fields: [], encoding: 'plain' } as const
  if (encoding === 'plain') return plain
  const value = decodedValue(fields)
  const keyBytes = isEtcd ? fromBase64(fields.key) : undefined
  const key = keyBytes && textOf(keyBytes)
  if (encoding === undefined && !isEncoded(fields)) return plain
  if (value === undefined || (isEtcd && keyBytes === undefined))
    throw wrong('the record is not base64, but earlier records are')
  if (isEtcd && key === undefined) throw wrong('the key of the etcd record is not UTF-8')
  // etcd omits an empty value too, which only another record with a value can tell apart.
  if (isEtcd && fields.value === undefined && encoding === undefined) throw wrong(KEYS_ONLY)
  const own = isEtcd ? ['create_revision', 'mod_revision'] : ['flags']
  return { key, value, fields: own, encoding: isConsul && value.length === 0 ? undefined : 'base64' }
}

/**
 * Returns the store from which all these records come in base64, or `undefined`. `consul kv import` needs no `flags`,
 * so one record with that field is enough. Without any, the result is `likelyConsul` if a record is typical of Consul,
 * and otherwise `consulOrText`, because ordinary records with base64 text look exactly the same.
 */
export function storeOf(records: Iterable<Fields>): ForeignStore | 'likelyConsul' | 'consulOrText' | undefined {
  const found = { etcd: false, consul: false, flags: false, folder: false, encoded: false, text: false }
  for (const fields of records) {
    const value = decodedValue(fields)
    const isEtcd = isOfEtcd(fields) && fromBase64(fields.key) !== undefined
    const hasOnlyConsulFields = Object.keys(fields).every((name) => CONSUL_FIELDS.includes(name))
    const isConsul = !isOfEtcd(fields) && (hasOnlyConsulFields || isOfConsul(fields))
    if (value === undefined || (!isEtcd && !isConsul)) return undefined
    found.etcd ||= isEtcd
    found.consul ||= isConsul
    found.flags ||= /^\d+$/.test(String(fields.flags))
    found.folder ||= isFolder(fields, value)
    found.encoded ||= value.length > 0 && isEncoded(fields)
    found.text ||= value.length > 0 && isReadable(value)
  }
  if (!found.encoded || found.etcd === found.consul) return undefined
  if (found.etcd) return 'etcd'
  if (found.flags) return 'consul'
  if (found.folder) return 'likelyConsul'
  return found.text ? 'consulOrText' : undefined
}

/** Consul has an empty entry for each folder that was created explicitly, and accepts a record without a value. */
function isFolder(fields: Fields, value: Uint8Array): boolean {
  if (typeof fields.key !== 'string') return false
  return fields.value === undefined || (value.length === 0 && fields.key.endsWith('/'))
}

function isOfEtcd(fields: Fields): boolean {
  return fields.create_revision !== undefined && fields.mod_revision !== undefined
}

/** The flags have 64 bits, and those of Consul's own locks exceed a safe integer. */
function isOfConsul({ flags, value }: Fields): boolean {
  return Number.isInteger(flags) && (typeof value === 'string' || value === null)
}

/** Both stores omit an empty value or write null. Returns `undefined` if the value is not base64. */
function decodedValue(fields: Fields): Uint8Array | undefined {
  return fromBase64(fields.value ?? '')
}

/** Whether this record alone is evidently base64. */
function isEncoded(fields: Fields): boolean {
  const value = decodedValue(fields)
  if (value === undefined) return false
  const isEtcd = isOfEtcd(fields)
  const bytes = isEtcd ? fromBase64(fields.key) : value
  const field = isEtcd ? fields.key : fields.value
  return bytes !== undefined && (ENCODED.test(String(field)) || textOf(bytes) !== undefined)
}

function isReadable(bytes: Uint8Array): boolean {
  const text = textOf(bytes)
  return text !== undefined && !CONTROL_CHARACTER.test(text)
}

/** The HTTP interface of Consul writes its fields in capitals, unlike `consul kv export`. */
function readConsulApi({ Key: key, Value: field, Flags: flags }: Fields): ForeignRecord | undefined {
  const value = fromBase64(field ?? '')
  if (typeof key !== 'string' || !Number.isInteger(flags) || value === undefined) return undefined
  const own = ['Key', 'Value', 'Flags', 'LockIndex', 'CreateIndex', 'ModifyIndex']
  return { key, value, fields: own, encoding: 'base64' }
}
