/**
 * The map that the application reads, in which unsent changes hide the entries of their keys. A value is decoded on
 * first access, and remains the same object until it changes. Values expire even without a connection.
 */

import { inCallerContext } from '../client/calls/caller-context.ts'
import { toUnsubscribe, type Unsubscribe } from '../client/calls/unsubscribe.ts'
import type { Clock, Timers } from '../core/ports.ts'

/** The longest interval between checks for expired values. */
const EXPIRY_CHECK_MS_MAX = 60_000

/** If a value cannot be decoded, reports the error and returns `undefined`. */
type Decode<V> = (stored: Uint8Array, key: string) => V | undefined

export abstract class MirrorView<V> implements ReadonlyMap<string, V> {
  readonly #decode: Decode<V>
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #timers: Pick<Timers, 'after'>
  readonly #shown = new Map<string, Uint8Array>()
  readonly #decoded = new WeakMap<Uint8Array, V | undefined>()
  /** Each listener, and the function that calls it in the context of its `subscribe`. */
  readonly #listeners = new Map<(key: string) => void, (key: string) => void>()
  /** The changed keys of which listeners have not been notified yet. */
  #changedKeys: string[] = []
  /** The expiry of each key that has one, in monotonic ms. */
  readonly #expiries = new Map<string, number>()
  #snapshot: ReadonlyMap<string, V> | undefined
  #cancelExpiryCheck: (() => void) | undefined
  /** When the next check for expired values is due, by the monotonic clock. */
  #expiryCheckMs = Number.POSITIVE_INFINITY

  constructor(decode: Decode<V>, clock: Pick<Clock, 'monoMs'>, timers: Pick<Timers, 'after'>) {
    this.#decode = decode
    this.#clock = clock
    this.#timers = timers
  }

  readonly get = (key: string): V | undefined => {
    const bytes = this.#find(key)
    if (bytes !== undefined && !this.#decoded.has(bytes)) this.#decoded.set(bytes, this.#decode(bytes, key))
    return bytes && this.#decoded.get(bytes)
  }

  readonly has = (key: string): boolean => this.#find(key) !== undefined;

  [Symbol.iterator](): MapIterator<[string, V]> {
    return this.entries()
  }

  get size(): number {
    this.#dropExpired()
    return this.#shown.size
  }

  readonly keys = (): MapIterator<string> => {
    this.#dropExpired()
    return this.#shown.keys()
  }

  readonly entries = (): MapIterator<[string, V]> => this.#each((key, value) => [key, value])

  readonly values = (): MapIterator<V> => this.#each((_key, value) => value)

  readonly forEach = (call: (value: V, key: string, map: ReadonlyMap<string, V>) => void, self?: unknown): void => {
    for (const [key, value] of this.entries()) call.call(self, value, key, this)
  }

  readonly snapshot = (): ReadonlyMap<string, V> => {
    this.#snapshot ??= new Map(this)
    return this.#snapshot
  }

  /** A custom tag prevents Vue from wrapping the object in a proxy, which could not access private fields. */
  get [Symbol.toStringTag](): string {
    return 'OfflineMirror'
  }

  readonly subscribe = (listener: (key: string) => void): Unsubscribe => {
    this.#listeners.set(listener, inCallerContext(listener))
    return toUnsubscribe(() => this.#listeners.delete(listener))
  }

  /** Sets or removes the visible value of a key. Returns whether it has changed. */
  protected show(key: string, bytes: Uint8Array | undefined, endsMs: number | undefined): boolean {
    const former = this.#shown.get(key)
    if (bytes === undefined) this.#shown.delete(key)
    else this.#shown.set(key, bytes)
    if (bytes === undefined || endsMs === undefined) this.#expiries.delete(key)
    else {
      this.#expiries.set(key, endsMs)
      if (endsMs < this.#expiryCheckMs) this.#scheduleExpiryCheck(endsMs)
    }
    return former !== bytes
  }

  /** Queues a notification, which is delivered in a microtask unless `flushNotifications` is called first. */
  protected notify(key: string): void {
    this.#snapshot = undefined
    if (this.#changedKeys.push(key) === 1) void Promise.resolve().then(() => this.flushNotifications())
  }

  /** An exception in a listener becomes an unhandled rejection. */
  protected flushNotifications(): void {
    const changedKeys = this.#changedKeys
    this.#changedKeys = []
    for (const key of changedKeys)
      for (const [listener, call] of [...this.#listeners])
        if (this.#listeners.has(listener)) void new Promise((resolve) => resolve(call(key)))
  }

  *#each<T>(pick: (key: string, value: V) => T): Generator<T, undefined> {
    for (const key of this.#shown.keys()) {
      const value = this.get(key)
      if (value !== undefined) yield pick(key, value)
    }
    return undefined
  }

  /** Called when a value is due to expire. Returns true to keep it visible until the next `show`. */
  protected abstract deferExpiry(key: string): boolean

  #find(key: string): Uint8Array | undefined {
    const endsMs = this.#expiries.get(key)
    if (endsMs !== undefined && endsMs <= this.#clock.monoMs()) {
      if (!this.deferExpiry(key)) return undefined
      this.#expiries.delete(key)
    }
    return this.#shown.get(key)
  }

  #dropExpired(): void {
    for (const key of this.#expiries.keys()) {
      if (this.has(key)) continue
      this.show(key, undefined, undefined)
      this.notify(key)
    }
  }

  #scheduleExpiryCheck(momentMs: number): void {
    this.#cancelExpiryCheck?.()
    const nowMs = this.#clock.monoMs()
    this.#expiryCheckMs = Math.min(Math.max(momentMs, nowMs), nowMs + EXPIRY_CHECK_MS_MAX)
    this.#cancelExpiryCheck = this.#timers.after(this.#expiryCheckMs - nowMs, () => {
      this.#expiryCheckMs = Number.POSITIVE_INFINITY
      this.#dropExpired()
      const ends = [...this.#expiries.values()]
      if (ends.length > 0) this.#scheduleExpiryCheck(ends.reduce((a, b) => Math.min(a, b)))
    })
  }
}
