/**
 * Handles values that a reader's codec cannot decode, which any other program may have written. Only the value itself
 * is affected: a call for a single value fails with its key in the error, and a call for many values skips and reports
 * it.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import type { Codec } from './codec.ts'

/** Options of the calls that return many values. */
export interface DecodeOptions {
  /**
   * The call skips a value that the codec cannot decode, and passes `ERR_INVALID_VALUE` with its key, field or channel
   * to this function. If the function throws, the call fails with that error. Default: a warning on the console.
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

/** Returns the function to which a call reports skipped values. */
export function reporterOf(options: DecodeOptions | undefined): NonNullable<DecodeOptions['onError']> {
  const onError = options?.onError ?? warn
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

/** Warnings are limited, so that a server that scans on every request does not flood its log. */
function warn({ message }: HearsayError): void {
  if (warned.has(message)) return
  if (warned.size < WARNINGS_MAX) warned.add(message)
  else if (!Number.isInteger(Math.log2(++unwarned))) return
  // biome-ignore lint/suspicious/noConsole: a client has no log, and the program has named no other place.
  console.warn(`hearsay: ${message}, so it is skipped`)
}
