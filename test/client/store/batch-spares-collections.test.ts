/** An operation with a property `field` or `member` spares a collection, and is otherwise an ordinary write. */

import { describe, expect, it } from 'vitest'
import type { Store } from '../../../src/client/store/store.ts'
import { eventually, startClient, startNode, startVoter } from '../../support/nodes.ts'
import { AT_ONE_FIELD, COLLECTIONS, rowOf } from '../../support/row-batches.ts'
import { errorOf, virtual } from '../../support/virtual-client.ts'
import { hideWarnings } from '../../support/warnings.ts'

hideWarnings()

describe.each<[string, () => Promise<Store>]>([
  ['an embedded node', startNode],
  ['a client', async () => startClient((await startNode()).url)],
])('a batch of %s', (_, open) => {
  it.each(Object.entries(COLLECTIONS))('is refused if it would change a whole %s', async (type, fill) => {
    const kv = await open()
    await fill(kv)
    const before = await kv.getEntry('k')
    for (const operation of AT_ONE_FIELD) {
      await expect(kv.batch([rowOf('other'), operation])).rejects.toMatchObject({
        code: 'ERR_INVALID_ARGUMENT',
        message: `a batch would change all of the ${type} k: use ${type}(key)`,
      })
    }
    expect((await kv.getEntry('k'))?.version).toEqual(before?.version)
    expect(await kv.has('other')).toBe(false)
  })

  it.each<[string, (kv: Store) => Promise<unknown>]>([
    ['a counter', (kv) => kv.counter('k').add(1)],
    ['a deleted map', (kv) => Promise.all([COLLECTIONS.map(kv), kv.delete('k')])],
  ])('replaces %s', async (_, prepare) => {
    const kv = await open()
    await Promise.all([prepare(kv), kv.batch([rowOf('k')])])
    expect(await kv.get('k')).toBe('row')
  })

  it('replaces an expired map', async () => {
    const kv = await open()
    await Promise.all([COLLECTIONS.map(kv), kv.touch('k', { ttl: 1 })])
    await eventually(async () => !(await kv.has('k')))
    await kv.batch([rowOf('k')])
    expect(await kv.get('k')).toBe('row')
  })

  it('is not overtaken by a read, and neither are later writes', async () => {
    const kv = await open()
    const [, , values] = await Promise.all([kv.batch([rowOf('k')]), kv.put('mode', 'new'), kv.getMany(['k', 'mode'])])
    expect(values).toEqual(['row', 'new'])
  })
})

it('an agreed batch writes a row, and spares a collection', async () => {
  const kv = startClient((await startVoter()).url)
  await COLLECTIONS.map(kv)
  await kv.batch([rowOf('row')], { agree: true })
  await expect(kv.batch([rowOf('k')], { agree: true })).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
  expect(await kv.getMany(['row', 'k'])).toEqual(['row', { a: 1, b: 1 }])
})

it('the timeouts of such batches do not add up while no node answers', async () => {
  const { client, time } = virtual()
  const kv = client()
  const calls = [kv.batch([rowOf('a')], { timeout: 500 }), kv.batch([rowOf('b')], { timeout: 500 })]
  let failedCount = 0
  for (const call of [...calls, kv.put('k', 'v', { timeout: 500 })]) void errorOf(call).then(() => failedCount++)
  await time.advance(600)
  expect(failedCount).toBe(3)
})
