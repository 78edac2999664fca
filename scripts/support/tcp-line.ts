/** A line between clients and a server on this machine. It counts the bytes of both directions, and it can break. */

import { once } from 'node:events'
import type { AddressInfo, Server, Socket } from 'node:net'
import { connect, createServer } from 'node:net'

export class TcpLine {
  /** Bytes that have passed in both directions, without the headers of TCP and IP. */
  bytes = 0
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #isDown = false
  /** The line goes down when so many further bytes have reached the clients. */
  #downloadBytesLeft = Number.POSITIVE_INFINITY

  private constructor(port: number) {
    this.#server = createServer((near) => this.#accept(near, port))
  }

  /** `url`: the WebSocket address of a server at 127.0.0.1. */
  static async to(url: string): Promise<TcpLine> {
    const line = new TcpLine(Number(new URL(url).port))
    await once(line.#server.listen(0, '127.0.0.1'), 'listening')
    return line
  }

  get url(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  get isDown(): boolean {
    return this.#isDown
  }

  /** Accepts connections again, until the clients have received `downloadBytes`. */
  up(downloadBytes: number = Number.POSITIVE_INFINITY): void {
    this.#isDown = false
    this.#downloadBytesLeft = downloadBytes
  }

  /** Breaks all connections after the bytes that have passed, and refuses new ones. */
  down(): void {
    this.#isDown = true
    for (const socket of this.#sockets) socket.destroySoon()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #accept(near: Socket, port: number): void {
    if (this.#isDown) {
      near.destroy()
      return
    }
    const far = connect(port, '127.0.0.1')
    this.#join(near, far)
    this.#join(far, near)
    near.on('data', (chunk: Buffer) => this.#pass(chunk, far))
    far.on('data', (chunk: Buffer) => {
      const allowed = chunk.subarray(0, Math.min(chunk.length, this.#downloadBytesLeft))
      this.#downloadBytesLeft -= allowed.length
      this.#pass(allowed, near)
      if (this.#downloadBytesLeft === 0) this.down()
    })
  }

  #join(socket: Socket, other: Socket): void {
    this.#sockets.add(socket.setNoDelay())
    // A reset is one way for a connection to end, and `close` follows it.
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#sockets.delete(socket)
      other.destroySoon()
    })
  }

  #pass(chunk: Buffer, to: Socket): void {
    if (this.#isDown || !to.writable) return
    this.bytes += chunk.length
    to.write(chunk)
  }
}
