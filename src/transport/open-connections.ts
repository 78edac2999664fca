/** The links of a listener, and the connections of its HTTP clients. Clients and peers are bounded separately. */

import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { afterRealTime } from '../platform/real-timers.ts'
import { STOPPING } from './close-reasons.ts'
import type { HttpConnection } from './http-connection.ts'
import { breakStream } from './http-requests.ts'
import type { WsLink } from './ws-link.ts'

/** Time for all links to close when the node stops. */
const STOP_GRACE_MS = 500

export class OpenConnections {
  readonly #max: number
  readonly #links = new Map<WsLink, WebSocket>()
  /** The links that do not belong to clients. */
  readonly #peerLinks = new Set<WsLink>()
  /** Connections of HTTP clients that may use the node. */
  readonly #admitted = new Map<Socket, HttpConnection>()

  /** `max` applies to the clients, and again to the peers. */
  constructor(max: number) {
    this.#max = max
  }

  get hasRoomForPeer(): boolean {
    return this.#peerLinks.size < this.#max
  }

  /** Admits a client to the port and the budget, closing idle HTTP clients if necessary. Returns false if it does not fit. */
  admitClient(account: ConnectionAccount): boolean {
    if (this.#hasRoomForClient && account.admit()) return true
    this.#closeIdleClients()
    return this.#hasRoomForClient && account.admit()
  }

  addLink(link: WsLink, ws: WebSocket, isClient: boolean): void {
    this.#links.set(link, ws)
    if (!isClient) this.#peerLinks.add(link)
    ws.once('close', () => {
      this.#links.delete(link)
      this.#peerLinks.delete(link)
    })
  }

  /** Returns false if the connection does not fit. Calls `first` at its first admission. */
  admit(socket: Socket, connection: HttpConnection, first: () => void): boolean {
    if (this.#admitted.has(socket)) return true
    if (!this.admitClient(connection.account)) return false
    this.#admitted.set(socket, connection)
    socket.once('close', () => this.removeHttp(socket))
    first()
    return true
  }

  /** The connection has closed, or becomes a link. */
  removeHttp(socket: Socket): void {
    this.#admitted.delete(socket)
  }

  breakStreams(): void {
    for (const socket of this.#admitted.keys()) breakStream(socket)
  }

  async closeLinks(): Promise<void> {
    const closed = [...this.#links].map(([link, ws]) => {
      link.goAway()
      return new Promise((resolve) => ws.once('close', resolve))
    })
    const cancelCut = afterRealTime(STOP_GRACE_MS, () => {
      for (const link of this.#links.keys()) link.cut(STOPPING)
    })
    await Promise.all(closed)
    cancelCut()
  }

  /** Not `server.closeIdleConnections`, which also closes a new connection before its first request, such as a health check. */
  #closeIdleClients(): void {
    for (const [socket, connection] of this.#admitted) {
      if (connection.isIdle) socket.destroy()
      if (!socket.destroyed) continue
      this.#admitted.delete(socket)
      connection.account.close()
    }
  }

  get #hasRoomForClient(): boolean {
    return this.#links.size - this.#peerLinks.size + this.#admitted.size < this.#max
  }
}
