/** Random increments give the replies of a real Redis wherever those are exact. */

import * as fc from 'fast-check'
import { Redis } from 'ioredis'
import { expect, it } from 'vitest'
import { atEnd } from '../support/cleanup.ts'
import { depth } from '../support/depth.ts'
import { startRedisNode } from '../support/nodes.ts'
import { HAS_REDIS, startRealRedis } from './real-redis.ts'
import { redis } from './redis-socket.ts'

const PLACES = 6
/** An amount in millionths, with up to 13 digits. */
const amount = fc
  .tuple(fc.integer({ min: -9_999, max: 9_999 }), fc.nat({ max: 9 }))
  .map(([digits, zeros]) => digits * 10 ** zeros)
const step = fc.record({ isSet: fc.nat({ max: 9 }).map((draw) => draw === 0), units: amount })

function textOf(units: number): string {
  return (units / 10 ** PLACES).toFixed(PLACES).replace(/\.?0+$/, '')
}

it.runIf(HAS_REDIS).each([
  { set: ['SET', 'k'], add: ['INCRBYFLOAT', 'k'] },
  { set: ['HSET', 'k', 'f'], add: ['HINCRBYFLOAT', 'k', 'f'] },
])('$add.0 gives the exact sum, from which Redis differs only by its own rounding', async ({ set, add }) => {
  const ours = redis((await startRedisNode()).redisUrl)
  const real = new Redis(await startRealRedis())
  atEnd(() => real.disconnect())
  const run = async (client: Redis, commands: string[][]): Promise<unknown[]> =>
    Promise.all(commands.map(([name = '', ...args]) => client.call(name, ...args)))
  const property = fc.asyncProperty(fc.array(step, { maxLength: 30, size: 'max' }), async (steps) => {
    const commands = [...steps.map(({ isSet, units }) => [...(isSet ? set : add), textOf(units)]), ['DEL', 'k']]
    const [ourReplies, realReplies] = await Promise.all([run(ours, commands), run(real, commands)])
    let sum = 0
    for (const [index, { isSet, units }] of steps.entries()) {
      sum = isSet ? units : sum + units
      if (isSet) continue
      expect(ourReplies[index]).toBe(textOf(sum))
      expect(Number(realReplies[index])).toBeCloseTo(Number(ourReplies[index]), PLACES + 1)
    }
  })
  await fc.assert(property, { numRuns: depth(100, 3_000) })
})
