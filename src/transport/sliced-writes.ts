/**
 * Splits long writes to a TLS socket into parts. Node.js encrypts a write into one buffer and keeps that buffer until
 * the connection ends, so each idle client would otherwise retain as much memory as its largest reply.
 */

import type { Writable } from 'node:stream'

/** The payload of one TLS record. A write up to this size is never split. */
export const RECORD_BYTES: number = 16 * 1024

interface Part {
  readonly chunk: Uint8Array | string
  readonly encoding: BufferEncoding
}

type Written = (error?: Error | null) => void

/** `partBytes` is called for each write that is longer than a record. */
export function sliceWrites(socket: Writable, sliceBytes: () => number): void {
  const writeOne = socket._write.bind(socket)
  const writeMany = socket._writev?.bind(socket)
  if (writeMany === undefined) return
  const writeSliced = (parts: readonly Part[], done: Written): void => {
    const slices = slicesOf(parts, sliceBytes())
    const writeNext: Written = (error) => {
      const slice = error ? undefined : slices.next().value
      if (slice === undefined) done(error)
      else writeMany(slice, writeNext)
    }
    writeNext()
  }
  socket._write = (chunk: Part['chunk'], encoding, done) => {
    if (chunk.length <= RECORD_BYTES) writeOne(chunk, encoding, done)
    else writeSliced([{ chunk, encoding }], done)
  }
  socket._writev = (parts: Part[], done) => {
    const bytes = parts.reduce((sum, { chunk }) => sum + chunk.length, 0)
    if (bytes <= RECORD_BYTES) writeMany(parts, done)
    else writeSliced(parts, done)
  }
}

function* slicesOf(parts: readonly Part[], sliceBytes: number): Generator<Part[], undefined> {
  let slice: Part[] = []
  let freeBytes = sliceBytes
  for (const { chunk, encoding } of parts) {
    let rest = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk
    while (rest.length >= freeBytes) {
      yield [...slice, { chunk: rest.subarray(0, freeBytes), encoding }]
      rest = rest.subarray(freeBytes)
      slice = []
      freeBytes = sliceBytes
    }
    if (rest.length > 0) slice.push({ chunk: rest, encoding })
    freeBytes -= rest.length
  }
  if (slice.length > 0) yield slice
}
