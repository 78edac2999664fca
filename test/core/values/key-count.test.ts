/** Every node counts the keys that its readers see, also while the entries of deleted values await a member. */

import { expect, it, vi } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { runHeartbeats, unlinkAll } from '../replica-bench.ts'

const ONE = new TextEncoder().encode('1')
const add = (key: string, element = ''): Change => ({ kind: 'add', key, element, by: 1 })
const remove = (key: string): Change => ({ kind: 'delete', key })
const put = (key: string): Change => ({ kind: 'put', key, value: ONE })
const counts = (size: number): Change[] => Array.from({ length: size }, (_, at) => add('k', `f${at}`))

it.each<[string, Change[][], number]>([
  ['a deleted counter', [[add('k')], [remove('k')]], 0],
  ['a counter that is used again', [[add('k')], [remove('k')], [add('k')]], 1],
  ['a counter with a base', [[put('k')], [add('k')]], 1],
  ['a counter that a put has replaced', [[add('k')], [put('k')]], 1],
  ['a map whose last counted field is removed', [counts(1), [{ kind: 'removeElement', key: 'k', element: 'f0' }]], 0],
  ['a map with an index', [counts(100)], 1],
  ['a deleted map with an index', [counts(100), [remove('k')]], 0],
  ['a map that a marker hides', [counts(300), [remove('k')]], 0],
  ['a map that is refilled after a marker', [counts(300), [remove('k')], counts(1)], 1],
])('counts %s', (_, writes, expected) => {
  const [a, b, absent] = cluster(['a', 'b', 'c'] as const)
  unlinkAll(absent, a)
  unlinkAll(absent, b)
  for (const changes of writes) {
    a.change(...changes)
    runHeartbeats(1, a, b)
    // Each later write must correct a count that was read before.
    for (const node of [a, b]) expect(node.replica.values.keyCount.total).toBeLessThan(2)
  }
  for (const node of [a, b]) expect(node.replica.values.keyCount.total).toBe(expected)
})

it('reads only the values that have changed since the last count', () => {
  const [a] = cluster(['a'] as const)
  a.change(...Array.from({ length: 200 }, (_, at) => add(`k${at}`)))
  expect(a.replica.values.keyCount.total).toBe(200)
  a.change(remove('k0'))
  const borrowAt = vi.spyOn(a.replica.store.records, 'borrowAt')
  expect(a.replica.values.keyCount.total).toBe(199)
  expect(borrowAt.mock.calls.length).toBeLessThan(3)
})
