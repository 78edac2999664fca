/** Clients that bypass the narrow link of a node, and never move to another node. */

import { Redis } from 'ioredis'
import { type Client, connect, string } from '../../../../src/client/index.ts'

export interface Ports {
  readonly port: number
  readonly redisPort: number
}

export function directClient({ port }: Ports): Client<string> {
  return connect(`ws://127.0.0.1:${port}`, { codec: string, discover: false })
}

export function redisClient({ redisPort }: Ports): Redis {
  // While the node is down, the failing commands report that.
  return new Redis(redisPort, '127.0.0.1', { maxRetriesPerRequest: 0 }).on('error', () => {})
}
