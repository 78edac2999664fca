/** The options of the reads and writes of a `Store`, and the operations of a batch. */

import type { Version } from '../../core/model/entry.ts'
import type { Ack } from '../../core/model/write-request.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { RangeOptions } from '../calls/range-options.ts'

/** Options of all reads. */
export interface ReadOptions extends CallOptions {
  /**
   * Versions that the read must include: results of `put`, `delete` or `batch`, or versions of entries and events, from
   * any node. The read shows these writes or newer ones of their keys. The node waits for them until `timeout` (default
   * 10,000 ms); then the read fails with `ERR_BEHIND`. At most 4,096 versions.
   */
  readonly after?: Version | readonly Version[] | undefined
  /**
   * The maximum staleness that the caller accepts, in ms, ≥ 0. The read fails with `ERR_TOO_STALE` if the node's
   * staleness is greater or unknown. Members exchange heartbeats about once a second, so a limit below 1,500 may fail.
   */
  readonly maxStaleness?: number | undefined
}

/** The option that makes a read or write of one key linearizable. */
export interface AgreeOptions {
  /**
   * A quorum of the voters decides on the call, so all agreed calls of a key are linearizable. A read reflects every
   * agreed write that completed before it, and only one of several writes with the same `ifVersion` succeeds.
   *
   * Fails with `ERR_NO_MAJORITY` if the voters did not decide within `timeout` (default 10,000 ms), or with
   * `ERR_NO_VOTERS` if there are none and a seed rejects the node.
   * A client never retries an agreed write that a node may have received; its error has `maybeApplied`. Fails with
   * `ERR_INVALID_ARGUMENT` if the key has a merged value, or if `ack`, `after` or `maxStaleness` is set.
   */
  readonly agree?: boolean | undefined
}

/** Options of `get`, `getEntry` and `has`. */
export interface GetOptions extends ReadOptions, AgreeOptions {}

/** Options of all writes. */
export interface WriteOptions extends CallOptions {
  /**
   * The number of members that must have the write on disk before the call resolves, including the node that accepts
   * it: a positive integer, `'majority'` or `'all'`. The last two count all members that the node knows, including
   * unreachable ones. A member without a data folder counts once it has the write in memory. Default 1.
   *
   * If `timeout` (default 10,000 ms) passes first, the call fails with `ERR_NOT_ACKNOWLEDGED`, and the error's `acks`
   * is the number of members that had the write. The write is not rolled back, and continues to replicate.
   */
  readonly ack?: Ack | undefined
}

/** Options of `batch`. With `agree`, all operations must be puts and deletes of the same key, and the last one wins. */
export interface BatchOptions extends WriteOptions, AgreeOptions {}

/** Options of `delete`. */
export interface DeleteOptions extends WriteOptions, AgreeOptions {
  /**
   * The node applies the write only if this is its current version of the key, or with `null`, only if the key has no
   * value. Otherwise the call fails with `ERR_VERSION_CHANGED` and changes nothing. For a key that may be missing,
   * write `ifVersion: entry?.version ?? null`, because `undefined` is refused with `ERR_INVALID_ARGUMENT`.
   *
   * Without `agree`, another node may accept another write at the same time, and the later write wins. The check then
   * protects against an outdated page in a browser, but not against concurrent writers on other nodes.
   */
  readonly ifVersion?: Version | null
}

/** Options of `deletePrefix`. The bounds are whole keys, as in a scan. One that is present must not be `undefined`. */
export interface DeletePrefixOptions extends WriteOptions, Omit<RangeOptions, 'prefix'> {}

/** Options of `put`. */
export interface PutOptions extends DeleteOptions {
  /**
   * The time to live, in ms from the write's timestamp: above 0, and at most 2^48. After that no read finds the value,
   * and watchers receive a `delete` event with the cause `expire`. If omitted, the value never expires. A later `put`
   * also replaces the expiry.
   */
  readonly ttl?: number | undefined
}

/** Returns the new value of a key, or `undefined` to write nothing. Gets `undefined` if the key has no value. */
export type Updater<V = unknown> = (value: V | undefined) => V | undefined | PromiseLike<V | undefined>

/**
 * Gets the values of several keys, and returns their new values in the same order, or `undefined` to write nothing. A key
 * whose new value is `undefined` stays as it is.
 */
export type JointUpdater<V = unknown> = (
  values: (V | undefined)[],
) => readonly (V | undefined)[] | undefined | PromiseLike<readonly (V | undefined)[] | undefined>

/** Options of `update`. `timeout` (default 10,000 ms) covers all attempts. */
export interface UpdateOptions extends CallOptions {
  /** A new time to live in ms, as in `put`. With `null` the value never expires. If omitted, it keeps its expiry. */
  readonly ttl?: number | null | undefined
}

/**
 * A `put` in a batch, such as `{ type: 'put', key: 'a', value: 1 }`. `ttl` and `ifVersion` mean the same as in `put`.
 */
export interface BatchPut<V = unknown> extends Pick<PutOptions, 'ttl' | 'ifVersion'> {
  readonly type: 'put'
  readonly key: string
  readonly value: V
}

/** A `delete` in a batch, such as `{ type: 'del', key: 'a' }`. `ifVersion` means the same as in `delete`. */
export interface BatchDelete extends Pick<DeleteOptions, 'ifVersion'> {
  readonly type: 'del'
  readonly key: string
}

/** Options of `touch`. */
export interface TouchOptions extends Omit<DeleteOptions, 'agree'> {
  /**
   * The time to live, in ms from the touch's timestamp: above 0, and at most 2^48. With `null` the value never expires.
   */
  readonly ttl: number | null
}

/** A `touch` in a batch, such as `{ type: 'touch', key: 'a', ttl: 60_000 }`. A missing key changes nothing. */
export interface BatchTouch extends Pick<TouchOptions, 'ttl' | 'ifVersion'> {
  readonly type: 'touch'
  readonly key: string
}

/**
 * An increment of a counter in a batch, such as `{ type: 'add', key: 'stock', by: -1 }`. As in `counter.add`, a missing
 * key counts as 0. `ifVersion` takes the version from `getEntry`, and may not notice increments from other nodes.
 */
export interface BatchAdd extends Pick<DeleteOptions, 'ifVersion'> {
  readonly type: 'add'
  readonly key: string
  /** A safe integer, which may be negative. */
  readonly by: number
  /** The time to live in ms. It applies only if this operation creates the counter. */
  readonly ttl?: number | undefined
}

/** A condition on a key that a batch with `agree` does not write, such as `{ type: 'check', key: 'plan', ifVersion }`. */
export interface BatchCheck {
  readonly type: 'check'
  readonly key: string
  /** The version that the key must have. With `null`, it must have no value. */
  readonly ifVersion: Version | null
}

/** An operation of a `batch`. */
export type BatchOperation<V = unknown> = BatchPut<V> | BatchDelete | BatchTouch | BatchAdd | BatchCheck

/** The result of `operation`: an operation that keeps the prefix and the codec of its store in the batch of another. */
export interface PortableOperation {
  readonly [Symbol.toStringTag]: 'HearsayOperation'
}
