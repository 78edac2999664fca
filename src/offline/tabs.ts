/** The tabs of a browser that share a store. One of them, the keeper, saves entries and sends changes. */

import type { Entry } from '../core/model/entry.ts'

export type TabMessage =
  /**
   * A tab has saved changes of these keys, or of any keys if omitted. `entries` replace the changes that were settled.
   */
  | { readonly kind: 'saved'; readonly keys?: readonly string[]; readonly entries?: readonly Entry[] }
  /** The application has called `adopt`. */
  | { readonly kind: 'adopted' }
  /** The application has called `wipe`, typically because the user logged out. */
  | { readonly kind: 'wiped' }

export interface TabEvents {
  /** Called when this tab becomes the keeper, or stops being it. */
  kept(isKeeper: boolean): void
  heard(message: TabMessage): void
  /** Whether this tab is connected and its storage works. */
  isUsable(): boolean
}

export interface Tabs {
  post(message: TabMessage): void
  /** Takes over if the keeper is frozen, closed, disconnected or unable to save. */
  checkKeeper(): void
  close(): void
}
