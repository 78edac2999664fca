/**
 * Any program may write bytes that the codec of a reader cannot decode. That costs only this value: a call for one value fails
 * and names it, and a call for many leaves it out and reports it.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import type { Codec } from './codec.ts'

/** Options of the calls that return many values. */
export interface DecodeOptions {
  /**
   * The call leaves out a value that the codec cannot decode, and passes `ERR_INVALID_VALUE` with its key, field or channel to
   * this function. If the function throws, the call ends with that error. Default: a line on the console.
   */
  readonly onError?: ((error: HearsayError, key: string) => void) | undefined
}

/** The console gets a line for so many values. After that, the gaps between the lines double. */
const WARNINGS_MAX = 100

const warned = new Set<string>()
let unwarned = 0

/** Names the key in the error of a codec, and the field if the key holds a map. */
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

/** The function that hears of the values that a call leaves out. */
export function reporterOf(options: DecodeOptions | undefined): NonNullable<DecodeOptions['onError']> {
  const onError = options?.onError ?? warn
  if (typeof onError !== 'function') throw invalidArgument('onError must be a function')
  return onError
}

/** Stands for a reported value where `undefined` cannot, because a codec may decode to that. */
export const LEFT_OUT: unique symbol = Symbol()

/** Returns `instead` for a value that it has reported. `key` is the full one. */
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

/** A scan in each request of a site must not fill its log. */
function warn({ message }: HearsayError): void {
  if (warned.has(message)) return
  if (warned.size < WARNINGS_MAX) warned.add(message)
  else if (!Number.isInteger(Math.log2(++unwarned))) return
  // biome-ignore lint/suspicious/noConsole: a client has no log, and the program has named no other place.
  console.warn(`hearsay: ${message}, so it is skipped`)
}
