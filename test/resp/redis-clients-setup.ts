/** What the quick and the slow tests of `redis-clients` share. */

import type { NodeOptions } from '../../src/node/create-node.ts'
import { startRedisNode } from '../support/nodes.ts'

/** For a test that the load of others would disturb, or whose load would disturb others. */
export const ALONE = { concurrent: false }

export async function pair(options: NodeOptions = {}): Promise<readonly [first: string, second: string]> {
  const one = await startRedisNode(options)
  const two = await startRedisNode({ ...options, name: 'n2', seeds: [one.url] })
  return [one.redisUrl, two.redisUrl]
}
