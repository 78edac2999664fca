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
