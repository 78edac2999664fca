/**
 * Opens the clients of the command line. They return raw bytes, so that one undecodable value cannot abort a listing.
 */

import { statSync } from 'node:fs'
import { type Access, readSecrets } from '../../access/secret.ts'
import type { Client, ConnectOptions } from '../../client/client.ts'
import { bytes } from '../../client/codecs/codec.ts'
import { connect } from '../../client/connect.ts'
import { connectWith } from '../../client/connect-with-secrets.ts'
import { HearsayError } from '../../core/errors.ts'
import { readTextFileSync } from '../../platform/text-file.ts'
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
  const open = secret === undefined ? connect : connectWith(currentAccess(secret, args.secretFile))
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

/** Reads the secret file again for each connection, so that `watch` and `elect` outlast a rotation of the secret. */
function currentAccess(initial: string, path: string | undefined): Access {
  let secrets = readSecrets(initial, 'secret')
  // A pipe can be read only once.
  const isReloadable = path !== undefined && statSync(path, { throwIfNoEntry: false })?.isFile() === true
  return {
    secrets() {
      try {
        if (isReloadable) secrets = readSecrets(readTextFileSync(path, 'secretFile'), 'secretFile')
      } catch (error) {
        // The file may be half written. If the previous secrets are outdated, the node's refusal is reported.
        if (!(error instanceof HearsayError)) throw error
      }
      return secrets
    },
  }
}

/** A client for each verb. */
export const ownClients: Clients = { open: openClient, release: (client) => client.close() }
