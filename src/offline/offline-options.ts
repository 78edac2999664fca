/** The types of `hearsay/offline`, and the checks of its options. */

import { type CallOptions, checkOptionNames } from '../client/calls/call-options.ts'
import type { Mirror } from '../client/store/store.ts'
import { type HearsayError, invalidArgument } from '../core/errors.ts'

/** Options of `offline`. */
export interface OfflineOptions<V = unknown> {
  /**
   * The name of the store on this device. Use one for each user: a store sends its changes with the present token of the
   * client. Mirrors of other prefixes may have the same name, and have stores of their own.
   */
  readonly name: string
  /** The keys to keep begin with this prefix. The mirror shows them without it. Default: all keys. */
  readonly prefix?: string | undefined
  /** The folder for the store. Needed in Node.js, and ignored in browsers. */
  readonly folder?: string | undefined
  /** Greatest size of the mirror, bytes, as in `mirror`. Default 64 MiB. */
  readonly bytesMax?: number | undefined
  /**
   * Makes one value of both, or returns `undefined`: then the later one stays, as after an error. It must be a pure
   * function. The result is sent like a change of the user.
   */
  readonly merge?: ((conflict: Conflict<V>) => V | undefined) | undefined
  /**
   * Called for each conflict, with both values, in one of the tabs. If it fails, or the page closes before it has ended, it
   * is called again at the next start.
   */
  readonly onConflict?: ((conflict: Conflict<V>) => void | Promise<void>) | undefined
  /**
   * Called when `storageError` or `clusterError` is set, when the mirror cannot follow or send, when a read meets a value
   * that the codec cannot decode, and when `set` or `delete` changes nothing. Default: a line on the console.
   */
  readonly onError?: ((error: HearsayError) => void) | undefined
}

/** Throws `ERR_INVALID_ARGUMENT`. */
export function checkOptions<V>(options: OfflineOptions<V>): void {
  checkOptionNames(options, ['name', 'prefix', 'folder', 'bytesMax', 'merge', 'onConflict', 'onError'])
  const { name, bytesMax = 0, merge, onConflict, onError } = options
  if (typeof name !== 'string' || name === '') throw invalidArgument('name must be a non-empty string')
  if (!(bytesMax >= 0)) throw invalidArgument('bytesMax must be a number of bytes')
  for (const [name, call] of Object.entries({ merge, onConflict, onError }))
    if (call !== undefined && typeof call !== 'function') throw invalidArgument(`${name} must be a function`)
}

/** The device and somebody else have changed one key, and neither had seen the change of the other. */
export interface Conflict<V = unknown> {
  readonly key: string
  /** The value of this device; missing: it had deleted the key. */
  readonly mine?: V
  /** The value of the nodes; missing: somebody had deleted the key, or no node keeps the value that was replaced. */
  readonly theirs?: V
  /** The value that stays. While `merge` decides, it is `theirs`. */
  readonly kept: 'mine' | 'theirs' | 'merged'
  /** An answer was lost, so the nodes may have had the value of this device for a while. */
  readonly maybeApplied: boolean
  /**
   * Why no node takes the change, for example because the token allows less than before. Also why a value is missing that
   * the codec cannot decode. `merge` is not asked about such values.
   */
  readonly error?: HearsayError
}

/**
 * The values of a prefix on this device, in a `Map` that needs no `await` and no connection. The application may change
 * them at any time. The changes are saved, and arrive when a node can be reached. All methods may be passed on alone.
 */
export interface OfflineMirror<V = unknown> extends Mirror<V> {
  /**
   * Resolves with the mirror itself as soon as the device has read its store. That needs no connection. On a new device
   * the mirror is still empty then.
   */
  readonly ready: Promise<OfflineMirror<V>>
  /**
   * Changes a value. `get` returns it at once, and the listeners of `subscribe` hear of it before the call returns; before
   * `ready`, as soon as the store is read. Resolves when the device has saved the value; there is no need to wait. `ttl`: the
   * value ends after this time, an integer of ms.
   *
   * `ERR_OVERLOADED`, `ERR_VALUE_TOO_LARGE`, `ERR_INVALID_ARGUMENT`, `ERR_INVALID_KEY`, `ERR_INVALID_VALUE`: nothing has
   * changed.
   * `ERR_DISK_FULL`, `ERR_DISK_FAILED`, `ERR_FOLDER_IN_USE` (another program has the store), `ERR_FOLDER_UNUSABLE`: the
   * change counts, and the device goes on trying to save it.
   */
  set(key: string, value: V, options?: { readonly ttl?: number | undefined }): Promise<void>
  /** As `set`. To delete a missing key is no error. */
  delete(key: string): Promise<void>
  /** All values in a `Map` that stays the same object until one of them, or `unsent`, changes. For lists in React and Vue. */
  snapshot(): ReadonlyMap<string, V>
  /** The keys whose change no node has acknowledged. */
  readonly unsent: ReadonlySet<string>
  /**
   * Resolves when the nodes have all changes, the mirror has all values, and `onConflict` has ended for all conflicts.
   * Beyond `bytesMax` it does not wait for values. Default deadline: 10 s.
   *
   * With a `clusterError` it resolves once `onConflict` has got the unsent changes or the lost values, and else rejects with it.
   * `ERR_NOT_ALLOWED`, `ERR_OVERLOADED`: no change waits, but the node refuses the watch of the mirror.
   */
  sync(options?: CallOptions): Promise<void>
  /** Why the device cannot save everything at present; `undefined` while it can. */
  readonly storageError: HearsayError | undefined
  /**
   * `ERR_WRONG_CLUSTER`: the node is of another cluster than the store, so the mirror neither sends nor follows.
   * `ERR_BEHIND`: the cluster has lost writes that the device has, and the mirror goes on showing them. `adopt` ends both.
   */
  readonly clusterError: HearsayError | undefined
  /**
   * Decides about `clusterError`. `mine` sends the values of the device like changes of its user. `theirs` drops them, at
   * another cluster with all unsent changes. Resolves when the device has saved the decision. If `mine` cannot save the
   * values as changes, it rejects, and `clusterError` stays.
   */
  adopt(kept: 'mine' | 'theirs'): Promise<void>
  /** Ends the mirror. Resolves when everything is saved, or `onError` has heard why not. Call it before `close` of the client, which does not end the mirror. */
  close(): Promise<void>
  /**
   * Ends the mirror in all tabs, and removes its store from the device, unsent changes too. For the log-out of a user: call
   * `sync` before, and wipe the mirrors of all prefixes. `ERR_CLOSED` after `close`, or the error of a store that cannot be
   * opened: nothing was removed.
   */
  wipe(): Promise<void>
}
