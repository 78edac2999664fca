/** Node A in this process, linked to node B in `receiver.ts`, and the sending end of a baseline between the two. */

import { join } from 'node:path'
import { bytes, type HearsayNode } from 'hearsay'
import type { WebSocket } from 'ws'
import { RemoteModule } from '../support/remote-module.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { dialBare } from './bare-store.ts'
import { benchNode } from './bench-node.ts'
import type * as Receiver from './receiver.ts'
import type { RedisClient } from './redis-client.ts'
import { startRedisPair } from './redis-server.ts'

export const FSYNC_MODES = ['never', 'always'] as const
const LINK_WAIT_MS = 10_000
/** The receiver subscribes to the keys that arrive at the Redis replica. */
const KEY_EVENTS = { 'notify-keyspace-events': 'K$' }

export interface PairOptions {
  readonly dir: string
  readonly fsync: (typeof FSYNC_MODES)[number]
  /** The baseline is a Redis primary with its replica, instead of the WebSocket. */
  readonly withRedis?: boolean
}

interface NodePair {
  readonly node: HearsayNode<Uint8Array>
  readonly receiver: RemoteModule<typeof Receiver>
  readonly socket: WebSocket
  readonly redis: RedisClient | undefined
  readonly replicaPort: number | undefined
}

export async function startPair(scope: Scope, { dir, fsync, withRedis }: PairOptions): Promise<NodePair> {
  const folder = scope.folder('bench', dir)
  const appendfsync = fsync === 'always' ? 'always' : 'no'
  const [primary, replica] = withRedis ? await startRedisPair(scope, folder, appendfsync, KEY_EVENTS) : []
  const node = scope.keep(await benchNode('a', bytes, { dataDir: join(folder, 'a'), fsync }))
  const receiver = new RemoteModule<typeof Receiver>(scope, 'receiver', new URL('./receiver.js', import.meta.url))
  const url = await receiver.ask('open', { dataDir: join(folder, 'b'), fsync, seeds: [node.url] }, replica?.port)
  await until('the node has a link', LINK_WAIT_MS, () => node.members().some(({ linked }) => linked))
  return { node, receiver, socket: await dialBare(url), redis: primary?.client, replicaPort: replica?.port }
}
