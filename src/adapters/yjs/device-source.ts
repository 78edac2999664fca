/**
 * Reads and saves the pieces of a document in the mirror of a device. The mirror belongs to the application and synchronizes by
 * itself, so edits are saved on the device even while the provider is disconnected.
 */

import type { Codec } from '../../client/codecs/codec.ts'
import { inMicrotask } from '../../client/universal-timers.ts'
import { type HearsayError, invalidArgument } from '../../core/errors.ts'
import { compareBytes, type Version } from '../../core/model/entry.ts'
import type { OfflineMirror } from '../../offline/offline-options.ts'
import { YJS_PARTS, type YjsParts } from '../../offline/yjs-parts.ts'
import { type Piece, parseKey } from './piece-keys.ts'
import type { Source, SourceEvents } from './source.ts'
import type { StoredUpdates } from './stored-updates.ts'

/** A mirror that `checkMirror` has accepted for the document. */
export interface Device extends Omit<YjsParts, 'codec'> {
  readonly mirror: OfflineMirror<Uint8Array>
  readonly codec: Codec<Uint8Array>
}

/** The rule `ownPrefix`. Throws `ERR_INVALID_ARGUMENT`. */
export function checkMirror(mirror: OfflineMirror<Uint8Array>, prefix: string): Device {
  const parts = (mirror as { readonly [YJS_PARTS]?: YjsParts })[YJS_PARTS]
  if (parts === undefined) throw invalidArgument('mirror must be the result of offline')
  if (parts.prefix !== prefix) {
    const found = `the mirror has the prefix "${parts.prefix}" and the document "${prefix}"`
    throw invalidArgument(`${found}: give each document a mirror with its own prefix`)
  }
  if (!keepsBytes(parts.codec))
    throw invalidArgument(`the client of the mirror has the codec ${parts.codec.name}: connect it with the codec bytes`)
  return { ...parts, mirror, codec: parts.codec as Codec<Uint8Array> }
}

export class DeviceSource implements Source {
  isLoaded = false
  readonly #device: Device
  readonly #stored: StoredUpdates
  readonly #events: SourceEvents
  readonly #closed = new AbortController()
  #isConnected = false
  /** Why the mirror has ended. */
  #endError: HearsayError | undefined

  constructor(device: Device, stored: StoredUpdates, events: SourceEvents) {
    this.#device = device
    this.#stored = stored
    this.#events = events
    const { signal } = this.#closed
    whenResolved(device.mirror.ready, signal, () => this.#load())
    whenResolved(device.mirror.closed, signal, (error) => this.#ended(error))
  }

  get isCurrent(): boolean {
    return this.#isConnected && this.isLoaded && this.#device.isCurrent()
  }

  connect(): void {
    this.#isConnected = true
    const error = this.#endError
    if (error !== undefined) inMicrotask(() => this.#ended(error))
  }

  disconnect(): void {
    this.#isConnected = false
  }

  close(): void {
    this.disconnect()
    this.#closed.abort()
  }

  async save(pieces: readonly Piece[]): Promise<undefined> {
    await Promise.all(pieces.map(({ key, value }) => this.#device.mirror.set(key, value)))
    return undefined
  }

  versionOnNodes(key: string): Version | undefined {
    const { mirror, isStaged, versionOf } = this.#device
    // The mirror keeps what the cluster has lost, and only `adopt` may send that.
    if (mirror.clusterError !== undefined || isStaged(key)) return undefined
    return versionOf(key)
  }

  /** Whether the key has a change that no node has acknowledged. */
  isUnsent(key: string): boolean {
    return this.#device.mirror.unsent.has(key)
  }

  /** The rule `replaceOnly`: the keys are removed only after the device has saved the new pieces. */
  async replaceUnsent(keys: readonly string[], pieces: readonly Piece[]): Promise<void> {
    await this.save(pieces)
    for (const key of keys) this.#device.withdraw(key)
  }

  #load(): void {
    const { mirror } = this.#device
    const unsubscribe = mirror.subscribe((key) => this.#read(key))
    this.#closed.signal.addEventListener('abort', unsubscribe)
    for (const key of mirror.keys()) this.#read(key)
    this.isLoaded = true
    this.#events.changed()
  }

  #read(key: string): void {
    if (parseKey(key) === undefined) return
    const value = this.#device.mirror.get(key)
    this.#stored.set(key, value && { value, version: this.#device.versionOf(key) })
    if (this.isLoaded) this.#events.changed()
  }

  #ended(error: HearsayError): void {
    this.#endError = error
    if (this.#isConnected) this.#events.failed(error, true)
  }
}

function keepsBytes(codec: Codec<unknown>): boolean {
  const probe = Uint8Array.of(0, 128, 255)
  try {
    return compareBytes(codec.decode(codec.encode(probe)) as Uint8Array, probe) === 0
  } catch {
    // The caller throws an error that names the codec.
    return false
  }
}

/** Releases the listener when the signal aborts, so that a long-lived promise does not keep the provider in memory. */
function whenResolved<T>(promise: Promise<T>, signal: AbortSignal, listener: (value: T) => void): void {
  let waiting: typeof listener | undefined = listener
  signal.addEventListener('abort', () => {
    waiting = undefined
  })
  void promise.then((value) => waiting?.(value))
}
