/**
 * The keys of a document. An update is stored in pieces under `#ID.INDEX.COUNT`. Released providers read and write the same
 * keys, so neither their form nor the size of a piece may change.
 */

import { PIECE_KEY } from '../../offline/yjs-parts.ts'

/** Every key of a document begins with this, and so does every channel of its awareness. */
export const KEY_PREFIX = '#'
export const PIECE_BYTES: number = 64 * 1024

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'
/** Gives 41 random bits, where a client id of Yjs has 32. Each further digit costs every reader a byte for each key press. */
const AUTHOR_DIGITS = 7

export interface Piece {
  readonly key: string
  readonly value: Uint8Array
}

export interface PieceKey {
  /** The key of the update's first piece, which identifies the update. */
  readonly firstKey: string
  /** The provider that wrote the update; `undefined` for a released provider, whose ids do not tell. */
  readonly author: string | undefined
  readonly index: number
  readonly count: number
}

/** Returns `undefined` for a key of another form, such as that of a document with a longer prefix. */
export function parseKey(key: string): PieceKey | undefined {
  const match = PIECE_KEY.exec(key)
  if (match?.index !== 0) return undefined
  const [, id = '', index, count] = match
  if (Number(index) >= Number(count)) return undefined
  const author = id.includes('_') ? undefined : id.slice(0, AUTHOR_DIGITS)
  return { firstKey: `#${id}.0.${count}`, author, index: Number(index), count: Number(count) }
}

/** Gives keys to the updates of one provider. */
export class PieceKeys {
  readonly author: string = drawAuthor()
  #updateCount = 0

  /** The rule `immutable`: each call uses a new id. */
  split(update: Uint8Array): Piece[] {
    const id = this.author + toDigits(this.#updateCount)
    this.#updateCount++
    const count = Math.ceil(update.length / PIECE_BYTES)
    return Array.from({ length: count }, (_, index) => ({
      key: `#${id}.${index}.${count}`,
      value: update.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES),
    }))
  }
}

function drawAuthor(): string {
  const numbers = crypto.getRandomValues(new Uint32Array(AUTHOR_DIGITS))
  return Array.from(numbers, (number) => DIGITS.charAt(number % DIGITS.length)).join('')
}

function toDigits(number: number): string {
  const higher = Math.floor(number / DIGITS.length)
  return (higher > 0 ? toDigits(higher) : '') + DIGITS.charAt(number % DIGITS.length)
}
