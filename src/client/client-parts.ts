/**
 * The parts of a client that `hearsay/offline` uses beyond the public calls: entries as bytes, cursors at the moment when
 * they arrive, and the connection.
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
  /** Each connection has a `node` of its own. */
  readonly link: Pick<ReconnectingLink, 'node' | 'status' | 'token' | 'refusal' | 'roundTripMs' | 'observers'>
  /** Number of watches, mirrors and subscriptions. */
  readonly streams: number
}

/** Bundlers may load both modules twice, so the name of this property is global. */
export const CLIENT_PARTS: unique symbol = Symbol.for('hearsay.client-parts') as typeof CLIENT_PARTS

export function partsOf<V>(client: object): ClientParts<V> {
  const parts = (client as { readonly [CLIENT_PARTS]?: ClientParts<V> })?.[CLIENT_PARTS]
  if (parts === undefined) throw invalidArgument('the first argument is the client that connect returns')
  return parts
}
