/** The idempotency keys of recent writes. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { IdempotencyKeys } from '../../../src/core/writes/idempotency-keys.ts'

it('an idempotency key maps to the latest version of its request, in whatever order requests arrive', async () => {
  const request = fc.record({ client: fc.constantFrom('a', 'b'), request: fc.integer({ min: 1, max: 20 }) })
  await fc.assert(
    fc.property(fc.array(request, { maxLength: 60 }), request, (added, other) => {
      const keys = new IdempotencyKeys(0)
      const versions = new Map<string, number>()
      for (const [time, key] of added.entries()) {
        keys.add(key, { time, origin: 'n' }, 0)
        versions.set(`${key.client}/${key.request}`, time)
      }
      for (const key of [...added, other])
        expect(keys.find(key)?.time).toBe(versions.get(`${key.client}/${key.request}`))
    }),
  )
})

/** Each of `count` clients writes once, all within a minute. Returns the times of the forgotten writes. */
function forgottenOf(keys: IdempotencyKeys, count: number): number[] {
  const times = Array.from({ length: count }, (_, at) => at / 4)
  const keyAt = (time: number) => ({ client: `client${time}`, request: 1 })
  for (const time of times) keys.add(keyAt(time), { time, origin: 'n' }, time)
  return times.filter((time) => keys.find(keyAt(time)) === undefined)
}

it('keeps 131,072 writes, even if each has another client', () => {
  expect(forgottenOf(new IdempotencyKeys(0), 131_072)).toEqual([])
})

it('knows until when it may have dropped the writes beyond those', () => {
  const keys = new IdempotencyKeys(0)
  const forgotten = forgottenOf(keys, 131_073)
  expect(forgotten).toHaveLength(65_536)
  expect(keys.droppedUntilMs).toBeGreaterThanOrEqual(forgotten.at(-1) ?? 0)
})
