/** Agreed batches and updates of several keys on real nodes: in the process of a node, and over a connection. */

import { describe, expect, it } from 'vitest'
import type { Store } from '../../src/client/store/store.ts'
import { startClient, startVoter } from '../support/nodes.ts'
import { agree, codeOf } from './agreed-calls-setup.ts'

const move = ([from = 0, to = 0]: readonly (number | undefined)[]): number[] | undefined =>
  from > 0 ? [from - 1, to + 1] : undefined
const putsOf = (keys: readonly string[], value = 1) => keys.map((key) => ({ type: 'put', key, value }) as const)

describe.each(['a node', 'a client'])('%s', (kind) => {
  const open = async (): Promise<{ readonly whole: Store; readonly kv: Store<number> }> => {
    const node = await startVoter()
    const whole: Store = kind === 'a node' ? node : startClient(node.url)
    return { whole, kv: whole.sub<number>('shop/') }
  }

  it('checks and writes several keys, and names the key of a failed condition', async () => {
    const { kv } = await open()
    const plan = await kv.put('plan', 1, agree)
    const register = (key: string) =>
      kv.batch(
        [
          { type: 'check', key: 'plan', ifVersion: plan },
          { type: 'del', key: 'old' },
          { type: 'put', key, value: 1, ifVersion: null },
        ],
        agree,
      )
    const written = await register('devices/7')
    expect((await kv.getEntry('devices/7', agree))?.version).toEqual({ time: written.time, origin: written.origin })
    await expect(register('devices/7')).rejects.toMatchObject({
      code: 'ERR_VERSION_CHANGED',
      message: expect.stringContaining('shop/devices/7'),
    })
    await kv.put('plan', 2, agree)
    await expect(register('devices/8')).rejects.toThrow('shop/plan')
    expect(await kv.has('devices/8')).toBe(false)
  })

  it.each([[['a']], [['a', 'b']]])('validates the reads of %j by a batch of checks', async (keys) => {
    const { kv } = await open()
    const checks = keys.map((key) => ({ type: 'check', key, ifVersion: null }) as const)
    await kv.batch(checks, agree)
    await kv.put('a', 1, agree)
    expect(await codeOf(kv.batch(checks, agree))).toBe('ERR_VERSION_CHANGED')
  })

  it('refuses batches beyond its limits, and changes nothing', async () => {
    const { whole, kv } = await open()
    const keys = Array.from({ length: 101 }, (_, at) => `k${at}`)
    const large = ['a', 'b'].map((key) => ({ type: 'put', key, value: 'v'.repeat(600_000) }) as const)
    expect(await codeOf(kv.batch(putsOf(keys), agree))).toBe('ERR_BATCH_TOO_LARGE')
    expect(await codeOf(whole.batch(large, agree))).toBe('ERR_BATCH_TOO_LARGE')
    expect(await codeOf(kv.batch([{ type: 'check', key: 'a' } as never], agree))).toBe('ERR_INVALID_ARGUMENT')
    expect(await whole.count()).toBe(0)
    await kv.batch(putsOf(keys.slice(1)), agree)
    expect(await whole.count()).toBe(100)
  })

  it('shows no hidden entry to scans, counts or watches', async () => {
    const { whole, kv } = await open()
    const watch = whole.watch('')
    await watch.next()
    const done = Promise.all(Array.from({ length: 20 }, () => kv.batch(putsOf(['a', 'b']), agree)))
    const seen = new Set<string>()
    for (let round = 0; round < 20; round++) {
      for await (const { key } of whole.scan()) seen.add(key)
      expect(await whole.count()).toBeLessThanOrEqual(2)
    }
    await done
    await whole.put('end', 1)
    for await (const event of watch) {
      if ('key' in event) seen.add(event.key)
      if (seen.has('end')) break
    }
    expect([...seen].sort()).toEqual(['end', 'shop/a', 'shop/b'])
  })

  it('runs concurrent updates of several keys one after another', async () => {
    const { kv } = await open()
    await kv.put('pool', 10, agree)
    let calls = 0
    const counted: typeof move = (values) => {
      calls++
      return move(values)
    }
    const results = await Promise.all(Array.from({ length: 12 }, (_, at) => kv.update(['pool', `to/${at}`], counted)))
    expect(results.map((result) => result?.[0])).toEqual([9, 8, 7, 6, 5, 4, 3, 2, 1, 0, undefined, undefined])
    expect(calls).toBe(12)
  })

  it.each([
    ['changes them', move, [4, 1]],
    [
      'throws',
      ([from]: (number | undefined)[]) => (from === 5 ? undefined : Promise.reject(new Error('no'))),
      undefined,
    ],
    ['declines', ([from]: (number | undefined)[]) => (from === 5 ? [0, 5] : undefined), [0, 5]],
  ])('repeats an update whose function %s for outdated values', async (_, change, expected) => {
    const { kv } = await open()
    await kv.put('a', 1, agree)
    const result = kv.update(['a', 'b'], async (values) => {
      if (values[0] === 1) await kv.put('a', 5, agree)
      return change(values)
    })
    expect(await result).toEqual(expected)
  })

  it('leaves alone the keys for which an update has no value, and keeps expiries', async () => {
    const { kv } = await open()
    await kv.batch([{ type: 'put', key: 'a', value: 1, ttl: 60_000 }, ...putsOf(['b'])], agree)
    const [a, b] = [await kv.getEntry('a'), await kv.getEntry('b')]
    await kv.update(['a', 'b'], () => [2, undefined])
    expect(await kv.getEntry('a')).toMatchObject({ value: 2, expiresAt: a?.expiresAt })
    expect((await kv.getEntry('b'))?.version).toEqual(b?.version)
  })

  it('rejects a mistaken update, and goes on with the next', async () => {
    const { kv } = await open()
    const calls = [kv.update([], move), kv.update(['a', 'a'], move), kv.update(['a', 'b'], () => [1])]
    expect(await Promise.all(calls.map(codeOf))).toEqual(calls.map(() => 'ERR_INVALID_ARGUMENT'))
    await expect(kv.update(['a', 'b'], () => Promise.reject(new Error('mine')))).rejects.toThrow('mine')
    expect(await kv.update(['a', 'b'], () => [1, 2])).toEqual([1, 2])
  })

  it('ends an update at its signal or timeout, also while it waits for an earlier one', async () => {
    const { kv } = await open()
    const controller = new AbortController()
    const stuck = codeOf(kv.update(['a', 'b'], () => new Promise(() => {}), { signal: controller.signal }))
    await expect(kv.update(['b', 'c'], move, { timeout: 50 })).rejects.toThrow('waited for earlier updates')
    controller.abort()
    expect(await stuck).toBe('ERR_ABORTED')
    expect(await kv.update(['b', 'c'], () => [1, 2])).toEqual([1, 2])
  })
})
