/**
 * The origins of one outgoing message or log record, in order of first use. An origin takes about 40 bytes, so each is
 * encoded once, in a table, and referenced by its index elsewhere.
 */

import type { OriginId } from '../model/origin.ts'

export class OriginTable {
  /** Most tables have one origin, and need no map. */
  #first: OriginId = ''
  #others: Map<OriginId, number> | undefined

  /** The index of `origin`. Adds the origin to the table at its first use. */
  indexOf(origin: OriginId): number {
    if (origin === this.#first) return 0
    if (this.#first === '') {
      this.#first = origin
      return 0
    }
    this.#others ??= new Map()
    return this.#others.get(origin) ?? this.#others.set(origin, this.#others.size + 1).size
  }

  /** The origins so far. */
  pack(): readonly OriginId[] {
    if (this.#first === '') return []
    return this.#others === undefined ? [this.#first] : [this.#first, ...this.#others.keys()]
  }
}
