/**
 * An incremental hash of a set, in two 32-bit lanes. Adding an element adds its lanes, and removing it subtracts them,
 * so each update takes constant time and the order does not matter. It is not collision-resistant against an attacker,
 * since a malicious member could overwrite any entry anyway.
 */

/** Two 32-bit hashes of one string, read as UTF-16 units. Multiply–xor rounds with the finalizer of MurmurHash3. */
export function hashString(text: string, out: { a: number; b: number }): void {
  let a = 0x243f6a88 | 0
  let b = 0x85a308d3 | 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    a = Math.imul(a ^ unit, 0x85ebca6b)
    a ^= a >>> 13
    b = Math.imul(b + unit, 0xc2b2ae35)
    b ^= b >>> 15
  }
  out.a = mix32(a ^ text.length)
  out.b = mix32(b + text.length)
}

/** The 32-bit finalizer of MurmurHash3: every input bit changes about half of the output bits. */
export function mix32(x: number): number {
  x ^= x >>> 16
  x = Math.imul(x, 0x85ebca6b)
  x ^= x >>> 13
  x = Math.imul(x, 0xc2b2ae35)
  return x ^ (x >>> 16)
}

/** Hash of (element, number). The number is a safe integer, hashed by its low and high halves. */
export function mixNumber(seed: number, value: number): number {
  const low = value | 0
  const high = Math.floor(value / 4294967296) | 0
  return mix32(mix32(seed ^ low) + Math.imul(high, 0x9e3779b1))
}

export class SetHash {
  /** The two lanes. Read-only for other classes. */
  a = 0
  b = 0

  static fromHex(hex: string): SetHash {
    const hash = new SetHash()
    hash.addHex(hex)
    return hash
  }

  equals(other: SetHash): boolean {
    return this.a === other.a && this.b === other.b
  }

  add(a: number, b: number): void {
    this.a = (this.a + a) | 0
    this.b = (this.b + b) | 0
  }

  subtract(a: number, b: number): void {
    this.a = (this.a - a) | 0
    this.b = (this.b - b) | 0
  }

  /** Adds a hash in the format of `toHex`. */
  addHex(hex: string): void {
    this.add(Number.parseInt(hex.slice(0, 8), 16), Number.parseInt(hex.slice(8), 16))
  }

  clone(): SetHash {
    const copy = new SetHash()
    copy.add(this.a, this.b)
    return copy
  }

  /** 16 hex digits. */
  toHex(): string {
    return lanesToHex(this.a, this.b)
  }
}

/** 16 hex digits. `toString(16)` would be 30 times slower, because most lanes exceed V8's small integers. */
export function lanesToHex(a: number, b: number): string {
  return String.fromCharCode(
    digitOf(a, 28),
    digitOf(a, 24),
    digitOf(a, 20),
    digitOf(a, 16),
    digitOf(a, 12),
    digitOf(a, 8),
    digitOf(a, 4),
    digitOf(a, 0),
    digitOf(b, 28),
    digitOf(b, 24),
    digitOf(b, 20),
    digitOf(b, 16),
    digitOf(b, 12),
    digitOf(b, 8),
    digitOf(b, 4),
    digitOf(b, 0),
  )
}

/** The ASCII code of one hex digit of a lane. */
function digitOf(lane: number, shift: number): number {
  const digit = (lane >>> shift) & 15
  return digit + (digit < 10 ? 48 : 87)
}
