/**
 * Listens on a TCP port for clients that speak a protocol of their own. Their bytes arrive as the socket reads them.
 */

import { createServer } from 'node:net'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { LinkEvents } from '../core/ports.ts'
import { type Listening, listen, type PortOptions } from './listen.ts'
import { MeteredSocket } from './metered-socket.ts'
import { TcpConnection } from './tcp-connection.ts'
import { TlsPort } from './tls-port.ts'
import { UnidentifiedConnections } from './unidentified-connections.ts'

/** After so much silence the system asks whether the client is still there, ms. It also keeps NAT entries alive. */
const KEEP_ALIVE_MS = 60_000

interface TcpListenOptions extends PortOptions {
  /** Sent to a client for which the node has no room. */
  readonly refusal: string
  onConnection(connection: TcpConnection, account: ConnectionAccount): LinkEvents
}

/** Rejects with `ERR_ADDRESS_IN_USE` or `ERR_ADDRESS_UNAVAILABLE`. */
export async function listenTcp(options: TcpListenOptions): Promise<Listening> {
  const { logger, budget } = options
  const handshakes = new UnidentifiedConnections(logger, budget, true)
  const connections = new Set<TcpConnection>()
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }, (socket) => {
    const connection = new TcpConnection(socket)
    const { account } = new MeteredSocket(socket, budget)
    socket.on('error', (error) => logger.debug({ remote: connection.remote, error }, 'A connection broke'))
    handshakes.identified(socket)
    if (!account.admit()) {
      budget.noteRefusal()
      socket.end(options.refusal, () => socket.destroy())
      return
    }
    const events = options.onConnection(connection, account)
    connections.add(connection)
    socket.on('data', (chunk) => events.frame(chunk))
    socket.on('drain', () => events.drained())
    socket.on('close', () => {
      connections.delete(connection)
      events.closed('the connection has ended')
    })
  })
  const tls = options.tls && new TlsPort(server, options.tls, logger, true)
  if (tls !== undefined) server.on('connection', (socket) => handshakes.add(socket))
  server.maxConnections = options.connectionsMax
  return listen(server, options, () => {
    for (const connection of connections) connection.cut()
    tls?.endConnections()
  })
}
