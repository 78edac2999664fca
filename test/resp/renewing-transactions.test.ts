/** A transaction may renew the expiry of a value after each of its writes. */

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

it('shows each expiry to the commands before the next one', async () => {
  const client = redis((await startRedisNode()).redisUrl)
  const commands =
    'expire k 5,sadd k a,expire k 100,expire k 200,ttl k,expire k 300,expire k 400 nx,expire k 500,expire k x,ttl k'
  const replies = await client.multi(commands.split(',').map((command) => command.split(' '))).exec()
  expect(replies?.map(([, reply]) => reply)).toEqual([0, 1, 1, 1, 200, 1, 0, 1, undefined, 500])
})
