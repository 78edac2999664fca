/** A change of exactly one entry: the plain change of a client, or one that the core computes for a merged value. */

import { REMOVED } from './entry.ts'
import { unixMsFromHlc } from './hybrid-clock.ts'
import type { ChangeOf, Delete, PlainChange } from './write-request.ts'

/** All entries of a merged value end together, so `expiresAt` is a moment, Unix ms; `undefined`: never. */
export type ComputedChange =
  | (ChangeOf<'putUntil'> & { readonly value: Uint8Array; readonly expiresAt?: number | undefined })
  | (ChangeOf<'touchUntil'> & { readonly expiresAt: number | undefined })
  /** Ends the version that the node holds. Unlike a delete, it ends no newer one. */
  | ChangeOf<'removeVersion'>
  | Delete

export type EntryChange = PlainChange | ComputedChange

/** Whether the entry of the change is a touch: it repeats the value that the node holds, with another expiry. */
export function makesTouch({ kind }: EntryChange): boolean {
  return kind === 'touch' || kind === 'touchUntil' || kind === 'removeVersion'
}

/** The `expiresAt` of the entry that a change makes at this HLC, Unix ms. */
export function expiresAtOf(change: EntryChange, stamp: number): number | undefined {
  switch (change.kind) {
    case 'put':
    case 'touch':
      return change.ttlMs === undefined ? undefined : unixMsFromHlc(stamp) + change.ttlMs
    case 'putUntil':
    case 'touchUntil':
      return change.expiresAt
    case 'removeVersion':
      return REMOVED
    case 'delete':
      return undefined
  }
}
