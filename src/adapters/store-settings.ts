/** What an adapter can learn about the store that it was given: its settings, and whether a node answers. */

import type { Store } from '../client/store/store.ts'
import { STORE_PARTS, type StoreParts } from '../client/store/store-parts.ts'

export interface StoreSettings {
  /** The prefix of the store's keys on the nodes. */
  readonly prefix: string | undefined
  /** The `timeout` that the application has passed to `connect`, ms. */
  readonly givenTimeoutMs: number | undefined
  /** The deadline that the calls of a client have without that option, ms. An embedded store has none. */
  readonly defaultTimeoutMs: number | undefined
}

/**
 * Resolves or rejects as soon as a node answers. Unlike a read, this does not wait while the next node of a client catches up.
 */
export function askAnyNode(store: Pick<Store<unknown>, 'has'>): Promise<unknown> {
  const options = { timeout: Number.POSITIVE_INFINITY }
  return partsOf(store)?.bytes.cover([], options) ?? store.has('probe', options)
}

/** An application may pass its own wrapper of a store. All settings of such a store are `undefined`. */
export function settingsOf(store: object): StoreSettings {
  const parts = partsOf(store)
  const { timeoutMs, timeoutSource } = parts?.bytes ?? {}
  return {
    prefix: parts?.prefix,
    givenTimeoutMs: timeoutSource === 'application' ? timeoutMs : undefined,
    defaultTimeoutMs: timeoutSource === 'default' ? timeoutMs : undefined,
  }
}

function partsOf(store: object): StoreParts | undefined {
  return (store as { readonly [STORE_PARTS]?: StoreParts })[STORE_PARTS]
}
