/**
 * A mirror is a `Map` that a watch fills. It takes every change at once, so no queue can grow.
 *
 * After a `reset` the whole state comes again. The mirror shows its old values meanwhile, and at `ready` it removes the
 * keys that did not come.
 */

import { type HearsayError, invalidArgument } from '../../core/errors.ts'
import { entrySize } from '../../core/model/entry.ts'
import { closedError } from '../calls/call-options.ts'
import { LEFT_OUT } from '../codecs/value-decoder.ts'
import type { Followed, WatchItem, WatchSink } from './byte-store.ts'
import type { Mirror } from './store.ts'
import { isCursor } from './watch-stream.ts'

/** Default of `bytesMax`. */
export const MIRROR_BYTES_MAX: number = 64 * 1024 * 1024
/** Memory that a key takes beside its text and its encoded value, bytes. */
const MIRROR_KEY_BYTES = 200

export interface MirrorOwner {
  /** The whole current state has arrived. */
  onReady(): void
  /** Ends the watch, and calls `fail` of the mirror. */
  end(error: HearsayError): void
  ageMs(): number
}

export class LiveMirror<V> extends Map<string, V> implements Mirror<V>, WatchSink {
  readonly ready: Promise<this>
  readonly closed: Promise<HearsayError>
  readonly #followed: Followed<V>
  readonly #bytesMax: number
  readonly #owner: MirrorOwner
  readonly #listeners = new Set<(key: string) => void>()
  /** The size of each value that has come since the latest `reset`. */
  readonly #sizes = new Map<string, number>()
  /** Their sum. */
  #bytes = 0
  #isOver = false
  #setReady = (_: this): void => {}
  #setClosed = (_: HearsayError): void => {}

  constructor(followed: Followed<V>, bytesMax: number, owner: MirrorOwner) {
    super()
    if (!(bytesMax >= 0)) throw invalidArgument('bytesMax must be a number of bytes')
    this.#followed = followed
    this.#bytesMax = bytesMax
    this.#owner = owner
    this.closed = new Promise((resolve) => {
      this.#setClosed = resolve
    })
    this.ready = new Promise((resolve, reject) => {
      this.#setReady = resolve
      void this.closed.then(reject)
    })
    // A program that never waits for `ready` learns of the end by `closed`.
    this.ready.catch(() => {})
  }

  get hasRoom(): boolean {
    return true
  }

  get isMirror(): true {
    return true
  }

  get ageMs(): number {
    return this.#isOver ? Number.POSITIVE_INFINITY : this.#owner.ageMs()
  }

  subscribe(listener: (key: string) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  close(): void {
    this.#owner.end(closedError())
  }

  [Symbol.dispose](): void {
    this.close()
  }

  override set(): never {
    throw invalidArgument('a mirror is read-only')
  }

  override delete(): never {
    return this.set()
  }

  override clear(): never {
    return this.set()
  }

  push(item: WatchItem): void {
    if (this.#isOver || isCursor(item)) return
    if (item === 'reset') {
      this.#sizes.clear()
      this.#bytes = 0
      return
    }
    if (item === 'ready') {
      for (const key of this.keys()) if (!this.#sizes.has(key)) this.#remove(key)
      this.#owner.onReady()
      this.#setReady(this)
      return
    }
    const key = this.#followed.keys.shorten(item.key)
    this.#bytes -= this.#sizes.get(key) ?? 0
    if (item.kind === 'tombstone') {
      this.#sizes.delete(key)
      this.#remove(key)
      return
    }
    const bytes = entrySize(item) + MIRROR_KEY_BYTES
    this.#bytes += bytes
    this.#sizes.set(key, bytes)
    try {
      if (this.#bytes > this.#bytesMax) throw invalidArgument(`the mirror has grown beyond bytesMax, ${this.#bytesMax}`)
      const value = this.#followed.decode(item)
      if (value === LEFT_OUT) this.#remove(key)
      else {
        super.set(key, value)
        this.#notify(key)
      }
    } catch (error) {
      this.#owner.end(error as HearsayError)
    }
  }

  fail(error: HearsayError): void {
    this.#isOver = true
    this.#setClosed(error)
  }

  #remove(key: string): void {
    if (super.delete(key)) this.#notify(key)
  }

  /** Listeners run after the whole frame is applied, and their errors reach the program and not the connection. */
  #notify(key: string): void {
    for (const listener of this.#listeners) {
      void Promise.resolve().then(() => this.#listeners.has(listener) && listener(key))
    }
  }
}
