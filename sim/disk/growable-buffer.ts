/**
 * A buffer with spare capacity, so that appending is cheap. All bytes after `size` are zero. Therefore gaps read as
 * zeros, and so do bytes that were cut off before the file grew again.
 */

const ROOM_BYTES_LEAST = 4096

export type ByteChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: 'truncate'; readonly size: number }

export class GrowableBuffer {
  #room: Uint8Array
  #size: number
  /** End of the last written byte. The zeros that `resize` adds take no space on a disk. */
  #filled: number

  constructor(content: Uint8Array) {
    // This copies the bytes; `slice` of a Buffer would share them.
    this.#room = new Uint8Array(content)
    this.#size = content.length
    this.#filled = content.length
  }

  get size(): number {
    return this.#size
  }

  get filled(): number {
    return this.#filled
  }

  /** Returns a copy of the bytes from `from` to `to`, or to the end of the buffer. */
  copy(from: number, to: number): Uint8Array {
    return this.#room.slice(from, Math.max(from, Math.min(to, this.#size)))
  }

  write(position: number, bytes: Uint8Array): void {
    // An empty write does not extend a file.
    if (bytes.length === 0) return
    const end = position + bytes.length
    if (end > this.#room.length) this.#reserve(end)
    this.#room.set(bytes, position)
    if (end > this.#size) this.#size = end
    if (end > this.#filled) this.#filled = end
  }

  resize(size: number): void {
    if (size < this.#size) this.#room.fill(0, size, this.#size)
    else if (size > this.#room.length) this.#reserve(size)
    this.#size = size
    this.#filled = Math.min(this.#filled, size)
  }

  apply(change: ByteChange): void {
    if (change.kind === 'write') this.write(change.position, change.bytes)
    else this.resize(change.size)
  }

  #reserve(size: number): void {
    const room = new Uint8Array(Math.max(size, this.#room.length * 2, ROOM_BYTES_LEAST))
    room.set(this.#room.subarray(0, this.#size))
    this.#room = room
  }
}
