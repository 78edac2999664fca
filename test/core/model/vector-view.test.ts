/** A view of a version vector behaves like a copy. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { VersionVector } from '../../../src/core/model/version-vector.ts'

const ORIGINS = ['a', 'b', 'c'].map((name) => `${name}/1/2/0123456789`)
const someStep = fc.tuple(fc.constantFrom('raise', 'clamp', 'view'), fc.constantFrom(...ORIGINS), fc.nat(20))

it('a view keeps its times while the vector changes and further views are made', async () => {
  await fc.assert(
    fc.property(fc.array(someStep, { minLength: 20 }), (steps) => {
      const vector = new VersionVector()
      const views = []
      for (const [kind, origin, time] of steps) {
        if (kind === 'view') views.push({ view: vector.view(), times: ORIGINS.map((one) => vector.get(one)) })
        else vector[kind](origin, time)
      }
      for (const { view, times } of views) expect(ORIGINS.map((one) => view.get(one))).toEqual(times)
    }),
  )
})
