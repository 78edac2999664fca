/** Ranges of a sorted set by name compare bytes, as in Redis, even if a bound is not UTF-8. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { depth } from '../support/depth.ts'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

const NAMES = ['', 'a', 'aa', 'aé', 'a\ufffd', 'a\uffff', 'a🌸', 'b', 'é', '🌸']

async function withNames(): Promise<ReturnType<typeof redis>> {
  const client = redis((await startRedisNode()).redisUrl)
  await client.zadd('names', ...NAMES.flatMap((name) => [0, name]))
  return client
}

it('lists the members whose bytes lie between any two bounds', async () => {
  const client = await withNames()
  const someBytes = fc.array(fc.constantFrom(0x61, 0x62, 0x80, 0x9f, 0xa9, 0xc3, 0xef, 0xf0, 0xff), { maxLength: 3 })
  await fc.assert(
    fc.asyncProperty(someBytes, someBytes, async (low, high) => {
      const isInside = (name: Buffer): boolean =>
        name.compare(Buffer.of(...low)) >= 0 && name.compare(Buffer.of(...high)) < 0
      const listed = await client.zrangebylex('names', Buffer.of(0x5b, ...low), Buffer.of(0x28, ...high))
      expect(listed).toEqual(NAMES.filter((name) => isInside(Buffer.from(name))))
    }),
    { numRuns: depth(200, 2_000) },
  )
})

it('ZREMRANGEBYLEX spares the members below a bound that ends with the byte 255', async () => {
  const client = await withNames()
  await client.zremrangebylex('names', Buffer.from('(a\xff', 'latin1'), '+')
  expect(await client.zrangebylex('names', '-', '+')).toEqual(NAMES.slice(0, NAMES.indexOf('b')))
})
