/**
 * Handles values that a reader's codec cannot decode, which any other program may have written. A call fails with the
 * key in its error, unless the program accepts an incomplete result by passing `onError`. A watch, mirror or
 * subscription must outlive one bad value, so it always reports the value and continues.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import type { LiveEntry } from '../../core/model/entry.ts'
import { isOversized, oversizedError, PLACEHOLDER } from '../../core/model/oversized-value.ts'
import { wantsPlaceholders } from '../calls/placeholders.ts'
import type { Codec } from './codec.ts'

/** Options of the calls that return many values. */
export interface DecodeOptions {
  /**
   * Makes the call skip a value that it cannot read, and receives the error with the key, field or channel. If the
   * function throws, the call fails with that error. Without it, a read fails at such a value, and a watch, mirror or
   * subscription skips it with a warning on the console.
   */
  readonly onError?: ((error: HearsayError, key: string) => void) | undefined
}

/** This many distinct values are logged to the console. After that, the gaps between warnings double. */
const WARNINGS_MAX = 100

const warned = new Set<string>()
let unwarned = 0

/** Adds the key to a codec's error, and for a map also the field. */
export function undecodable({ message, cause }: HearsayError, key: string, field?: string): HearsayError {
  const place = `${field === undefined ? '' : `the field ${JSON.stringify(field)} of `}${JSON.stringify(key)}`
  return new HearsayError('ERR_INVALID_VALUE', `${place}: ${message}`, { cause })
}

/** Throws `ERR_INVALID_VALUE`. */
export function decodeValue<V>(codec: Codec<V>, stored: Uint8Array, key: string): V {
  try {
    return codec.decode(stored)
  } catch (error) {
    throw undecodable(error as HearsayError, key)
  }
}

/** The options of a reader that skips values with a warning, unless the program has passed `onError`. */
export function skipping(options?: DecodeOptions): DecodeOptions {
  return { ...options, onError: options?.onError ?? warn }
}

/** Returns the function to which a call reports a value that it cannot read. By default it throws. */
export function reporterOf(options: DecodeOptions | undefined): NonNullable<DecodeOptions['onError']> {
  const onError = options?.onError ?? fail
  if (typeof onError !== 'function') throw invalidArgument('onError must be a function')
  return onError
}

/** Represents a skipped value. `undefined` would be ambiguous, because a codec may decode to it. */
export const LEFT_OUT: unique symbol = Symbol()

/** Decodes a value, or reports the error and returns `instead`. `key` includes the prefix. */
export type LenientDecode<V> = <T = undefined>(stored: Uint8Array, key: string, instead?: T) => V | T

export function lenientDecode<V>(codec: Codec<V>, prefix: string, options?: DecodeOptions): LenientDecode<V> {
  const report = reporterOf(options)
  return <T>(stored: Uint8Array, key: string, instead?: T) => {
    try {
      return codec.decode(stored)
    } catch (error) {
      report(undecodable(error as HearsayError, key), key.slice(prefix.length))
      return instead as T
    }
  }
}

/** Like `LenientDecode`, but also reports a map, set or ranking that is too large for an entry. */
export type EntryDecode<V> = <T = undefined>(entry: LiveEntry, instead?: T) => V | T

export function entryDecode<V>(codec: Codec<V>, prefix: string, options?: DecodeOptions): EntryDecode<V> {
  const decode = lenientDecode(codec, prefix, options)
  return <T>(entry: LiveEntry, instead?: T) => {
    if (!isOversized(entry)) return decode(entry.value, entry.key, instead)
    if (wantsPlaceholders(options)) return PLACEHOLDER as V
    reporterOf(options)(oversizedError(entry.key), entry.key.slice(prefix.length))
    return instead as T
  }
}

function fail(error: HearsayError): never {
  throw error
}

/** Warnings are limited, so that a server that scans on every request does not flood its log. */
function warn({ message }: HearsayError): void {
  if (warned.has(message)) return
  if (warned.size < WARNINGS_MAX) warned.add(message)
  else if (!Number.isInteger(Math.log2(++unwarned))) return
  // biome-ignore lint/suspicious/noConsole: a client has no log, and the program has named no other place.
  console.warn(`hearsay: ${message}, so it is skipped`)
}
