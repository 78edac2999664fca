/**
 * Keys of 20 bytes in random order, and values of 64 bytes, for benchmarks. Each key is a flat string. V8 keeps a
 * concatenated string as a tree of its parts, whose memory and time would count against the store.
 */

export const KEY_BYTES = 20
export const VALUE_BYTES = 64

const HEX = Buffer.from('0123456789abcdef', 'latin1')
const scratch: Buffer = Buffer.from('key:0000000000000000', 'latin1')

/**
 * The same number always gives the same key. Neighbouring numbers are far apart in key order. `set` separates rounds.
 */
export function keyOf(number: number, set = 0): string {
  // An odd factor makes this mapping one-to-one on 32 bits.
  putHex(Math.imul(number + 1, 0x9e3779b1) >>> 0, 4)
  putHex(set, 12)
  return scratch.toString('latin1', 0, KEY_BYTES)
}

export function keysOf(count: number, set = 0): string[] {
  return Array.from({ length: count }, (_, number) => keyOf(number, set))
}

export function bytesOf(number: number, length: number = VALUE_BYTES): Uint8Array {
  const value = new Uint8Array(length)
  for (let at = 0; at < Math.min(length, 64); at++) value[at] = number >>> (at & 31)
  for (let at = 64; at < length; at *= 2) value.copyWithin(at, 0, at)
  return value
}

/** The bytes of `bytesOf` as a text for Redis: one character is one byte. */
export function textOf(number: number, length?: number): string {
  return String.fromCharCode(...bytesOf(number, length))
}

/** An object whose JSON has as many bytes as a value of `bytesOf`. */
export function objectOf(number: number): object {
  const value = { id: number, name: '', on: number % 2 === 0 }
  return { ...value, name: 'x'.repeat(Math.max(0, VALUE_BYTES - JSON.stringify(value).length)) }
}

/** All keys in a random order, which is the same in each run. */
export function shuffled(keys: readonly string[]): string[] {
  const order = [...keys]
  let state = 1
  for (let last = order.length - 1; last > 0; last--) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    const drawn = Math.floor((state / 2 ** 32) * (last + 1))
    const key = order[drawn] ?? ''
    order[drawn] = order[last] ?? ''
    order[last] = key
  }
  return order
}

function putHex(number: number, at: number): void {
  for (let digit = 0; digit < 8; digit++) scratch[at + digit] = HEX[(number >>> (28 - 4 * digit)) & 15] ?? 0
}
