/**
 * A cursor over the values of a log record, which lets recovery avoid allocating an object per value. `move` selects
 * one value at a time. All are plain values without an expiry or a touch. Keys and values remain in the log's read
 * buffer, from which the store copies them, and most keys are never decoded into strings.
 */

import { type LiveEntry, liveEntry } from '../model/entry.ts'
import { shortText } from '../model/key.ts'
import type { OriginId } from '../model/origin.ts'

export class LoggedValues {
  /** The run whose version vector the record raises to `upTo`; `undefined` in a checkpoint. */
  author: OriginId | undefined
  upTo = 0
  bytes: Uint8Array = new Uint8Array(0)
  view: DataView = new DataView(this.bytes.buffer)
  length = 0

  readonly kind = 'live'
  readonly expiresAt: undefined
  readonly renews: undefined
  /** `undefined` if `shortText` can read the key from `bytes`. */
  keyText: string | undefined
  time = 0
  origin: OriginId = ''
  prior = 0
  /** The offsets of the key and the value in `bytes`. */
  keyFrom = 0
  keyTo = 0
  from = 0
  to = 0

  /** Flat arrays with, for each value: key and origin; time and prior; the four offsets. */
  readonly #texts: (string | undefined)[] = []
  readonly #times: number[] = []
  readonly #places: number[] = []

  /** Resets the cursor for another record. */
  begin(author: OriginId | undefined, upTo: number, bytes: Uint8Array): void {
    if (bytes !== this.bytes) this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.author = author
    this.upTo = upTo
    this.bytes = bytes
    this.length = 0
  }

  add(key: string | undefined, time: number, origin: OriginId, prior: number): void {
    const at = 2 * this.length++
    this.#texts[at] = key
    this.#texts[at + 1] = origin
    this.#times[at] = time
    this.#times[at + 1] = prior
  }

  /** Records the offsets in `bytes` of the key and value that were added last. */
  locate(keyFrom: number, keyTo: number, from: number, to: number): void {
    const at = 4 * (this.length - 1)
    this.#places[at] = keyFrom
    this.#places[at + 1] = keyTo
    this.#places[at + 2] = from
    this.#places[at + 3] = to
  }

  /** Loads the value with this index into the public fields. */
  move(at: number): void {
    this.keyText = this.#texts[2 * at]
    this.origin = this.#texts[2 * at + 1] ?? ''
    this.time = this.#times[2 * at] ?? 0
    this.prior = this.#times[2 * at + 1] ?? 0
    this.keyFrom = this.#places[4 * at] ?? 0
    this.keyTo = this.#places[4 * at + 1] ?? 0
    this.from = this.#places[4 * at + 2] ?? 0
    this.to = this.#places[4 * at + 3] ?? 0
  }

  /** The selected value as an entry, for callers that need an object. Its value is a view of `bytes`. */
  get entry(): LiveEntry {
    const key = this.keyText ?? shortText(this.bytes, this.keyFrom, this.keyTo - this.keyFrom) ?? ''
    return liveEntry(key, this.time, this.origin, this.bytes.subarray(this.from, this.to), this.prior)
  }
}
