/** The history of keys for programs. It is a function rather than a method, so that bundles that do not use it omit it. */

import { HearsayError, invalidArgument } from '../core/errors.ts'
import type { KeyState } from '../core/history/revision.ts'
import type { Version } from '../core/model/entry.ts'
import { nameOf } from '../core/model/origin.ts'
import type { CallOptions } from './calls/call-options.ts'
import type { Flexible } from './calls/flexible.ts'
import { KeyPrefix } from './calls/key-prefix.ts'
import { type CallRules, callRules, checkCall, STRICT, uses } from './calls/option-rules.ts'
import { toOptions } from './calls/range-options.ts'
import { type Codec, json } from './codecs/codec.ts'
import { decodeValue } from './codecs/value-decoder.ts'
import { type ListedRevision, listRevisions, readGapReport } from './revision-list.ts'
import type { Scan, Store } from './store/store.ts'
import { storePartsOf } from './store/store-parts.ts'

/** The keys whose history to read: one `key`, a `prefix`, or all keys. `timeout` applies to each page. */
export interface ReadHistoryOptions extends CallOptions {
  readonly key?: string | undefined
  readonly prefix?: string | undefined
}

/**
 * What a key held. The history does not keep the contents of a map, a set, a ranking, or a `large` value above 1 MiB.
 * An `undecodable` value does not fit the codec or the schema that the store has now.
 */
export type RecordedValue<V = unknown> = { readonly expiresAt: number | undefined } & (
  | { readonly type: 'plain'; readonly value: V }
  | { readonly type: 'counter'; readonly value: number }
  | { readonly type: 'map' | 'set' | 'ranking' | 'large' | 'undecodable'; readonly value?: undefined }
)

/** One put or delete of a key. */
export interface KeyRevision<V = unknown> {
  readonly key: string
  readonly version: Version
  /** When `node` accepted the write, in Unix ms. */
  readonly atMs: number
  readonly node: string
  /** The name of the writer's token, if it had one. */
  readonly by: string | undefined
  /** `undefined` if the key had no value. */
  readonly before: RecordedValue<V> | undefined
  /** `undefined` for a delete. */
  readonly after: RecordedValue<V> | undefined
  /** A concurrent write has won, and no writer had seen this one. */
  readonly isLost: boolean
  readonly isAgreed: boolean
  /** `hearsay revert` made this write. */
  readonly isRevert: boolean
}

/** A period in which revisions may be missing, in Unix ms. */
export interface HistoryGap {
  readonly fromMs: number
  readonly toMs: number
  /** Such as `unrecorded`, `expired`, `dropped`, `erased` or `unreceived`. Later versions may add causes. */
  readonly cause: string
}

/** The revisions in key order, the newest of each key first. */
export interface KeyHistory<V = unknown> extends Scan<KeyRevision<V>> {
  /**
   * Returns the periods in which the history of these keys may be incomplete, the latest first. Call it after reading. If
   * `historyPrefixes` does not cover all the keys, the first gap is `unrecorded` and lasts from 0 until now.
   */
  gaps(): Promise<HistoryGap[]>
}

/**
 * Returns who has changed keys, and what they held before, as `hearsay history` does: `readHistory(kv, 'shop/')` for a
 * prefix, `readHistory(kv, { key: 'shop/milk' })` for one key. `store` is a client, a node or a sub-store.
 *
 * It needs the right to read the key or prefix. Only keys under the nodes' `historyPrefixes` have revisions. A long read
 * may include writes that are made meanwhile. Errors as in `scan`.
 */
export function readHistory<V>(store: Store<V>, options?: string | Flexible<ReadHistoryOptions>): KeyHistory<V> {
  const rules: CallRules = callRules<ReadHistoryOptions>('readHistory', {
    ...STRICT,
    ...uses('key', 'prefix', 'signal', 'timeout'),
  })
  const { key, prefix, signal, timeout }: ReadHistoryOptions = checkCall(
    rules,
    toOptions(rules.call, options) as ReadHistoryOptions,
  )
  if (key !== undefined && prefix !== undefined) throw invalidArgument('key cannot be combined with a prefix')
  const parts = storePartsOf<V>(store)
  const keys = new KeyPrefix(parts.prefix)
  const start = key === undefined ? keys.below(prefix ?? '').prefix : keys.full(key)
  /** `toArray` reads through a store that stays open while `close` completes the call. */
  let source: object = store

  async function* read(): AsyncGenerator<KeyRevision<V>, undefined> {
    for await (const revision of listRevisions(wholeOf(source), start, {
      signal,
      timeout,
      isWholeKey: key !== undefined,
    })) {
      // The prefix of a sub-store is a key that the sub-store does not have.
      if (revision.key !== keys.prefix) yield shown(revision, keys, parts.codec)
    }
  }
  const revisions = read()
  const history: KeyHistory<V> = Object.assign(revisions, {
    toArray: () =>
      parts.inOneCall(async (own) => {
        source = own
        const all: KeyRevision<V>[] = []
        for await (const revision of revisions) all.push(revision)
        return all
      }),
    async gaps() {
      const { nowMs, prefixes, gaps } = await readGapReport(wholeOf(store), start, { signal, timeout })
      const isCovered = prefixes.some((recorded) => start.startsWith(recorded))
      const uncovered: HistoryGap[] = isCovered ? [] : [{ fromMs: 0, toMs: nowMs, cause: 'unrecorded' }]
      return [...uncovered, ...gaps.map(({ fromMs, toMs, cause }) => ({ fromMs, toMs, cause }))]
    },
    [Symbol.asyncIterator]: () => history,
    [Symbol.asyncDispose]: async () => void (await revisions.return(undefined)),
  })
  return history
}

function wholeOf(store: object): Store<Uint8Array> {
  return storePartsOf(store).wholeStore()
}

function shown<V>(revision: ListedRevision, keys: KeyPrefix, codec: Codec<V>): KeyRevision<V> {
  const { key, version, atMs, by, isLost, isAgreed, isRevert } = revision
  const before = recordedValueOf(revision.before, key, codec)
  const after = recordedValueOf(revision.after, key, codec)
  const node = nameOf(version.origin)
  return { key: keys.shorten(key), version, atMs, node, by, before, after, isLost, isAgreed, isRevert }
}

function recordedValueOf<V>(
  { kind, value, expiresAt }: KeyState,
  key: string,
  codec: Codec<V>,
): RecordedValue<V> | undefined {
  if (kind === 'absent') return undefined
  if (kind !== 'plain' && kind !== 'counter') return { type: kind, expiresAt }
  try {
    if (kind === 'counter') return { type: kind, value: Number(decodeValue(json, value, key)), expiresAt }
    return { type: kind, value: decodeValue(codec, value, key), expiresAt }
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error
    return { type: 'undecodable', expiresAt }
  }
}
