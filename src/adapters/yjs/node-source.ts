/**
 * Follows the pieces of a document on a node. After `disconnect` or a failure, the next watch continues from the latest cursor,
 * so it transfers only what has changed.
 */

import type { WatchHandle, WatchItem, WatchSink } from '../../client/store/byte-store.ts'
import { isCursor } from '../../client/store/watch-stream.ts'
import type { HearsayError } from '../../core/errors.ts'
import type { Entry, Version } from '../../core/model/entry.ts'
import type { WatchCursor } from '../../core/state/watch-cursors.ts'
import { Backoff } from './backoff.ts'
import type { NodeStore } from './node-store.ts'
import { KEY_PREFIX, type Piece } from './piece-keys.ts'
import type { Source, SourceEvents } from './source.ts'
import type { StoredUpdates } from './stored-updates.ts'

type State =
  | { readonly kind: 'stopped' }
  | { readonly kind: 'watching'; readonly watch: Pick<WatchHandle, 'ageMs' | 'stop'> }
  | { readonly kind: 'waiting'; readonly timer: ReturnType<typeof setTimeout> }

/** If this many pieces arrive without a cursor, the next watch requests the whole state. */
const RECENT_KEYS_MAX = 10_000

export class NodeSource implements Source {
  isLoaded = false
  readonly #store: NodeStore
  readonly #stored: StoredUpdates
  readonly #events: SourceEvents
  readonly #backoff = new Backoff()
  #state: State = { kind: 'stopped' }
  #cursor: WatchCursor | undefined
  /** The pieces that have arrived since the cursor. */
  readonly #recent = new Set<string>()
  /** The pieces that the watch must deliver again. Those that it has not delivered by `ready` no longer exist. */
  #unconfirmed = new Set<string>()

  constructor(store: NodeStore, stored: StoredUpdates, events: SourceEvents) {
    this.#store = store
    this.#stored = stored
    this.#events = events
  }

  get isCurrent(): boolean {
    return this.#state.kind === 'watching' && this.#state.watch.ageMs() === 0
  }

  connect(): void {
    this.#unconfirmed = new Set(this.#cursor === undefined ? this.#stored.keys() : this.#recent)
    const sink: WatchSink = {
      hasRoom: true,
      isMirror: true,
      prefersAbridged: true,
      push: (item) => this.#receive(item),
    }
    try {
      const watch = this.#store.parts.watch(KEY_PREFIX, this.#cursor, sink, (error) => this.#failed(error))
      this.#state = { kind: 'watching', watch }
    } catch (error) {
      // The caller of `connect` may not have added its listeners yet.
      this.#state = { kind: 'waiting', timer: setTimeout(() => this.#failed(error as HearsayError), 0) }
    }
  }

  disconnect(): void {
    if (this.#state.kind === 'watching') this.#state.watch.stop()
    if (this.#state.kind === 'waiting') clearTimeout(this.#state.timer)
    this.#state = { kind: 'stopped' }
    this.isLoaded = false
  }

  close(): void {
    this.disconnect()
  }

  save(pieces: readonly Piece[]): Promise<Version | undefined> {
    return this.#store.put(pieces)
  }

  versionOnNodes(key: string): Version | undefined {
    return this.#stored.versionOf(key)
  }

  #receive(item: WatchItem): void {
    if (item === 'reset') {
      this.#cursor = undefined
      this.#unconfirmed = new Set(this.#stored.keys())
    } else if (item === 'ready') {
      for (const key of this.#unconfirmed) this.#stored.set(key, undefined)
      this.#unconfirmed.clear()
      this.#backoff.succeeded()
      this.isLoaded = true
    } else if (isCursor(item)) {
      this.#cursor = item
      this.#recent.clear()
    } else this.#receiveEntry(item)
    this.#events.changed()
  }

  #receiveEntry({ key: fullKey, value, time, origin }: Entry): void {
    const key = fullKey.slice(this.#store.parts.prefix.length)
    this.#unconfirmed.delete(key)
    // Copy the value, because it is a view of a frame or of an embedded node's memory.
    this.#stored.set(key, value && { value: new Uint8Array(value), version: { time, origin } })
    if (this.#recent.size >= RECENT_KEYS_MAX) this.#cursor = undefined
    if (this.#cursor !== undefined) this.#recent.add(key)
  }

  /** Even a refused token may be renewed, so only a closed store ends the retries. */
  #failed(error: HearsayError): void {
    const isFinal = error.code === 'ERR_CLOSED'
    if (isFinal) this.#state = { kind: 'stopped' }
    else this.#state = { kind: 'waiting', timer: setTimeout(() => this.connect(), this.#backoff.failed()) }
    this.#events.failed(error, isFinal)
  }
}
