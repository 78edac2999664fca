/** Agreed calls on a key that reads as a plain value, or as missing, although it still has the counts of a counter. */

import { expect, it } from 'vitest'
import type { Store } from '../../../src/client/store/store.ts'
import { run } from '../../cli/command.ts'
import { eventually, startVoter } from '../../support/nodes.ts'

const AGREE = { agree: true } as const

it.each<[string, (kv: Store & { readonly url: string }) => Promise<unknown>]>([
  ['was imported', ({ url }) => run(['import', '--url', url], { stdin: '{"key":"k","type":"counter","value":50}' })],
  [
    'has increments that sum to 0',
    (kv) => Promise.all([kv.put('k', 50), kv.counter('k').add(1), kv.counter('k').add(-1)]),
  ],
])('an agreed delete removes a counter that %s', async (_, prepare) => {
  const kv = await startVoter()
  await prepare(kv)
  expect(await kv.get('k', AGREE)).toBe(50)
  await kv.delete('k', AGREE)
  expect(await kv.get('k')).toBeUndefined()
  await kv.put('k', 'claimed', { ...AGREE, ifVersion: null })
  expect(await kv.get('k', AGREE)).toBe('claimed')
})

it('an agreed delete of a deleted counter writes a tombstone', async () => {
  const kv = await startVoter()
  await kv.counter('k').add(3)
  await kv.delete('k')
  const earlier = await kv.put('other', 1)
  expect((await kv.delete('k', AGREE)).time).toBeGreaterThan(earlier.time)
})

it('an agreed read does not return an expired counter', async () => {
  const kv = await startVoter()
  await kv.batch([
    { type: 'put', key: 'k', value: 5, ttl: 1 },
    { type: 'add', key: 'k', by: 1 },
  ])
  await eventually(async () => !(await kv.has('k')))
  expect(await kv.get('k', AGREE)).toBeUndefined()
})
