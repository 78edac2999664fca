/** `set.add` and `set.delete` take options after their members, and mistake nothing else for options. */

import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { startNode } from '../../support/nodes.ts'

class Id {
  readonly #text = 'b'
  toString(): string {
    return this.#text
  }
}

async function startSet() {
  const set = (await startNode()).set('tags')
  await set.add('a')
  return set
}

it('writes all members before the options', async () => {
  const set = await startSet()
  await set.add('b', 'c', 'd', { ack: 1 })
  expect(await set.delete('a', 'b', runInNewContext('({ timeout: 60_000 })'))).toBe(true)
  expect(await set.values()).toEqual(new Set(['c', 'd']))
})

describe.each(['add', 'delete'] as const)('set.%s', (call) => {
  it('waits for acknowledgements', async () => {
    const written = (await startSet())[call]('a', { ack: 2, timeout: 20 })
    await expect(written).rejects.toMatchObject({ code: 'ERR_NOT_ACKNOWLEDGED' })
  })

  it('changes nothing with an empty list of members', async () => {
    const set = await startSet()
    await set[call](...[], { ack: 2 })
    expect(await set.values()).toEqual(new Set(['a']))
  })

  it.each<[string, unknown]>([
    ['a record', { id: 7 }],
    ['a record with the name of an option', { timeout: 5, id: 7 }],
    ['a record with only a key', { key: 'b' }],
    ['a record with only a sender', { from: 'b' }],
    ['an array', ['b']],
    ['an empty array', []],
    ['a Set', new Set(['b'])],
    ['a promise', Promise.resolve('b')],
    ['a date', new Date(0)],
    ['an instance without fields', new Id()],
    ['a number', 7],
    ['null', null],
    ['undefined', undefined],
  ])('refuses %s in any place', async (_, slip) => {
    const set = await startSet()
    for (const given of [[slip], ['a', 'b', slip], [slip, 'b'], ['a', 'b', slip, {}]])
      await expect(set[call](...(given as string[]))).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    expect(await set.values()).toEqual(new Set(['a']))
  })

  it('refuses options before a member', async () => {
    // @ts-expect-error: the options come last
    await expect((await startSet())[call]({ ack: 1 }, 'b')).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
  })
})
