/**
 * Opens the clients of the command line. They return raw bytes, so that one undecodable value cannot abort a listing.
 */

import type { Client, ConnectOptions } from '../../client/client.ts'
import { closeAtOnce } from '../../client/client-parts.ts'
import { bytes } from '../../client/codecs/codec.ts'
import { connect } from '../../client/connect.ts'
import { connectWith, reloadingAccess } from '../../client/connect-with-secrets.ts'
import { CLIENT_LINK } from '../../client/connection/connection.ts'
import { createWsTransport } from '../../transport/ws-transport.ts'
import { givenSecrets } from '../command/remote-flags.ts'
import type { Clients, RemoteArgs } from '../io/io.ts'

/** Throws `ERR_INVALID_ARGUMENT` for wrong addresses and wrong secrets. */
export function openClient(
  urls: readonly string[],
  args: RemoteArgs,
  onStatus?: ConnectOptions<Uint8Array>['onStatus'],
): Client<Uint8Array> {
  // Discovery is off, because the user means exactly the nodes on the command line.
  const { cluster, timeout, token, isPatient = false } = args
  const secret = givenSecrets(args)
  const access = secret === undefined ? undefined : reloadingAccess(secret, args.secretFile)
  const open = access === undefined ? connect : connectWith(access, createWsTransport(CLIENT_LINK, access))
  return open(urls, {
    codec: bytes,
    cluster,
    timeout,
    token,
    failFast: !isPatient,
    discover: false,
    onStatus,
  })
}

/** A client for each verb. */
export const ownClients: Clients = { open: openClient, release: closeAtOnce }
