/**
 * Records whether a caller of rate-limiter-flexible has crossed the limit of a window. The library blocks a client only
 * when a reply takes the count from within the limit to above it, and merged counts can skip that reply: with a limit of
 * 5, two nodes both reply 5, and the next reply is 7.
 *
 * The call that crosses the limit therefore also writes a note, which replicates with its increment and expires with
 * the window. A count above the limit without a note means that no caller has been told yet.
 */

import type { Change } from '../../core/model/write-request.ts'
import { PORT_NOTES } from '../databases.ts'
import type { RespShared } from '../resp-shared.ts'

/** Nodes that begin a window concurrently compute slightly different ends for it. */
const SAME_WINDOW_MS = 1_000
const NOTE_VALUE = new Uint8Array(Buffer.from('true'))

interface Window {
  /** The key of the counter in the store. */
  readonly key: string
  readonly leftMs: number
}

/** Whether a caller has been told that it crossed the limit, or the client is blocked already. */
export function hasCrossed(shared: RespShared, { key, leftMs }: Window, limit: number): boolean {
  const { reads } = shared.api
  // A block sets the counter to a number above the limit. It outlasts the note, and must not begin a second time.
  const base = reads.counterBase(key)
  if (base !== undefined && base > limit) return true
  const note = reads.get(noteKeyOf(shared, key))
  if (note?.kind !== 'live' || note.expiresAt === undefined) return false
  // A note with another end belongs to a window that was deleted.
  return Math.abs(note.expiresAt - reads.nowMs() - leftMs) <= SAME_WINDOW_MS
}

export function noteOfCrossing(shared: RespShared, { key, leftMs }: Window): Change {
  return { kind: 'put', key: noteKeyOf(shared, key), value: NOTE_VALUE, ttlMs: Math.max(1, leftMs) }
}

function noteKeyOf({ options }: RespShared, key: string): string {
  return `${options.prefix}${PORT_NOTES}${options.sha1Of(Buffer.from(key))}`
}
