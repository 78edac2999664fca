/**
 * Tracks connections that have not sent a hello yet. Anybody can open one, so both their number and the bytes that each
 * may send are bounded. At the limit, a new connection evicts the oldest, so idle connections cannot lock out
 * legitimate clients.
 *
 * The first frame on a link must be the hello, or its owner closes the link. A link that is still open after its first
 * frame has therefore identified itself.
 */

import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { TLS_BYTES } from '../budget/budget-size.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Logger } from '../core/ports.ts'

export const UNIDENTIFIED_CONNECTIONS_MAX = 1_024
/**
 * The limit on the bytes between the upgrade and the end of the hello. They are counted at the socket, because a
 * WebSocket buffers all parts of an unfinished frame.
 */
export const HELLO_BYTES_MAX: number = 64 * 1024

/** The memory of a socket with an incomplete HTTP header of the maximum size. */
const HANDSHAKE_BYTES = 20 * 1024
/** This many are allowed even if another port has used up the budget for handshakes. */
const UNIDENTIFIED_CONNECTIONS_MIN = 32

export class UnidentifiedConnections {
  readonly #logger: Logger
  readonly #budget: ConnectionBudget
  readonly #bytesEach: number
  /** By address, from the oldest to the newest. A connection with TLS has two sockets, but one address. */
  readonly #sockets = new Map<string, Socket>()

  constructor(logger: Logger, budget: ConnectionBudget, takesTls: boolean) {
    this.#logger = logger
    this.#budget = budget
    this.#bytesEach = HANDSHAKE_BYTES + (takesTls ? TLS_BYTES : 0)
  }

  add(socket: Socket): void {
    const address = addressOf(socket)
    this.#remove(address)
    this.#sockets.set(address, socket)
    this.#budget.clients.chargeHandshake(this.#bytesEach)
    socket.once('close', () => {
      if (this.#sockets.get(address) === socket) this.#remove(address)
    })
    for (const [remote, oldest] of this.#sockets) {
      if (!this.#areTooMany) return
      this.#logger.debug({ remote }, 'Too many connections without a hello: closed the oldest')
      this.#remove(remote)
      oldest.destroy()
    }
  }

  get #areTooMany(): boolean {
    const { size } = this.#sockets
    return (
      size > (this.#budget.clients.hasTooManyHandshakes ? UNIDENTIFIED_CONNECTIONS_MIN : UNIDENTIFIED_CONNECTIONS_MAX)
    )
  }

  #remove(address: string): void {
    if (this.#sockets.delete(address)) this.#budget.clients.chargeHandshake(-this.#bytesEach)
  }

  /** The client has shown that it may use the node. */
  identified(socket: Socket): void {
    this.#remove(addressOf(socket))
  }

  /** Limits an upgraded connection until its hello. The link must handle each frame before this object does. */
  awaitHello(socket: Socket, ws: WebSocket, link: { readonly isOpen: boolean; cut(reason: string): void }): void {
    const address = addressOf(socket)
    const bytesReadMax = socket.bytesRead + HELLO_BYTES_MAX
    let isIdentified = false
    const checkBytes = (): void => {
      if (!isIdentified && socket.bytesRead > bytesReadMax)
        link.cut(`protocol error: more than ${HELLO_BYTES_MAX} bytes came before the hello`)
    }
    socket.on('data', checkBytes)
    ws.once('message', () => {
      if (!link.isOpen) return
      isIdentified = true
      this.#remove(address)
      socket.off('data', checkBytes)
    })
    // After an error the WebSocket stops buffering input, and must stay open to send its close reason.
    ws.once('error', () => socket.off('data', checkBytes))
  }
}

function addressOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}
