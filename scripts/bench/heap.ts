/**
 * Measures the memory of a key of 20 bytes with a value of 64 bytes. The peer is a Redis server. Each runs in its own
 * process, because a process keeps memory that it once had.
 */

import { Scope } from '../support/scope.ts'
import { redisVersion, startRedis } from './redis-server.ts'
import { childNode } from './remote-node.ts'
import { type Bench, duel, peerOf } from './rounds.ts'

/** Highest allowed ratio to the memory of Redis. */
const TIMES_REDIS_MOST = 1.3

export const heap: Bench = {
  name: 'heap',
  about: 'memory of a key of 20 bytes with a value of 64 bytes; peer: Redis',
  async run({ keys, rounds, budgetMs, dir }) {
    const version = redisVersion()
    const turns = await duel({
      // The figures hardly vary, so few rounds are enough.
      rounds: Math.min(rounds, 2),
      budgetMs: budgetMs / 2,
      warmUp: false,
      ours: () => measureNode(keys),
      bare: version === undefined ? undefined : () => measureRedis(keys, dir),
    })
    const goal = { ratioAtLeast: 1 / TIMES_REDIS_MOST }
    return [{ what: 'resident set', unit: 'bytes/key', ...turns, ...peerOf('redis', version), goal }]
  },
}

async function measureNode(keys: number): Promise<number> {
  await using scope = new Scope()
  const node = childNode(scope, 'heap')
  await node.ask('open', 'heap')
  return await node.ask('bytesOfKey', keys)
}

async function measureRedis(keys: number, dir: string): Promise<number> {
  await using scope = new Scope()
  const { client } = await startRedis(scope, scope.folder('bench', dir))
  const resident = async (): Promise<number> =>
    Number(/used_memory_rss:(\d+)/.exec(await client.call('INFO', 'memory'))?.[1])
  const before = await resident()
  await client.fill(keys)
  return ((await resident()) - before) / keys
}
