/** The elements of a map, set or ranking as the value of an entry in a typed scan. Unlike JSON, this form is exact. */

import type { Content } from '../../core/values/reading.ts'
import { FrameReader } from '../encoding/frame-reader.ts'
import { FrameWriter } from '../encoding/frame-writer.ts'

/** A typed scan contains only the type of a larger value. */
export const LISTED_ELEMENTS_MAX = 10_000
export const LISTED_BYTES_MAX: number = 1024 * 1024

const writer = new FrameWriter()

export function encodeElementList(elements: ReadonlyMap<string, Content>): Uint8Array {
  writer.write([...elements])
  return writer.take()
}

/** Throws only `PeerError`. */
export function decodeElementList(bytes: Uint8Array): ReadonlyMap<string, Content> {
  const reader = new FrameReader(bytes, 'transient')
  const elements = new Map<string, Content>()
  for (let left = reader.arrayLength(LISTED_ELEMENTS_MAX, 'elements'); left > 0; left--) {
    reader.array(2, 'element')
    const name = reader.text(LISTED_BYTES_MAX, 'name')
    elements.set(name, reader.isBytes ? reader.bytes(LISTED_BYTES_MAX, 'content') : reader.number('content'))
  }
  reader.end()
  return elements
}
