/** A link of limited bandwidth between two nodes on this machine. All their connections share it, in each direction. */

import { once } from 'node:events'
import type { AddressInfo, Socket } from 'node:net'
import { connect, createServer } from 'node:net'
import { pipeline, Transform } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Scope } from './scope.ts'

/** A direction makes up for a timer that was late by at most this time. */
const BURST_MS = 50

export type Side = 0 | 1

export class NarrowLink {
  bytesPerSecond: number = Number.POSITIVE_INFINITY
  /** The latency of each direction. Set it before the first connection. */
  delayMs = 0
  readonly #sockets = new Set<Socket>()
  /** Outages can overlap. */
  #outages = 0
  /** For the direction towards each side, the time at which all accepted bytes will have passed. */
  readonly #busyUntilMs: [number, number] = [0, 0]

  /** Opens a proxy for the node that listens on this port, and returns the address that the node must advertise. */
  async open(scope: Scope, side: Side, port: number, proxy = { host: '127.0.0.1', port: 0 }): Promise<string> {
    const server = createServer({ noDelay: true }, (caller) => {
      const node = connect({ host: '127.0.0.1', port, noDelay: true })
      this.#forward(caller, node, side)
      this.#forward(node, caller, side === 0 ? 1 : 0)
    })
    await once(server.listen(proxy), 'listening')
    scope.defer(() => server.close())
    return `${proxy.host}:${(server.address() as AddressInfo).port}`
  }

  /** Silently drops all bytes until `meanwhile` ends. Then it breaks the connections, as a router with a new address does. */
  async whileDown<T>(meanwhile: () => Promise<T>): Promise<T> {
    this.#outages++
    try {
      return await meanwhile()
    } finally {
      this.#outages--
      for (const socket of this.#sockets) socket.destroy()
    }
  }

  #forward(from: Socket, to: Socket, towards: Side): void {
    this.#sockets.add(from)
    // A node that is down refuses or resets its connections, and its peer must notice that.
    const closeBoth = (): void => {
      this.#sockets.delete(from)
      from.destroy()
      to.destroy()
    }
    pipeline(from, (chunks) => this.#paced(chunks, towards), this.#delayed(), to, closeBoth)
  }

  #delayed(): Transform {
    const later = (step: () => void): unknown => (this.delayMs === 0 ? step() : setTimeout(step, this.delayMs))
    return new Transform({
      transform(chunk, _, done) {
        later(() => this.push(chunk))
        done()
      },
      flush: later,
    })
  }

  async *#paced(chunks: AsyncIterable<Buffer>, towards: Side): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      const nowMs = performance.now()
      const beginMs = Math.max(this.#busyUntilMs[towards], nowMs - BURST_MS)
      const endMs = beginMs + (1_000 * chunk.length) / this.bytesPerSecond
      this.#busyUntilMs[towards] = endMs
      if (endMs > nowMs) await sleep(endMs - nowMs)
      if (this.#outages === 0) yield chunk
    }
  }
}
