/** A link of limited bandwidth between two nodes on this machine. All their connections share it, in each direction. */

import { once } from 'node:events'
import type { AddressInfo, Socket } from 'node:net'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Scope } from '../../support/scope.ts'

/** A direction makes up for a timer that was late by at most this time. */
const BURST_MS = 50

export type Side = 0 | 1

export class NarrowLink {
  bytesPerSecond: number = Number.POSITIVE_INFINITY
  /** For the direction towards each side, the time at which all accepted bytes will have passed. */
  readonly #busyUntilMs: [number, number] = [0, 0]

  /** Opens a proxy for the node that listens on this port, and returns the address that the node must advertise. */
  async open(scope: Scope, side: Side, port: number): Promise<string> {
    const server = createServer({ noDelay: true }, (caller) => {
      const node = connect({ host: '127.0.0.1', port, noDelay: true })
      this.#forward(caller, node, side)
      this.#forward(node, caller, side === 0 ? 1 : 0)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    scope.defer(() => server.close())
    return `127.0.0.1:${(server.address() as AddressInfo).port}`
  }

  #forward(from: Socket, to: Socket, towards: Side): void {
    // A node that is down refuses or resets its connections, and its peer must notice that.
    const closeBoth = (): void => {
      from.destroy()
      to.destroy()
    }
    pipeline(from, (chunks) => this.#paced(chunks, towards), to, closeBoth)
  }

  async *#paced(chunks: AsyncIterable<Buffer>, towards: Side): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      const nowMs = performance.now()
      const beginMs = Math.max(this.#busyUntilMs[towards], nowMs - BURST_MS)
      const endMs = beginMs + (1_000 * chunk.length) / this.bytesPerSecond
      this.#busyUntilMs[towards] = endMs
      if (endMs > nowMs) await sleep(endMs - nowMs)
      yield chunk
    }
  }
}
