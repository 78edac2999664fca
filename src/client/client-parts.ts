/**
 * The internal interface that a client offers to `hearsay/offline` and to the tools for operators: encoded entries,
 * cursors as they arrive, and the connection.
 */

import { invalidArgument } from '../core/errors.ts'
import type { Rng } from '../core/model/rng.ts'
import type { Clock, Timers } from '../core/ports.ts'
import type { Codec } from './codecs/codec.ts'
import type { ReconnectingLink } from './connection/reconnecting-link.ts'
import type { ByteStore } from './store/byte-store.ts'

export interface ClientParts<V> {
  readonly bytes: ByteStore
  readonly codec: Codec<V>
  readonly timers: Timers
  readonly clock: Clock
  readonly rng: Rng
  /** `node` is a new object for each connection, so it also identifies the connection. */
  readonly link: Pick<
    ReconnectingLink,
    | 'node'
    | 'status'
    | 'token'
    | 'refusal'
    | 'roundTripMs'
    | 'observers'
    | 'dialProgressMs'
    | 'heardMs'
    | 'uncertainMs'
    | 'pauses'
    | 'lastCode'
    | 'lastReason'
  >
  /** Number of watches, mirrors and subscriptions. */
  readonly streams: number
  /** Makes `close` fail the pending calls instead of completing them. */
  abandonCalls(): void
}

/** A global symbol, because a bundle may contain several copies of this module. */
export const CLIENT_PARTS: unique symbol = Symbol.for('hearsay.client-parts') as typeof CLIENT_PARTS

export function partsOf<V>(client: object): ClientParts<V> {
  const parts = (client as { readonly [CLIENT_PARTS]?: ClientParts<V> })?.[CLIENT_PARTS]
  if (parts === undefined) throw invalidArgument('the first argument is the client that connect returns')
  return parts
}

/** Closes a client whose pending calls must not complete, because a person has interrupted them or their node is gone. */
export function closeAtOnce(client: {
  close(): Promise<void>
  readonly [CLIENT_PARTS]?: ClientParts<unknown>
}): Promise<void> {
  client[CLIENT_PARTS]?.abandonCalls()
  return client.close()
}
