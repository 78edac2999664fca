/** Up to this many bytes, a loop copies faster than `set`. */
const COPIED_SINGLY_MAX = 24
/** Up to this many bytes, a loop over words is faster than creating views for `set`. */
const COPIED_WORDS_MAX = 256

/** Copies the bytes from `start` to `end` to the position `at` of `into`. */
export function copyBytes(bytes: Uint8Array, start: number, end: number, into: Uint8Array, at: number): void {
  const length = end - start
  if (length === bytes.length) into.set(bytes, at)
  else if (length <= COPIED_SINGLY_MAX) for (let i = 0; i < length; i++) into[at + i] = bytes[start + i] ?? 0
  else into.set(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length), at)
}

/** Like `copyBytes`, for data views that are reused across many copies. `into` must start at offset 0 of its buffer. */
export function copyWords(view: DataView, start: number, end: number, into: DataView, at: number): void {
  if (end - start > COPIED_WORDS_MAX) {
    new Uint8Array(into.buffer).set(new Uint8Array(view.buffer, view.byteOffset + start, end - start), at)
    return
  }
  for (; start + 4 <= end; start += 4, at += 4) into.setInt32(at, view.getInt32(start, true), true)
  while (start < end) into.setUint8(at++, view.getUint8(start++))
}

/** A single part is returned as it is. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const [first] = parts
  if (first !== undefined && parts.length === 1) return first
  const joined = new Uint8Array(parts.reduce((bytes, { length }) => bytes + length, 0))
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
  }
  return joined
}
