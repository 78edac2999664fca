/**
 * Encodes a device's entries for storage, as `events` frames of the wire protocol. Staged entries lack the flag
 * `ready`.
 */

import { type Entry, entrySize } from '../core/model/entry.ts'
import { packEvents } from '../wire/client/reply-codec.ts'
import { packFrame } from '../wire/encoding/frame-writer.ts'

/** The approximate size of a frame. */
const FRAME_BYTES = 1024 * 1024
/** The memory overhead of an entry, in addition to its key and value. */
const KEY_BYTES = 200

/** What an entry counts towards `bytesMax`. */
export function sizeOf(entry: Entry | undefined): number {
  return entry?.kind === 'live' ? entrySize(entry) + KEY_BYTES : 0
}

/** Returns at least one frame. */
export function toFrames(entries: readonly Entry[], kind: 'shown' | 'staged'): Uint8Array[] {
  const frames: Uint8Array[] = []
  const ready = kind === 'shown'
  let to = 0
  do {
    const from = to
    for (let bytes = 0; to < entries.length && bytes < FRAME_BYTES; to++) bytes += sizeOf(entries[to]) || KEY_BYTES
    frames.push(packFrame(packEvents({ kind: 'events', id: 1, ready, reset: false, entries: entries.slice(from, to) })))
  } while (to < entries.length)
  return frames
}
