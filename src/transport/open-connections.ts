/** The links of a listener, and the connections of its HTTP clients. Their number is bounded. */

import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { afterRealTime } from '../platform/real-timers.ts'
import { STOPPING } from './close-reasons.ts'
import { breakStream } from './http-requests.ts'
import type { WsLink } from './ws-link.ts'

/** Time for all links to close when the node stops. */
const STOP_GRACE_MS = 500

export class OpenConnections {
  readonly #max: number
  readonly #closeIdle: () => void
  readonly #links = new Map<WsLink, WebSocket>()
  /** Connections of HTTP clients that may use the node. */
  readonly #admitted = new Map<Socket, ConnectionAccount>()

  /** `closeIdle` closes the connections that wait for their next request. */
  constructor(max: number, closeIdle: () => void) {
    this.#max = max
    this.#closeIdle = closeIdle
  }

  /** Whether the listener is still at its limit after closing idle connections. */
  isFull(): boolean {
    if (!this.#isOver()) return false
    this.#makeRoom()
    return this.#isOver()
  }

  /** Admits a client to the budget, closing idle connections if necessary. Returns false if it still does not fit. */
  admitToBudget(account: ConnectionAccount): boolean {
    if (account.admit()) return true
    this.#makeRoom()
    return account.admit()
  }

  addLink(link: WsLink, ws: WebSocket): void {
    this.#links.set(link, ws)
    ws.once('close', () => this.#links.delete(link))
  }

  /** Returns false if the connection does not fit. Calls `first` at its first admission. */
  admit(socket: Socket, account: ConnectionAccount, first: () => void): boolean {
    if (this.#admitted.has(socket)) return true
    if (this.isFull() || !this.admitToBudget(account)) return false
    this.#admitted.set(socket, account)
    socket.once('close', () => this.#admitted.delete(socket))
    first()
    return true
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

  #makeRoom(): void {
    if (this.#admitted.size === 0) return
    this.#closeIdle()
    for (const [socket, account] of this.#admitted) {
      if (!socket.destroyed) continue
      this.#admitted.delete(socket)
      account.close()
    }
  }

  #isOver(): boolean {
    return this.#links.size + this.#admitted.size >= this.#max
  }
}
