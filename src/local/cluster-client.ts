/** Clients for the nodes of a local cluster. They use the secret of their nodes, unless they have credentials of their own. */

import { type Access, readSecrets } from '../access/secret.ts'
import { type Client, type ConnectOptions, connectOver } from '../client/client.ts'
import { reloadingAccess } from '../client/connect-with-secrets.ts'
import { CLIENT_LINK } from '../client/connection/connection.ts'
import { invalidArgument } from '../core/errors.ts'
import type { Link, LinkEvents, Transport } from '../core/ports.ts'
import { systemClock, systemRng, systemTimers } from '../platform/clock.ts'
import { readTextFileSync } from '../platform/text-file.ts'
import { createWsTransport } from '../transport/ws-transport.ts'
import type { Place, ServeOptions } from './place.ts'

/** A client that stays with one node. */
export function connectToNode<V>(place: Place, options: ConnectOptions<V>): Client<V> {
  return connectToNodes([place], { ...options, discover: false }, () => false)
}

/** `isCutOff` decides at each dial whether a partition separates the client from that port. */
export function connectToNodes<V>(
  places: readonly Place[],
  options: ConnectOptions<V>,
  isCutOff: (port: number) => boolean,
): Client<V> {
  if (typeof options !== 'object' || options === null)
    throw invalidArgument("options must be an object; several nodes form an array, as in connect(['n1', 'n2'])")
  const { secret, ...others } = options
  const hasCredentials = 'secret' in options || 'token' in options
  const network = createWsTransport(CLIENT_LINK, accessOf(hasCredentials ? { secret } : (places[0]?.options ?? {})))
  const transport: Transport = {
    dial: (url, events, hasToken) =>
      isCutOff(Number(new URL(url).port)) ? failingLink(url, events) : network.dial(url, events, hasToken),
  }
  const urls = places.map(({ url }) => url)
  // These timers also run under the fake ones of a test, as the nodes do.
  return connectOver({ transport, timers: systemTimers, clock: systemClock, rng: systemRng })(urls, others)
}

function accessOf({ secret, secretFile }: ServeOptions): Access | undefined {
  if (secretFile !== undefined) return reloadingAccess(readTextFileSync(secretFile, 'secretFile'), secretFile)
  if (secret === undefined) return undefined
  if (typeof secret !== 'string') throw invalidArgument('secret must be a string')
  const secrets = readSecrets(secret, 'secret')
  return { secrets: () => secrets }
}

function failingLink(remote: string, events: LinkEvents): Link {
  systemTimers.afterTurn(() => events.closed('the node is beyond a partition'))
  return { remote, queuedBytes: 0, receivedBytes: 0, send: () => {}, ping: () => {}, close: () => {} }
}
