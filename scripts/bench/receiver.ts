/**
 * The child process of `node-pair.ts`: node B, and the receiving end of a baseline, which is a WebSocket or a Redis
 * replica. It tells when writes arrive, by the machine's monotonic clock.
 */

import { once } from 'node:events'
import { connect } from 'node:net'
import { bytes, type HearsayNode, type NodeOptions } from 'hearsay'
import { machineMs } from '../support/machine-clock.ts'
import type { Answer } from '../support/remote-module.ts'
import { listenBare } from './bare-store.ts'
import { benchNode } from './bench-node.ts'
import { RedisClient } from './redis-client.ts'

/** Interval between two counts, and so the error of a measured burst, ms. */
const POLL_MS = 1

let node: HearsayNode<Uint8Array>
let replica: RedisClient | undefined
let onFrame = (): void => {}

/** Resolves with the URL of the WebSocket. */
export async function open(options: NodeOptions<Uint8Array>, replicaPort?: number): Promise<string> {
  if (replicaPort !== undefined) replica = new RedisClient(replicaPort)
  node = await benchNode('b', bytes, options)
  return (await listenBare(() => onFrame())).url
}

/** Resolves with the time at which one side holds so many keys. `lastKey`: the key that the sender puts last. */
export function arrival(side: 'ours' | 'bare', keys: number, lastKey: string): Promise<number> {
  let replicaKeys = 0
  const count = (): number => {
    // Counts only when the last key is there: a status each millisecond would take a tenth of the node's time.
    if (side === 'ours') return node.hasSync(lastKey) ? node.status().keys : 0
    void replica?.call('DBSIZE').then((size) => (replicaKeys = Number(size)))
    return replicaKeys
  }
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      if (count() < keys) return
      clearInterval(timer)
      resolve(machineMs())
    }, POLL_MS)
  })
}

/** From now on the process reports the time of each put, frame, and change of the replica. */
export async function reportEachWrite(replicaPort?: number): Promise<void> {
  const saw = (): void => void process.send?.({ value: machineMs() } satisfies Answer)
  onFrame = saw
  if (replicaPort !== undefined) {
    const socket = connect(replicaPort, '127.0.0.1').setNoDelay(true).setEncoding('latin1')
    socket.write('PSUBSCRIBE __keyspace@0__:*\r\n')
    await once(socket, 'data')
    // There is one put at a time, so each data event is one message.
    socket.on('data', (text: string) => text.includes('pmessage') && saw())
  }
  await new Promise<void>((resolve) => {
    void (async () => {
      for await (const event of node.watch()) {
        if (event.type === 'put') saw()
        else resolve()
      }
    })()
  })
}
