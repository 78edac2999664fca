/** The idempotency keys of recent writes. */

import fc from 'fast-check'
import { expect, it } from 'vitest'
import { IdempotencyKeys } from '../../../src/core/writes/idempotency-keys.ts'

it('an idempotency key maps to the latest version of its request, in whatever order requests arrive', () => {
  const request = fc.record({ client: fc.constantFrom('a', 'b'), request: fc.integer({ min: 1, max: 20 }) })
  fc.assert(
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

it.each([0, 45_000])(
  'with a limit from write %i on, few clients are kept, and the loss of the others is known',
  (from) => {
    const keys = new IdempotencyKeys(0)
    const times = Array.from({ length: 50_000 }, (_, at) => at)
    const keyAt = (time: number) => ({ client: `client${time}`, request: 1 })
    for (const time of times) {
      if (time === from) keys.limitTo(2 ** 20, time)
      keys.add(keyAt(time), { time, origin: 'n' }, time)
    }
    const dropped = times.filter((time) => keys.find(keyAt(time)) === undefined)
    expect(dropped.length).toBeGreaterThan(41_800)
    expect(dropped.length).toBeLessThan(46_000)
    expect(keys.droppedUntilMs).toBeGreaterThanOrEqual(Math.max(...dropped))
  },
)

it('the smallest limit does not shorten the memory of 4,000 clients that keep writing', () => {
  const keys = new IdempotencyKeys(0)
  keys.limitTo(2 ** 20, 0)
  for (let request = 1; request <= 30; request++)
    for (let client = 0; client < 4_000; client++)
      keys.add({ client: `${client}`, request }, { time: request, origin: 'n' }, 1_000 * request)
  expect(keys.find({ client: '0', request: 1 })).toEqual({ time: 1, origin: 'n' })
})
