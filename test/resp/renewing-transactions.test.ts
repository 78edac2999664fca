/** Renewing the expiry of a value with many fields writes only a marker, so a transaction may do it often. */

import { expect, it } from 'vitest'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

it('runs a transaction that renews a hash after each increment', async () => {
  const client = redis((await startRedisNode()).redisUrl)
  await client.hset('stats', Object.fromEntries(Array.from({ length: 250 }, (_, at) => [`f${at}`, 0])))
  const transaction = client.multi()
  for (let at = 0; at < 500; at++) transaction.hincrby('stats', `f${at % 250}`, 1).expire('stats', 100)
  await transaction.exec()
  expect(await client.hget('stats', 'f0')).toBe('2')
})
