/** Counts the records of an import that replace an earlier one. It remembers no more keys than fit in `BYTES_MAX`. */

import { count } from '../../diagnosis/words.ts'

const BYTES_MAX: number = 64 * 1024 * 1024
/** The memory overhead of a key in a `Set`. */
const KEY_OVERHEAD_BYTES = 64

function bytesInSet(key: string): number {
  return KEY_OVERHEAD_BYTES + 2 * key.length
}

export class RepeatedKeys {
  readonly #keys = new Set<string>()
  #bytes = 0
  #repeats = 0
  #first: string | undefined

  add(key: string, line: number): void {
    if (this.#keys.has(key)) {
      this.#repeats++
      this.#first ??= `${JSON.stringify(key)} in line ${line}`
    } else if (this.#bytes < BYTES_MAX) {
      this.#keys.add(key)
      this.#bytes += bytesInSet(key)
    }
  }

  *notes(isFirstKept = false): Generator<string> {
    const effect = isFirstKept ? 'did not replace' : 'replaced'
    if (this.#repeats > 0)
      yield `${count(this.#repeats, 'record')} ${effect} an earlier one with the same key, first ${this.#first}`
    if (this.#bytes >= BYTES_MAX) yield `only repeats of the first ${count(this.#keys.size, 'key')} are counted`
  }
}
