/**
 * The keys of a document. An update is stored in pieces under `#ID.INDEX.COUNT`. Providers of earlier releases read and
 * write the same keys, so neither their format nor the size of a piece may change.
 */

import { universalRng } from '../../client/universal-rng.ts'

/** The end of a key that holds a piece of an update: `#ID.INDEX.COUNT`. */
const PIECE_KEY = /#(\w+)\.(0|[1-9]\d{0,4})\.([1-9]\d{0,4})$/

/** Every key of a document begins with this, and so does every channel of its awareness. */
export const KEY_PREFIX = '#'
export const PIECE_BYTES: number = 64 * 1024

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'
/**
 * Two ids collide only if two providers choose the same 30 random bits and write in the same millisecond. Each
 * additional digit would cost every reader two bytes per key press.
 */
const AUTHOR_DIGITS = 5

export interface Piece {
  readonly key: string
  readonly value: Uint8Array
}

export interface PieceKey {
  /** The key of the update's first piece, which identifies the update. */
  readonly firstKey: string
  /** The provider that wrote the update, or `undefined` for ids of earlier releases, which do not identify it. */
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
  const author = id.includes('_') ? undefined : id.slice(-AUTHOR_DIGITS)
  return { firstKey: `#${id}.0.${count}`, author, index: Number(index), count: Number(count) }
}

/** The prefix of the document to which a whole key belongs, or `undefined` if it is not the key of a piece. */
export function documentOf(key: string): string | undefined {
  const match = PIECE_KEY.exec(key)
  return match === null ? undefined : key.slice(0, match.index)
}

/** Gives keys to the updates of one provider. */
export class PieceKeys {
  readonly author: string = drawAuthor()
  #latestMs = 0

  /**
   * The rule `immutable`: each call uses a new id. It begins with the time, because providers of earlier releases apply
   * updates one by one in key order.
   */
  split(update: Uint8Array): Piece[] {
    this.#latestMs = Math.max(this.#latestMs + 1, Date.now())
    const id = this.#latestMs.toString(36) + this.author
    const count = Math.ceil(update.length / PIECE_BYTES)
    return Array.from({ length: count }, (_, index) => ({
      key: `#${id}.${index}.${count}`,
      value: update.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES),
    }))
  }
}

function drawAuthor(): string {
  const drawDigit = (): string => DIGITS.charAt(Math.floor(universalRng() * DIGITS.length))
  return Array.from({ length: AUTHOR_DIGITS }, drawDigit).join('')
}
