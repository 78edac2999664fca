/**
 * The rule `tombstone`: a delete saves a marker in place of the state. The marker is ordered, written back and recovered
 * like any other state, even by voters of the previous release, so it outranks the state on a voter that missed the delete.
 */

import type { LeaseState } from '../../protocol/election-message.ts'

/** Random bytes that are neither UTF-8 nor MessagePack. */
export const TOMBSTONE: Uint8Array = Uint8Array.of(
  193,
  255,
  107,
  147,
  212,
  14,
  87,
  168,
  178,
  241,
  57,
  124,
  229,
  8,
  106,
  211,
)

/** A tombstone under this name asks the voters for a sweep, which discards it with the others. */
export const PURGE_LEASE = 'hearsay/purge'

export function isTombstone(value: Uint8Array | undefined): boolean {
  return value?.length === TOMBSTONE.length && value.every((byte, at) => byte === TOMBSTONE[at])
}

/** What a holder finds. */
export function visibleValue(state: LeaseState | undefined): Uint8Array | undefined {
  return isTombstone(state?.value) ? undefined : state?.value
}
