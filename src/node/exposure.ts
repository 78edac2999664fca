/** Keeps a node without any secret setting off the network, so that it is never open by accident. */

import { lookup } from 'node:dns/promises'
import { BlockList } from 'node:net'
import { OPEN_ON_PURPOSE } from '../access/secret.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import type { AccessOptions } from './node-access.ts'
import { type NodeSettings, parseListen } from './node-options.ts'

/** It names no file to write, because that could be the only copy of an existing secret. */
const SET_SECRET =
  "Give the node its cluster's secret, in HEARSAY_SECRET_FILE for `hearsay serve`, or in the option secretFile of createNode. For a new cluster, `hearsay secret` makes one"

type Options = Pick<NodeSettings, 'listen' | 'resp'> & Pick<AccessOptions, 'secret' | 'secretFile'>

/** Rejects with `ERR_INVALID_ARGUMENT`, or with `ERR_ADDRESS_UNAVAILABLE` for an unknown host name. */
export async function refuseIfExposed(options: Options): Promise<void> {
  if (options.secret !== undefined || options.secretFile !== undefined) return
  for (const option of ['listen', 'resp'] as const) {
    const address = options[option]
    if (address === undefined || (await isLoopbackOnly(parseListen(address).host))) continue
    throw invalidArgument(
      `${option} is ${address}, and no secret is set, so anybody on the network could read and change all data. ${SET_SECRET}. ${OPEN_ON_PURPOSE}`,
    )
  }
}

/** Only its addresses tell where a name leads: on Debian, for example, the name of the machine is 127.0.1.1. */
async function isLoopbackOnly(host: string): Promise<boolean> {
  if (host === '') return false
  // Deno may permit listening there, but no lookup.
  if (host === 'localhost' && 'deno' in process.versions) return true
  const loopback = new BlockList()
  loopback.addSubnet('127.0.0.0', 8)
  loopback.addAddress('::1', 'ipv6')
  const found = await lookup(host, { all: true }).catch((cause: unknown) => {
    throw new HearsayError('ERR_ADDRESS_UNAVAILABLE', `Cannot listen at ${host}, because that name does not resolve.`, {
      cause,
    })
  })
  return found.every(({ address, family }) => loopback.check(address, family === 6 ? 'ipv6' : 'ipv4'))
}
