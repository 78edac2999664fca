/** A raw TCP connection, such as that of a Redis client. */

import type { Socket } from 'node:net'

/** How long a closing connection may take to send its remaining bytes. */
const END_GRACE_MS = 10_000

export class TcpConnection {
  /** For logs. */
  readonly remote: string
  readonly #socket: Socket

  constructor(socket: Socket) {
    this.#socket = socket
    this.remote = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`
  }

  send(bytes: Uint8Array): void {
    if (this.#socket.writable) this.#socket.write(bytes)
  }

  /** Closes the connection after sending the queued bytes. */
  end(): void {
    this.#socket.end()
    setTimeout(() => this.cut(), END_GRACE_MS).unref()
  }

  /** Closes the connection immediately. */
  cut(): void {
    this.#socket.destroy()
  }
}
