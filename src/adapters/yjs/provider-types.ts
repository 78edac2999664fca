/** The options and events of the provider. */

import type { Awareness } from 'y-protocols/awareness'
import type { HearsayError } from '../../core/errors.ts'
import type { OfflineMirror } from '../../offline/offline-options.ts'

/** Options of `HearsayProvider`. */
export interface ProviderOptions {
  /** With `false`, the document receives nothing until `connect` is called. Default true. */
  readonly connect?: boolean | undefined
  /** An awareness to use instead of a new one. The provider never destroys it. */
  readonly awareness?: Awareness | undefined
  /** Keeps the document on the device. The mirror needs the prefix of the store, and a client with the codec `bytes`. */
  readonly mirror?: OfflineMirror<Uint8Array> | undefined
}

/** `connected`: the document is in sync with a node. `connecting`: the provider is trying to get there. */
export type ProviderStatus = 'connecting' | 'connected' | 'disconnected'

/** The listeners of the provider's events, by the name of the event. */
export interface ProviderEvents {
  /** `status` has changed. A lost connection gives `disconnected` and then `connecting`, as in y-websocket. */
  status(event: { status: ProviderStatus }): void
  /** `synced` has changed. */
  sync(isSynced: boolean): void
  /** The same as `sync`. */
  synced(isSynced: boolean): void
  /** `false` after an edit, and `true` as soon as all edits are saved. */
  saved(isSaved: boolean): void
  /** Somebody has deleted the document from the store. It stays deleted unless it is edited again. */
  deleted(): void
  /** Something has failed. Without a listener, the error goes to the console. */
  error(error: HearsayError): void
}

/** The listener of an event. Other names are allowed, since bindings also listen to the events of other providers. */
export type ProviderListener<Name extends string> = Name extends keyof ProviderEvents
  ? ProviderEvents[Name]
  : // biome-ignore lint/suspicious/noExplicitAny: with `unknown` or `never`, listeners of other providers would not compile.
    (...args: any[]) => unknown
