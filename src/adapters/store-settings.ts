/** What an adapter needs from its store beyond the public calls, with fallbacks for an application's wrapper of a store. */

import type { CallOptions } from '../client/calls/call-options.ts'
import { asInternalRead } from '../client/calls/internal-read.ts'
import type { Store } from '../client/store/store.ts'
import { type FoundEntry, STORE_PARTS, type StoreParts } from '../client/store/store-parts.ts'
import type { HearsayError } from '../core/errors.ts'

export interface StoreSettings {
  /** The prefix of the store's keys on the nodes. */
  readonly prefix: string | undefined
  /** The `timeout` that the application passed to `connect`. */
  readonly givenTimeoutMs: number | undefined
  /** The client's default timeout, if the application passed none. An embedded store has no default. */
  readonly defaultTimeoutMs: number | undefined
}

/** Settles as soon as a node responds. Unlike a read, it does not wait for the node to catch up after a failover. */
export function askAnyNode(store: Pick<Store<unknown>, 'has'>): Promise<unknown> {
  const options = { timeout: Number.POSITIVE_INFINITY }
  return partsOf(store)?.bytes.cover([], options) ?? store.has('probe', asInternalRead(options))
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

/** Returns a function that reads several entries with one call. */
export function entryReaderOf(store: Pick<Store<unknown>, 'getEntry'>): StoreParts['getEntries'] {
  const getEntry = (key: string, options: CallOptions): Promise<FoundEntry> =>
    store.getEntry(key, options).catch((error: HearsayError) => {
      if (error.code !== 'ERR_INVALID_VALUE') throw error
      return 'undecodable' as const
    })
  const oneByOne: StoreParts['getEntries'] = (keys, options) => Promise.all(keys.map((key) => getEntry(key, options)))
  return shortcutsFor(store, 'getEntry')?.getEntries ?? oneByOne
}

/** Returns a function that subscribes without the usual queue, which would drop part of a big burst of messages. */
export function subscriberOf(store: Pick<Store<Uint8Array>, 'subscribe'>): StoreParts['subscribe'] {
  const throughQueue: StoreParts['subscribe'] = (prefix, sink, fail) => {
    const events = store.subscribe(prefix)
    const read = async (): Promise<void> => {
      await events.ready
      sink.begun()
      for await (const event of events) {
        if (event.type === 'gap') sink.gap()
        else sink.push({ channel: event.channel, payload: event.value })
      }
    }
    read().catch(fail)
    return () => void events.return()
  }
  return shortcutsFor(store, 'subscribe')?.subscribe ?? throughQueue
}

/**
 * The internal calls that may replace a public method. There are none if the application has wrapped that method, for
 * example in a proxy that decrypts values, because they would bypass the wrapper.
 */
export function shortcutsFor<V = unknown>(store: object, method: keyof Store): StoreParts<V> | undefined {
  const parts = partsOf<V>(store)
  // The store may come from another copy of the package, of a version that does not list its originals.
  const isOriginal = Reflect.get(store, method) === parts?.originals?.[method]?.value
  return isOriginal ? parts : undefined
}

function partsOf<V = unknown>(store: object): StoreParts<V> | undefined {
  return (store as { readonly [STORE_PARTS]?: StoreParts<V> })[STORE_PARTS]
}
