/**
 * Masks WebSocket payloads (RFC 6455, 5.3) four bytes at a time. The package ws goes byte by byte, which would be the
 * largest cost of writing a long value, unless `node:http` offers two functions with these names. The bundles hand it
 * these instead (`scripts/build/program-bundle.ts`).
 */

const WORD_BYTES = 4
const BLOCK_WORDS = 4
/** Below this length, creating a view of the words costs more than it saves. */
const WORDWISE_BYTES_MIN = 128

/** The mask, rotated so that it fits aligned words. */
const alignedMask = new Uint8Array(WORD_BYTES)
const alignedMaskWord = new Int32Array(alignedMask.buffer)

/** Writes the first `length` bytes of `source`, masked, to `output` at `offset`. */
export function websocketMask(
  source: Uint8Array,
  mask: Uint8Array,
  output: Uint8Array,
  offset: number,
  length: number,
): void {
  if (length < WORDWISE_BYTES_MIN) {
    for (let at = 0; at < length; at++) output[offset + at] = (source[at] ?? 0) ^ (mask[at & 3] ?? 0)
    return
  }
  const payload = new Uint8Array(output.buffer, output.byteOffset + offset, length)
  payload.set(length === source.length ? source : source.subarray(0, length))
  websocketUnmask(payload, mask)
}

/** Applies the mask in place. */
export function websocketUnmask(payload: Uint8Array, mask: Uint8Array): void {
  const { length } = payload
  if (length < WORDWISE_BYTES_MIN) {
    maskBytes(payload, mask, 0, length)
    return
  }
  const start = -payload.byteOffset & 3
  const blockCount = Math.floor((length - start) / (BLOCK_WORDS * WORD_BYTES))
  const words = new Int32Array(payload.buffer, payload.byteOffset + start, blockCount * BLOCK_WORDS)
  for (let at = 0; at < WORD_BYTES; at++) alignedMask[at] = mask[(start + at) & 3] ?? 0
  maskBytes(payload, mask, 0, start)
  maskBlocks(words, alignedMaskWord[0] ?? 0)
  maskBytes(payload, mask, start + words.byteLength, length)
}

function maskBytes(payload: Uint8Array, mask: Uint8Array, start: number, end: number): void {
  for (let at = start; at < end; at++) payload[at] = (payload[at] ?? 0) ^ (mask[at & 3] ?? 0)
}

function maskBlocks(words: Int32Array, mask: number): void {
  const { length } = words
  for (let at = 0; at < length; at += BLOCK_WORDS) {
    words[at] = (words[at] as number) ^ mask
    words[at + 1] = (words[at + 1] as number) ^ mask
    words[at + 2] = (words[at + 2] as number) ^ mask
    words[at + 3] = (words[at + 3] as number) ^ mask
  }
}
