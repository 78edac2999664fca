/** Patterns match characters, so one that is not UTF-8 is refused. */

import { expect, it } from 'vitest'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

it.each([
  ['KEYS'],
  ['SCAN', '0', 'MATCH'],
  ['HSCAN', 'k', '0', 'MATCH'],
  ['SSCAN', 'k', '0', 'MATCH'],
  ['ZSCAN', 'k', '0', 'MATCH'],
  ['PSUBSCRIBE'],
  ['PUBSUB', 'CHANNELS'],
])('%s refuses a pattern that ends within a character', async (name, ...args) => {
  const client = redis((await startRedisNode()).redisUrl)
  await expect(client.call(name, ...args, Buffer.from('a\xc3*', 'latin1'))).rejects.toThrow('well-formed UTF-8')
})

it('accepts the replacement character in a pattern', async () => {
  const client = redis((await startRedisNode()).redisUrl)
  await client.mset('a\ufffd', 1, 'aé', 1)
  expect(await client.keys('a\ufffd*')).toEqual(['a\ufffd'])
})
