/**
 * The most recently built JSON of maps, sets and rankings, so that the watchers of a change can share the work. The entries
 * do not keep it themselves, because one that waits for a slow client is charged only for its key.
 */

export const JSON_CACHE_BYTES_MAX: number = 8 * 1024 * 1024

export class JsonCache {
  #byEntry = new WeakMap<object, Uint8Array>()
  #bytes = 0

  get(entry: object, build: () => Uint8Array): Uint8Array {
    return this.#byEntry.get(entry) ?? this.#add(entry, build())
  }

  #clear(): void {
    this.#byEntry = new WeakMap()
    this.#bytes = 0
  }

  #add(entry: object, json: Uint8Array): Uint8Array {
    if (this.#bytes + json.length > JSON_CACHE_BYTES_MAX) this.#clear()
    this.#byEntry.set(entry, json)
    this.#bytes += json.length
    return json
  }
}
