/** Recognizes the records that etcd and Consul export, and decodes their keys and values. */

import { textOf } from '../../client/codecs/codec.ts'
import { HearsayError } from '../../core/errors.ts'
import { fromBase64 } from '../terminal/value-form.ts'

export type Fields = Readonly<Record<string, unknown>>

/**
 * etcd and Consul export values as base64, but a script may have decoded them and kept the other fields. The first
 * unambiguous record determines the encoding of the whole import, because short words such as `test` are valid base64
 * too.
 */
export type Encoding = 'base64' | 'plain'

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

/** Returns `undefined` for a record of neither store. Throws `ERR_INVALID_VALUE`. */
export function readForeign(fields: Fields, encoding: Encoding | undefined): ForeignRecord | undefined {
  const ofApi = readConsulApi(fields)
  if (ofApi !== undefined) return ofApi
  const isEtcd = fields.create_revision !== undefined && fields.mod_revision !== undefined
  const isConsul =
    !isEtcd && Number.isSafeInteger(fields.flags) && (typeof fields.value === 'string' || fields.value === null)
  if (!isEtcd && !isConsul) return undefined
  const plain = { key: undefined, value: undefined, fields: [], encoding: 'plain' } as const
  if (encoding === 'plain') return plain
  // Both stores omit an empty value or write null.
  const value = fromBase64(fields.value ?? '')
  const keyBytes = isEtcd ? fromBase64(fields.key) : undefined
  const key = keyBytes && textOf(keyBytes)
  const isValid = value !== undefined && (isConsul || key !== undefined)
  const isEncoded = isValid && (isEtcd || ENCODED.test(String(fields.value)) || textOf(value) !== undefined)
  if (encoding === undefined && !isEncoded) return plain
  if (!isValid) throw new HearsayError('ERR_INVALID_VALUE', 'the record is not base64, but earlier records are')
  const own = isEtcd ? ['create_revision', 'mod_revision'] : ['flags']
  return { key, value, fields: own, encoding: isConsul && value.length === 0 ? undefined : 'base64' }
}

/** The HTTP interface of Consul writes its fields in capitals, unlike `consul kv export`. */
function readConsulApi({ Key: key, Value: field, Flags: flags }: Fields): ForeignRecord | undefined {
  const value = fromBase64(field ?? '')
  if (typeof key !== 'string' || !Number.isSafeInteger(flags) || value === undefined) return undefined
  const own = ['Key', 'Value', 'Flags', 'LockIndex', 'CreateIndex', 'ModifyIndex']
  return { key, value, fields: own, encoding: 'base64' }
}
