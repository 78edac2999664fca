/** The connection of a client that speaks a protocol of its own. */

import type { Socket } from 'node:net'

/** A closing connection has this time to send its last bytes, ms. */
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

  /** Closes the connection after the bytes that are queued. */
  end(): void {
    this.#socket.end()
    setTimeout(() => this.cut(), END_GRACE_MS).unref()
  }

  /** Closes the connection at once. */
  cut(): void {
    this.#socket.destroy()
  }
}
