/** The internal interface that a store offers to adapters: its prefix, bulk reads, and streams without a queue. */

import { type HearsayError, invalidArgument } from '../../core/errors.ts'
import type { WatchCursor } from '../../core/state/watch-cursors.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { Codec } from '../codecs/codec.ts'
import type { ByteStore, MessageSink, WatchHandle, WatchSink } from './byte-store.ts'
import type { Store, StoreEntry, WriteOptions } from './store.ts'

/** `undefined`: the key has no value. */
export type FoundEntry = StoreEntry<unknown> | 'undecodable' | undefined

export interface StoreParts<V = unknown> {
  /** The prefix of the store's keys on the nodes. */
  readonly prefix: string
  readonly bytes: Pick<ByteStore, 'cover' | 'timeoutMs' | 'timeoutSource'>
  readonly codec: Codec<V>
  /** Makes several requests as one call, which `close` completes. `work` gets the keys of this store, as bytes. */
  inOneCall<T>(work: (store: Store<Uint8Array>) => Promise<T>): Promise<T>
  /** Returns a store of all keys of the node, as bytes. It closes with this one. */
  wholeStore(): Store<Uint8Array>
  /** The public methods as they were before an application could replace them on the prototype. */
  readonly originals: PropertyDescriptorMap
  /** As `getMany`, but an embedded node accepts any number of keys. */
  getValues(keys: readonly string[], options?: CallOptions): Promise<(V | undefined)[]>
  /** As `getMany`, without transferring the values. */
  hasMany(keys: readonly string[]): Promise<boolean[]>
  /** As `getMany`, with the version and the expiry of each value. */
  getEntries(keys: readonly string[], options: CallOptions): Promise<FoundEntry[]>
  /**
   * As `watch` of the byte store, for the keys of this store that begin with `prefix`. The sink gets full keys. The watch
   * stops by itself when it fails, and it fails when the store closes.
   */
  watch(
    prefix: string,
    from: WatchCursor | undefined,
    sink: WatchSink,
    fail: (error: HearsayError) => void,
  ): Pick<WatchHandle, 'ageMs' | 'stop'>
  /** As `subscribe` of the byte store, with the channel names of this store. It fails when the store closes. */
  subscribe(prefix: string, sink: MessageSink, fail: (error: HearsayError) => void): () => void
  /**
   * Ends the deletion of a range, in which `deleted` keys were found. Earlier writes may have deleted others, so it
   * waits until `ack` members have all writes that the node has.
   */
  confirmDeletes(deleted: number, options: WriteOptions): Promise<void>
}

/** A global symbol, because a bundle may contain several copies of this module. */
export const STORE_PARTS: unique symbol = Symbol.for('hearsay.store-parts') as typeof STORE_PARTS

export function storePartsOf<V = unknown>(store: object): StoreParts<V> {
  const parts = (store as { readonly [STORE_PARTS]?: StoreParts<V> })[STORE_PARTS]
  if (parts === undefined) throw invalidArgument('the store must be a client, a node, or the result of their sub')
  return parts
}
