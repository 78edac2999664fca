/** The types of `hearsay/offline`, and the checks of its options. */

import type { CallOptions } from '../client/calls/call-options.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import {
  type CallTable,
  callRules,
  callTable,
  checkOptions as checkNames,
  STRICT,
  uses,
} from '../client/calls/option-rules.ts'
import { warnIfPattern } from '../client/calls/warnings.ts'
import { DEVICE_ROWS } from '../client/store/call-table.ts'
import type { Mirror } from '../client/store/store.ts'
import { type HearsayError, invalidArgument } from '../core/errors.ts'

/** Options of `offline`. */
export interface OfflineOptions<V = unknown> {
  /**
   * The name of the store on this device. Use a different name for each user, because a store sends its changes with
   * the client's current token. Mirrors of different prefixes have separate stores, even if they share a name.
   */
  readonly name: string
  /** The prefix of the keys to store. The mirror's keys omit it. Default: all keys. */
  readonly prefix?: string | undefined
  /** The folder for the store. Needed in Node.js, and ignored in browsers. */
  readonly folder?: string | undefined
  /** The maximum size of the mirror, in bytes, as in `mirror`. Default 64 MiB. */
  readonly bytesMax?: number | undefined
  /**
   * Combines two conflicting values into one, which is sent like any other change. If it returns `undefined` or throws,
   * the later value wins. It must be a pure function.
   */
  readonly merge?: ((conflict: Conflict<V>) => V | undefined) | undefined
  /**
   * Called in one of the tabs for each conflict, with both values. If it fails, or the page closes before it has
   * finished, it is called again at the next start. Without it, an edit that has lost to a delete stays on the device until a
   * later start has one.
   */
  readonly onConflict?: ((conflict: Conflict<V>) => void | Promise<void>) | undefined
  /**
   * Called when `storageError` or `clusterError` is set, when the mirror cannot watch or send, when a read finds a
   * value that the codec cannot decode, and when `set` or `delete` is rejected. By default, errors are logged to the
   * console.
   */
  readonly onError?: ((error: HearsayError) => void) | undefined
}

const OFFLINE = callRules<OfflineOptions>('offline', {
  ...STRICT,
  ...uses('name', 'prefix', 'folder', 'bytesMax', 'merge', 'onConflict', 'onError'),
})

type PlainCall = keyof Mirror | 'adopt' | 'wipe'

export const DEVICE_CALLS: CallTable<OfflineMirror, PlainCall> = callTable<OfflineMirror, PlainCall>(
  'offline.',
  DEVICE_ROWS,
)

/** Throws `ERR_INVALID_ARGUMENT`. */
export function checkOptions<V>(options: OfflineOptions<V>): void {
  checkNames(OFFLINE, options ?? null)
  warnIfPattern('offline', options.prefix)
  const { name, bytesMax = 0, merge, onConflict, onError } = options
  if (typeof name !== 'string' || name === '') throw invalidArgument('name must be a non-empty string')
  if (!(bytesMax >= 0)) throw invalidArgument('bytesMax must be a number of bytes')
  for (const [name, call] of Object.entries({ merge, onConflict, onError }))
    if (call !== undefined && typeof call !== 'function') throw invalidArgument(`${name} must be a function`)
}

/** This device and another client have changed the same key, and neither had seen the other's change. */
export interface Conflict<V = unknown> {
  readonly key: string
  /** The value of this device. It is absent if the device deleted the key. */
  readonly mine?: V
  /** The value in the cluster. It is absent if the key was deleted. */
  readonly theirs?: V
  /** Which value was kept. In the argument of `merge`, it is always `theirs`. */
  readonly kept: 'mine' | 'theirs' | 'merged'
  /** True if a response was lost, so that the cluster may have had this device's value for a while. */
  readonly maybeApplied: boolean
  /**
   * The reason why the cluster does not accept the change, for example because the token has lost a right. It is also
   * set if a value is absent because the codec cannot decode it. `merge` is not called for such conflicts, nor for a
   * value with an integer that the codec would round.
   */
  readonly error?: HearsayError
}

/**
 * The values under a prefix, stored on this device as a `Map` that needs neither `await` nor a connection. The
 * application may change them at any time. Changes are saved locally, and sent when a node is reachable. All methods
 * are bound, so they can be passed as callbacks.
 */
export interface OfflineMirror<V = unknown> extends Mirror<V> {
  /**
   * Resolves with the mirror itself as soon as the local store is loaded, which needs no connection. On a new device,
   * the mirror is still empty at that point.
   */
  readonly ready: Promise<OfflineMirror<V>>
  /**
   * Changes a value. `get` returns it immediately, and the listeners of `subscribe` are notified before the call
   * returns. Before `ready`, both happen as soon as the store is loaded. Resolves when the device has saved the value,
   * but there is no need to wait for that. With `ttl`, an integer in ms, the value expires after that time.
   *
   * After `ERR_OVERLOADED`, `ERR_VALUE_TOO_LARGE`, `ERR_INVALID_ARGUMENT`, `ERR_INVALID_KEY` or `ERR_INVALID_VALUE`,
   * nothing has changed. After `ERR_DISK_FULL`, `ERR_DISK_FAILED`, `ERR_FOLDER_IN_USE` (another program has opened the
   * store) or `ERR_FOLDER_UNUSABLE`, the change has taken effect in memory, and the device keeps trying to save it.
   */
  set(key: string, value: V, options?: Flexible<{ readonly ttl?: number | undefined }>): Promise<void>
  /** Deletes a key, with the same behaviour as `set`. Deleting a missing key is not an error. */
  delete(key: string): Promise<void>
  /** All values in a `Map` that stays the same object until one of them, or `unsent`, changes. For lists in React and Vue. */
  snapshot(): ReadonlyMap<string, V>
  /** The keys whose change no node has acknowledged. */
  readonly unsent: ReadonlySet<string>
  /**
   * Resolves when all changes have reached the cluster, the mirror is up to date, and `onConflict` has finished for all
   * conflicts. A mirror above `bytesMax` does not wait for values. The default timeout is 10 s.
   *
   * If `clusterError` is set, it resolves once `onConflict` has handled the unsent changes or lost values, and
   * otherwise rejects with that error. `ERR_NOT_ALLOWED` and `ERR_OVERLOADED` mean that no change is unsent, but the
   * node refuses the mirror's watch.
   */
  sync(options?: Flexible<CallOptions>): Promise<void>
  /** The reason why the device currently cannot save everything, or `undefined` if it can. */
  readonly storageError: HearsayError | undefined
  /**
   * `ERR_WRONG_CLUSTER` means that the node and the store belong to different clusters, so the mirror neither sends nor
   * receives. `ERR_BEHIND` means that the cluster has lost writes, which the mirror continues to show. Call `adopt` to
   * resolve either.
   */
  readonly clusterError: HearsayError | undefined
  /**
   * Resolves a `clusterError`. `mine` sends the device's values as ordinary changes. `theirs` discards them, and in the
   * case of a different cluster also discards all unsent changes. Resolves when the decision is saved. If `mine` cannot
   * save the values as changes, the call rejects and `clusterError` remains set.
   */
  adopt(kept: 'mine' | 'theirs'): Promise<void>
  /**
   * Closes the mirror. Resolves when everything is saved, or the failure has been reported to `onError`. Call it before
   * closing the client, which does not close its offline mirrors.
   */
  close(): Promise<void>
  /**
   * Closes the mirror in all tabs, and removes its store from the device, including unsent changes. To log a user out,
   * call `sync` first, and wipe the mirrors of all prefixes. If it rejects with `ERR_CLOSED` (after `close`), or
   * because the store cannot be opened, nothing was removed.
   */
  wipe(): Promise<void>
}
