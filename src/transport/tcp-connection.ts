/** A raw TCP connection, such as that of a Redis client. */

import type { Socket } from 'node:net'
import { afterRealTime } from '../platform/real-timers.ts'

/** After one side has finished sending, the other side has this long to finish too. */
const END_GRACE_MS = 10_000
/** The shorter time that applies when the listener closes. */
const STOP_GRACE_MS = 500

export class TcpConnection {
  /** For logs. */
  readonly remote: string
  readonly #socket: Socket
  #graceTimer: NodeJS.Timeout | undefined

  constructor(socket: Socket) {
    this.#socket = socket
    this.remote = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`
    socket.on('end', () => this.#afterGrace(() => this.end()))
    socket.on('finish', () => this.#afterGrace(() => this.cut()))
    // The timer would retain the socket and its session, which the budget no longer counts.
    socket.on('close', () => clearTimeout(this.#graceTimer))
  }

  send(bytes: Uint8Array): void {
    if (this.#socket.writable) this.#socket.write(bytes)
  }

  /** Closes the connection after sending the queued bytes. */
  end(): void {
    this.#socket.end()
  }

  /** Ends the connection, and waits briefly for the client to do so too, because a reset could discard unread replies. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#socket.once('close', resolve))
    const cancelCut = afterRealTime(STOP_GRACE_MS, () => this.cut())
    this.end()
    await closed
    cancelCut()
  }

  /** Closes the connection immediately. */
  cut(): void {
    this.#socket.destroy()
  }

  #afterGrace(call: () => void): void {
    clearTimeout(this.#graceTimer)
    this.#graceTimer = setTimeout(call, END_GRACE_MS).unref()
  }
}
