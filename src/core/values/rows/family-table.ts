/**
 * An off-heap hash table from the key of a merged value to its family. It stores one number per family and no keys: a
 * lookup compares the key with the bytes in one of the family's rows.
 */

import { escaped } from '../../model/hidden-key.ts'
import type { KeySeed } from '../../sketch/key-hash.ts'
import type { EntryRecords } from '../../store/table/entry-records.ts'
import { HIDDEN_BYTES, isHiddenAt, writeKey } from '../../store/table/key-bytes.ts'
import { RowHashTable } from '../../store/table/row-hash-table.ts'

/** Lower numbers are rows. Numbers from this one on identify family objects, which store their own name. */
export const FIRST_OBJECT: number = 2 ** 30
export const NO_FAMILY = -1
/** No key is longer, even with all its U+0000 escaped. */
const NAME_UNITS_MAX = 2_048
const scratch = new Uint8Array(3 * NAME_UNITS_MAX)

/** `hidden` is an entry of a merged value, `last` a client's key that also starts with U+10FFFF, `plain` any other. */
export type KeyKind = 'plain' | 'hidden' | 'last'

/** The methods act on the *selected* name, which is the escaped key of a value as bytes. */
export class FamilyTable {
  /** Read-only for other classes. */
  size = 0
  readonly #numbers = new RowHashTable()
  readonly #records: EntryRecords
  readonly #seed: number
  readonly #nameOfObject: (number: number) => Uint8Array
  #bytes: Uint8Array = scratch
  #from = 0
  #to = 0
  #k = 0

  constructor(seed: KeySeed, records: EntryRecords, nameOfObject: (number: number) => Uint8Array) {
    this.#seed = seed.k0 ^ seed.k1
    this.#records = records
    this.#nameOfObject = nameOfObject
  }

  /** A copy of the selected name. */
  get name(): Uint8Array {
    return this.#bytes.slice(this.#from, this.#to)
  }

  selectKey(key: string): void {
    this.#select(scratch, 0, writeKey(escaped(key).slice(0, NAME_UNITS_MAX), scratch, 0))
  }

  kindOfKeyAt(row: number): KeyKind {
    const records = this.#records
    records.locateKey(row)
    if (!isHiddenAt(records.keyBytes, records.keyStart, records.keyEnd - records.keyStart)) return 'plain'
    return nameEndOf(records) < records.keyEnd ? 'hidden' : 'last'
  }

  /** Selects the value that owns the internal entry in this row. */
  selectOwnerOf(row: number): void {
    const records = this.#records
    records.locateKey(row)
    this.#select(records.keyBytes, records.keyStart + HIDDEN_BYTES, nameEndOf(records))
  }

  /** Selects the value whose plain entry is in this row. */
  selectKeyAt(row: number): void {
    const records = this.#records
    records.locateKey(row)
    const { keyBytes, keyStart, keyEnd } = records
    let needsEscapes = false
    for (let at = keyStart; at < keyEnd; at++) needsEscapes ||= keyBytes[at] === 0
    if (needsEscapes) this.selectKey(records.keyAt(row))
    else this.#select(keyBytes, keyStart, keyEnd)
  }

  /** The number of the selected family, or `NO_FAMILY`. */
  find(): number {
    for (let nth = 0; ; nth++) {
      const number = this.#numbers.rowAt(this.#k, nth)
      if (number === NO_FAMILY || this.#isSelected(number)) return number
    }
  }

  /** Changes the number of the selected family. Either argument may be `NO_FAMILY`. */
  set(former: number, next: number): void {
    if (former === next) return
    if (former === NO_FAMILY) this.#numbers.add(this.#k, next)
    else if (next === NO_FAMILY) this.#numbers.remove(this.#k, former)
    else this.#numbers.replace(this.#k, former, next)
    this.size += Number(former === NO_FAMILY) - Number(next === NO_FAMILY)
  }

  #select(bytes: Uint8Array, from: number, to: number): void {
    this.#bytes = bytes
    this.#from = from
    this.#to = to
    let hash = this.#seed
    for (let at = from; at < to; at++) {
      hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x9e3779b1)
      hash ^= hash >>> 15
    }
    hash = Math.imul(hash, 0x85ebca6b)
    this.#k = (hash ^ (hash >>> 13)) >>> 1
  }

  #isSelected(number: number): boolean {
    if (number >= FIRST_OBJECT) {
      const name = this.#nameOfObject(number)
      return name.length === this.#to - this.#from && this.#isNameAt(name, 0)
    }
    this.#records.locateKey(number)
    const { keyBytes, keyStart } = this.#records
    const end = keyStart + HIDDEN_BYTES + this.#to - this.#from
    return isEndAt(keyBytes, end) && this.#isNameAt(keyBytes, keyStart + HIDDEN_BYTES)
  }

  #isNameAt(bytes: Uint8Array, start: number): boolean {
    for (let at = this.#from; at < this.#to; at++) if (bytes[start + at - this.#from] !== this.#bytes[at]) return false
    return true
  }
}

/** The offset of the terminator after the value's name in the located key, or `keyEnd` if there is none. */
export function nameEndOf({ keyBytes, keyStart, keyEnd }: EntryRecords): number {
  for (let at = keyStart + HIDDEN_BYTES; at < keyEnd - 1; at++) if (isEndAt(keyBytes, at)) return at
  return keyEnd
}

function isEndAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 0 && bytes[at + 1] === 1
}
