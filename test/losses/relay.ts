/** A TCP proxy in front of a node, which can block one direction of its open connections. */

import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Server, type Socket } from 'node:net'

export class Relay {
  readonly #server: Server
  readonly #connections: { readonly caller: Socket; readonly node: Socket }[] = []

  private constructor(nodeUrl: string) {
    this.#server = createServer((caller) => {
      const node = createConnection(Number(new URL(nodeUrl).port), '127.0.0.1')
      // Either end may reset its connection when it closes.
      for (const socket of [caller, node]) socket.on('error', () => {})
      caller.pipe(node).pipe(caller)
      this.#connections.push({ caller, node })
    })
  }

  static async to(nodeUrl: string): Promise<Relay> {
    const relay = new Relay(nodeUrl)
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening')
    return relay
  }

  get url(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  blockFrom(end: 'caller' | 'node'): void {
    for (const connection of this.#connections) connection[end].unpipe()
  }

  breakConnections(): void {
    for (const { caller, node } of this.#connections.splice(0)) for (const socket of [caller, node]) socket.destroy()
  }

  close(): void {
    this.#server.close()
    this.breakConnections()
  }
}
