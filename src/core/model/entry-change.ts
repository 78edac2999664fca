/** A change of exactly one entry: the plain change of a client, or one that the core computes for a merged value. */

import { REMOVED } from './entry.ts'
import { unixMsFromHlc } from './hybrid-clock.ts'
import type { ChangeOf, Delete, PlainChange } from './write-request.ts'

/** All entries of a merged value expire together, so `expiresAt` is absolute, in Unix ms. `undefined` means never. */
export type ComputedChange =
  | (ChangeOf<'putUntil'> & { readonly value: Uint8Array; readonly expiresAt?: number | undefined })
  | (ChangeOf<'touchUntil'> & { readonly expiresAt: number | undefined; readonly evenIfExpired?: true })
  /** Removes the version that this node stores. Unlike a delete, it loses to any newer version. */
  | (ChangeOf<'removeVersion'> & { readonly evenIfExpired?: true })
  | Delete

/** A change of an agreed batch, which any node can apply with the same result. */
export type DecidedChange = Extract<ComputedChange, { readonly kind: 'putUntil' | 'delete' }>

export type EntryChange = PlainChange | ComputedChange

/** Whether the change writes a touch: an entry with the stored value and a different expiry. */
export function makesTouch({ kind }: EntryChange): boolean {
  return kind === 'touch' || kind === 'touchUntil' || kind === 'removeVersion'
}

/** The expiry, in Unix ms, of the entry that a change writes at the HLC time `stamp`. */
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
