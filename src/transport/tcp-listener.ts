/**
 * Listens for raw TCP clients, such as those of Redis. Bytes are delivered as the socket reads them, without framing.
 */

import { createServer } from 'node:net'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { LinkEvents } from '../core/ports.ts'
import { type Listening, listen, type PortOptions } from './listen.ts'
import { MeteredSocket } from './metered-socket.ts'
import { TcpConnection } from './tcp-connection.ts'
import { TlsPort } from './tls-port.ts'
import { UnidentifiedConnections } from './unidentified-connections.ts'

/** The idle time before TCP keep-alive probes begin. They detect vanished clients and keep NAT entries alive. */
const KEEP_ALIVE_MS = 60_000
const SERVER_OPTIONS = { noDelay: true, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }

interface TcpEvents extends LinkEvents {
  /** The client has closed its sending side. The owner ends the connection after its last reply. */
  inputEnded(): void
}

interface TcpListenOptions extends PortOptions {
  /** Sent to a client that exceeds `connectionsMax` or the connection budget. */
  readonly refusal: string
  onConnection(connection: TcpConnection, account: ConnectionAccount): TcpEvents
}

export interface TcpListening extends Listening {
  /** Refuses new connections, and keeps the open ones. */
  pause(): void
  /** Listens again after `pause`, or logs why it cannot. */
  resume(): void
}

/** Rejects with `ERR_ADDRESS_IN_USE` or `ERR_ADDRESS_UNAVAILABLE`. */
export async function listenTcp(options: TcpListenOptions): Promise<TcpListening> {
  const { logger, budget } = options
  const handshakes = new UnidentifiedConnections(logger, budget, true)
  const connections = new Set<TcpConnection>()
  const server = createServer(SERVER_OPTIONS, (socket) => {
    // A TLS handshake may complete after `pause`.
    if (!server.listening) {
      socket.destroy()
      return
    }
    const connection = new TcpConnection(socket)
    const { account } = new MeteredSocket(socket, budget)
    socket.on('error', (error) => logger.debug({ remote: connection.remote, error }, 'A connection broke'))
    handshakes.identified(socket)
    const isAdmitted = connections.size < options.connectionsMax && account.admit()
    if (!isAdmitted) {
      budget.noteRefusal()
      socket.end(options.refusal, () => socket.destroy())
      return
    }
    const events = options.onConnection(connection, account)
    connections.add(connection)
    socket.on('data', (chunk: Buffer) => events.frame(chunk))
    socket.on('drain', () => events.drained())
    socket.on('end', () => events.inputEnded())
    socket.on('close', () => {
      connections.delete(connection)
      events.closed('the connection has ended')
    })
  })
  const tls = options.tls && new TlsPort(server, options.tls, logger, true)
  if (tls !== undefined) server.on('connection', (socket) => handshakes.add(socket))
  const listening = await listen(server, options, async () => {
    await Promise.all([...connections].map((connection) => connection.close()))
    tls?.endConnections()
  })
  const { host, port } = listening
  return {
    ...listening,
    pause: () => void server.close(),
    resume: () => void server.listen({ host, port, exclusive: true }),
  }
}
