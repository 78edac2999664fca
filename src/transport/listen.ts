/** Binds a server to an address, and translates failures into hearsay's error codes. */

import { once } from 'node:events'
import type { AddressInfo, Server } from 'node:net'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import { HearsayError } from '../core/errors.ts'
import type { Logger } from '../core/ports.ts'
import { hostAndPort } from './link-url.ts'
import { isPortServed } from './port-probe.ts'
import type { TlsOptions } from './tls-port.ts'

export interface PortOptions {
  /** Empty: all interfaces, with IPv4 and, if the machine has it, IPv6. */
  readonly host: string
  /** 0 selects a free port. */
  readonly port: number
  /** The maximum number of clients, and separately that of peers. An HTTP listener refuses further ones with status 503. */
  readonly connectionsMax: number
  /** All ports of a node share it. */
  readonly budget: ConnectionBudget
  /** Also accepts TLS on the same port. */
  readonly tls?: TlsOptions | undefined
  readonly logger: Logger
}

export interface Listening {
  readonly host: string
  /** The actual port, even if `port` was 0. */
  readonly port: number
  /**
   * Stops listening and closes all links (1001). Resolves when every connection has ended. A second call has no effect.
   */
  close(): Promise<void>
}

/** Rejects with `ERR_ADDRESS_IN_USE` or `ERR_ADDRESS_UNAVAILABLE`, and then leaves no socket open. */
export async function listen(server: Server, options: PortOptions, endConnections: () => unknown): Promise<Listening> {
  const { host, port, logger } = options
  if (await isPortServed(host, port)) {
    const taken = Object.assign(new Error('EADDRINUSE: the port accepts connections'), { code: 'EADDRINUSE' })
    throw addressError(taken, hostAndPort(host, port))
  }
  // Without `exclusive`, the workers of `node:cluster` would share the port, and each connection reach any of their nodes.
  await once(server.listen({ port, host, exclusive: true }), 'listening').catch((error: Error) => {
    throw addressError(error, hostAndPort(host, port))
  })
  server.on('error', (error) => logger.error({ error }, 'The listener cannot accept a connection'))
  const bound = server.address() as AddressInfo
  let stopped: Promise<unknown> | undefined
  const close = async (): Promise<void> => {
    stopped ??= Promise.all([new Promise((resolve) => server.close(resolve)), endConnections()])
    await stopped
  }
  return { host: bound.address, port: bound.port, close }
}

function addressError(error: Error & { code?: string }, address: string): HearsayError {
  if (error.code === 'EADDRINUSE') {
    const text = `Another program, or another node of this process, listens on ${address} already.`
    return new HearsayError('ERR_ADDRESS_IN_USE', text, { cause: error })
  }
  const text = `Cannot listen on ${address}: ${error.code ?? error.message}.`
  return new HearsayError('ERR_ADDRESS_UNAVAILABLE', text, { cause: error })
}
