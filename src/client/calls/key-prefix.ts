/**
 * Maps the keys of a store to full keys of its node. A sub-store puts its prefix before each key; its user never sees
 * the prefix.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { checkKey, fitsUtf8, KEY_BYTES_MAX } from '../../core/model/key.ts'
import { checkRange, type KeyRange, prefixRange } from '../../core/model/key-range.ts'
import { type RangeOptions, toRange } from './range-options.ts'

type WatchedRange = RangeOptions & { readonly key?: string | undefined }

export class KeyPrefix {
  readonly prefix: string

  constructor(prefix = '') {
    this.prefix = prefix
  }

  /** Returns the prefix of a sub-store. `ERR_INVALID_KEY` when no key can begin with the combined prefix. */
  below(prefix: string): KeyPrefix {
    if (typeof prefix !== 'string') throw invalidArgument('prefix must be a string')
    if (!fitsUtf8(this.prefix + prefix, KEY_BYTES_MAX - 1))
      throw new HearsayError('ERR_INVALID_KEY', 'no key can begin with this prefix')
    return new KeyPrefix(this.prefix + prefix)
  }

  /**
   * Returns the full key, as the node knows it. `ERR_INVALID_KEY`, also when the key is too long only because of the
   * prefix.
   */
  full(key: string): string {
    checkKey(key)
    if (this.prefix === '') return key
    const full = this.prefix + key
    checkKey(full)
    return full
  }

  /** Returns the key as the user knows it. */
  shorten(full: string): string {
    return this.prefix === '' ? full : full.slice(this.prefix.length)
  }

  /** Throws as `toRange`, and `ERR_INVALID_KEY` as `full`. */
  range(options: WatchedRange): KeyRange {
    const range = toRange(options)
    const { prefix } = this
    if (prefix === '') return range
    const start = options.key ?? options.prefix
    if (start) this.full(start)
    const { gt = '', gte, lt, lte } = range
    const full = {
      // The prefix itself is a valid full key, but would be an empty key in this store, so exclude it.
      ...(gte === undefined ? { gt: prefix + gt } : { gte: prefix + gte }),
      ...(lt !== undefined
        ? { lt: prefix + lt }
        : lte !== undefined
          ? { lte: prefix + lte }
          : { lt: prefixRange(prefix).lt }),
    }
    checkRange(full)
    return full
  }
}
