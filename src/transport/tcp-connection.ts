/** A raw TCP connection, such as that of a Redis client. */

import type { Socket } from 'node:net'

/** After one side has finished sending, the other side has this long to finish too. */
const END_GRACE_MS = 10_000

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

  /** Closes the connection immediately. */
  cut(): void {
    this.#socket.destroy()
  }

  #afterGrace(call: () => void): void {
    clearTimeout(this.#graceTimer)
    this.#graceTimer = setTimeout(call, END_GRACE_MS).unref()
  }
}
