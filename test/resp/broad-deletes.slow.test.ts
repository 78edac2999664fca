/** What survives the commands that delete many keys. */

import { expect, it } from 'vitest'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

it.each(['FLUSHDB', 'FLUSHALL'])('%s accepts no argument except ASYNC or SYNC', async (command) => {
  const kv = redis((await startRedisNode({ respAllow: ['flush'] })).redisUrl)
  await kv.set('k', 'v')
  for (const args of [['3'], ['cache:*'], [''], ['ASYNC', 'cache:*']]) {
    await expect(kv.call(command, ...args)).rejects.toThrow('ERR syntax error')
    await Promise.allSettled([
      kv
        .multi()
        .call(command, ...args)
        .exec(),
    ])
  }
  expect(await kv.get('k')).toBe('v')
  for (const mode of ['ASYNC', 'sync']) expect(await kv.call(command, mode)).toBe('OK')
  expect(await kv.get('k')).toBeNull()
})

it.each(['', 'hear', 'hearsay/'])(
  'Redis clients cannot delete a revocation with the prefix "%s"',
  async (respPrefix) => {
    const key = 'hearsay/revoked/shop'
    const node = await startRedisNode({ respAllow: ['flush'], respPrefix })
    const kv = redis(node.redisUrl)
    await node.put(key, 5)
    expect(await kv.keys('*')).toEqual([])
    expect(await kv.scan(0)).toEqual(['0', []])
    await Promise.allSettled([kv.flushall(), kv.del(key.slice(respPrefix.length))])
    expect(await node.has(key)).toBe(true)
  },
)
