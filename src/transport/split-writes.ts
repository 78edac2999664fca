/**
 * Splits long writes to a TLS socket into parts. Node.js encrypts a write into one buffer and keeps that buffer until
 * the connection ends, so each idle client would otherwise retain as much memory as its largest reply.
 */

import type { Writable } from 'node:stream'

/** The payload of one TLS record. A write up to this size is never split. */
export const RECORD_BYTES: number = 16 * 1024

interface Write {
  readonly chunk: Uint8Array | string
  readonly encoding: BufferEncoding
}

type Written = (error?: Error | null) => void

/** `partBytes` is called for each write that is longer than a record. */
export function splitWrites(socket: Writable, partBytes: () => number): void {
  const writeOne = socket._write.bind(socket)
  const writeMany = socket._writev?.bind(socket)
  if (writeMany === undefined) return
  const writeInParts = (writes: readonly Write[], done: Written): void => {
    const parts = partsOf(writes, partBytes())
    const writeNext: Written = (error) => {
      const part = error ? undefined : parts.next().value
      if (part === undefined) done(error)
      else writeMany(part, writeNext)
    }
    writeNext()
  }
  socket._write = (chunk: Write['chunk'], encoding, done) => {
    if (chunk.length <= RECORD_BYTES) writeOne(chunk, encoding, done)
    else writeInParts([{ chunk, encoding }], done)
  }
  socket._writev = (writes: Write[], done) => {
    const bytes = writes.reduce((sum, { chunk }) => sum + chunk.length, 0)
    if (bytes <= RECORD_BYTES) writeMany(writes, done)
    else writeInParts(writes, done)
  }
}

function* partsOf(writes: readonly Write[], partBytes: number): Generator<Write[], undefined> {
  let part: Write[] = []
  let freeBytes = partBytes
  for (const { chunk, encoding } of writes) {
    let rest = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk
    while (rest.length >= freeBytes) {
      yield [...part, { chunk: rest.subarray(0, freeBytes), encoding }]
      rest = rest.subarray(freeBytes)
      part = []
      freeBytes = partBytes
    }
    if (rest.length > 0) part.push({ chunk: rest, encoding })
    freeBytes -= rest.length
  }
  if (part.length > 0) yield part
}
