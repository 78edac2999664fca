/** What the application has configured on the store that it passes to an adapter. */

import { STORE_PARTS, type StoreParts } from '../client/store/store-parts.ts'

export interface StoreSettings {
  /** The prefix of the store's keys on the nodes. */
  readonly prefix: string | undefined
  /** The `timeout` that the application has passed to `connect`, ms. */
  readonly givenTimeoutMs: number | undefined
  /** The deadline that the calls of a client have without that option, ms. An embedded store has none. */
  readonly defaultTimeoutMs: number | undefined
}

/** An application may pass its own wrapper of a store. All settings of such a store are `undefined`. */
export function settingsOf(store: object): StoreSettings {
  const parts = (store as { readonly [STORE_PARTS]?: StoreParts })[STORE_PARTS]
  const { timeoutMs, timeoutSource } = parts?.bytes ?? {}
  return {
    prefix: parts?.prefix,
    givenTimeoutMs: timeoutSource === 'application' ? timeoutMs : undefined,
    defaultTimeoutMs: timeoutSource === 'default' ? timeoutMs : undefined,
  }
}
