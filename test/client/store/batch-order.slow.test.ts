/** A batch with increments has the same effect as its operations one by one. */

import { expect, it } from 'vitest'
import type { BatchAdd, BatchOperation, BatchTouch, Store } from '../../../src/client/index.ts'
import { startClient, startCluster, startNode } from '../../support/nodes.ts'

type Operation = BatchOperation | BatchTouch | BatchAdd

const HOUR_MS = 3_600_000
const key = 'n'
const OPERATIONS: readonly Operation[] = [
  { type: 'add', key, by: 1 },
  { type: 'add', key, by: 10, ttl: HOUR_MS },
  { type: 'put', key, value: 100 },
  { type: 'put', key, value: 200, ttl: 2 * HOUR_MS },
  { type: 'del', key },
  { type: 'touch', key, ttl: 3 * HOUR_MS },
  { type: 'touch', key, ttl: null },
]
const TRIPLES = OPERATIONS.flatMap((a) => OPERATIONS.flatMap((b) => OPERATIONS.map((c) => [a, b, c])))

async function stateOf(kv: Store): Promise<object> {
  const { value, expiresAt } = (await kv.getEntry(key)) ?? {}
  return { value, hoursLeft: expiresAt && Math.round((expiresAt - Date.now()) / HOUR_MS) }
}

it.each<[string, (kv: Store) => Promise<unknown>]>([
  ['a missing key', (kv) => kv.delete(key)],
  ['a plain number', (kv) => kv.put(key, 1_000, { ttl: 4 * HOUR_MS })],
  ['a counter', (kv) => kv.counter(key).add(1_000, { ttl: 4 * HOUR_MS })],
])('applies any three operations in order to %s', async (_, prepare) => {
  const [a, b] = await startCluster('ab')
  await Promise.all(TRIPLES.flatMap((_, at) => [prepare(b.sub(`batch/${at}/`)), prepare(b.sub(`single/${at}/`))]))
  await b.put('prepared', true, { ack: 'all' })
  await Promise.all(
    TRIPLES.flatMap((operations, at) => [
      a.sub(`batch/${at}/`).batch([...operations, { type: 'add', key: 'other', by: 1 }]),
      ...operations.map((operation) => a.sub(`single/${at}/`).batch([operation])),
    ]),
  )
  await a.put('written', true, { ack: 'all' })
  for (const [at, operations] of TRIPLES.entries()) {
    const expected = await stateOf(a.sub(`single/${at}/`))
    for (const node of [a, b])
      expect.soft(await stateOf(node.sub(`batch/${at}/`)), JSON.stringify(operations)).toEqual(expected)
  }
})

it.each([1, 10_000])('accepts the largest batch of increments to %i counters', async (counters) => {
  const kv = startClient((await startNode()).url)
  await kv.batch(Array.from({ length: 10_000 }, (_, at) => ({ type: 'add', key: `${at % counters}`, by: 1 })))
  expect(await kv.get('0')).toBe(10_000 / counters)
})
