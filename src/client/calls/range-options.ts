/**
 * Validates the options `prefix`, `gt`, `gte`, `lt`, `lte` and `key`, and converts them to one `KeyRange`. If both a
 * prefix and bounds are given, the range is their intersection.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { checkKey, compareKeys, fitsUtf8, KEY_BYTES_MAX } from '../../core/model/key.ts'
import { checkRange, type KeyRange, prefixRange } from '../../core/model/key-range.ts'
import { isWhole } from './call-options.ts'
import type { Flexible } from './flexible.ts'
import { warnIfPattern, warnOnce } from './warnings.ts'

/**
 * A range of keys, with the option names of abstract-level: at most one lower and one upper bound. Each bound is a
 * valid key.
 */
export interface RangeOptions {
  /** Only keys that begin with this string. Empty: all keys. */
  readonly prefix?: string | undefined
  readonly gt?: string | undefined
  readonly gte?: string | undefined
  readonly lt?: string | undefined
  readonly lte?: string | undefined
}

const ONE_ARGUMENT = 'use { prefix, … } for options and `for await` for results'

/**
 * Interprets a string in place of the options as a prefix. `more` contains the caller's remaining arguments, where
 * JavaScript code might pass options or a callback. After a prefix, they throw `ERR_INVALID_ARGUMENT`.
 */
export function toOptions<O extends RangeOptions>(
  call: string,
  given: string | O = {} as O,
  more: readonly unknown[] = [],
): O | RangeOptions {
  if (more[0] !== undefined && typeof given === 'string') throw invalidArgument(ONE_ARGUMENT)
  if (more[0] !== undefined) warnOnce(`${call} ignores its second argument: ${ONE_ARGUMENT}`)
  const options = typeof given === 'string' ? { prefix: given } : given
  warnIfPattern(call, options?.prefix)
  return options
}

/** The options `limit` and `reverse` with their defaults. Throws `ERR_INVALID_ARGUMENT`. */
export function toScanOrder(options: { limit?: number | undefined; reverse?: boolean | undefined }): {
  limit: number
  reverse: boolean
} {
  const { limit = Number.POSITIVE_INFINITY, reverse = false } = options
  if (limit !== Number.POSITIVE_INFINITY && !isWhole(limit, 0)) {
    throw invalidArgument('limit must be an integer, 0 or more')
  }
  if (typeof reverse !== 'boolean') throw invalidArgument('reverse must be a boolean')
  return { limit, reverse }
}

/**
 * Throws `ERR_INVALID_ARGUMENT` for options that contradict each other, and `ERR_INVALID_KEY` for a bound that cannot
 * be a key.
 */
export function toRange(options: Flexible<RangeOptions> & { readonly key?: string | undefined }): KeyRange {
  const { key, prefix, gt, gte, lt, lte } = options
  const bounds = { gt: gt ?? undefined, gte: gte ?? undefined, lt: lt ?? undefined, lte: lte ?? undefined }
  checkRange(bounds)
  if (key !== undefined) {
    checkKey(key)
    if ([prefix, ...Object.values(bounds)].some((limit) => limit !== undefined))
      throw invalidArgument('key cannot be combined with a prefix or bounds')
    return { gte: key, lte: key }
  }
  if (prefix === undefined) return bounds
  return intersect(bounds, wholePrefix(prefix))
}

/**
 * The range ends just before the first key that sorts after the prefix. That bound may slightly exceed the key size
 * limit.
 */
function wholePrefix(prefix: unknown): KeyRange {
  if (typeof prefix !== 'string') throw invalidArgument('prefix must be a string')
  if (!fitsUtf8(prefix, KEY_BYTES_MAX)) throw new HearsayError('ERR_INVALID_KEY', 'no key can begin with this prefix')
  return prefixRange(prefix)
}

/** `whole` must be the range of a prefix. */
function intersect({ gt, gte, lt, lte }: KeyRange, whole: KeyRange): KeyRange {
  const low = gt ?? gte
  const high = lt ?? lte
  const isAbove = whole.gte !== undefined && (low === undefined || compareKeys(whole.gte, low) > 0)
  const isBelow = whole.lt !== undefined && (high === undefined || compareKeys(whole.lt, high) <= 0)
  return {
    ...(isAbove ? { gte: whole.gte } : { gt, gte }),
    ...(isBelow ? { lt: whole.lt } : { lt, lte }),
  }
}
