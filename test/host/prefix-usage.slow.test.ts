/** The report of the memory by prefix: its groups, its sums, and the slices in which it reads. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import type { Change } from '../../src/core/model/write-request.ts'
import type { PrefixMemoryReport } from '../../src/core/protocol/report.ts'
import { USAGE_REPORTS_MAX } from '../../src/host/prefix-usage.ts'
import { StandaloneHost } from '../support/standalone-host.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const VALUE = new Uint8Array(100)

function setUp() {
  const time = new VirtualTime()
  const host = new StandaloneHost(time)
  const report = async (prefix = '', limit = 500): Promise<PrefixMemoryReport> => {
    let found: PrefixMemoryReport | undefined
    host.memoryByPrefix({ prefix, limit }, (_, result) => {
      found = result
    })
    await time.settle()
    return found as PrefixMemoryReport
  }
  const putFields = (key: string, count: number): void => {
    const fieldAt = (at: number): Change => ({ kind: 'putElement', key, element: `f${at}`, value: VALUE })
    host.write(
      Array.from({ length: count }, (_, at) => fieldAt(at)),
      () => {},
    )
  }
  return { time, host, report, putFields }
}

const numbered = (count: number, keyOf: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => keyOf(at))

describe('the memory by prefix', () => {
  it('counts no key for the entries that deleted values leave behind', async () => {
    const { host, report, putFields } = setUp()
    host.write([{ kind: 'add', key: 'counter', element: '', by: 1 }], () => {})
    putFields('large', 300)
    for (const key of ['counter', 'large']) host.write([{ kind: 'delete', key }], () => {})
    expect(await report()).toHaveProperty('keys', 0)
  })

  it('counts each key once, in the group up to its next separator', async () => {
    const keys = fc.uniqueArray(fc.string({ unit: fc.constantFrom(...'ab/:\0'), minLength: 1, maxLength: 4 }))
    const law = fc.property(keys, fc.constantFrom('', 'a', 'a/', '\0'), async (all, prefix) => {
      const { host, report, putFields } = setUp()
      const expected = new Map<string, number>()
      for (const [at, key] of all.entries()) {
        if (at % 2 === 0) host.put(key)
        else putFields(key, 2)
        const group = prefix + (/^[^/:]*[/:]?/.exec(key.slice(prefix.length))?.[0] ?? '')
        if (key.startsWith(prefix)) expected.set(group, (expected.get(group) ?? 0) + 1)
      }
      const { largest, prefixCount } = await report(prefix)
      expect(new Map(largest.map((group) => [group.prefix, group.keys]))).toEqual(expected)
      expect(prefixCount).toBe(expected.size)
    })
    await fc.assert(law, { numRuns: 50 })
  })

  it('adds up to about the memory that the limit counts, with the elements of a value under its key', async () => {
    const { host, report, putFields } = setUp()
    host.put(
      numbered(3_000, (at) => `pages/${at}`),
      VALUE,
    )
    putFields('users:all', 5_000)
    host.put('users:one', VALUE)
    const { largest, bytes } = await report()
    expect(largest.map(({ prefix, keys }) => [prefix, keys])).toEqual([
      ['users:', 2],
      ['pages/', 3_000],
    ])
    expect(bytes / host.memory.usedBytes).toBeCloseTo(1, 1)
  })

  it('counts deleted keys as backlog', async () => {
    const { host, report } = setUp()
    host.put('gone/1')
    host.delete('gone/1')
    const { keys, bytes, backlogBytes } = await report()
    expect(keys).toBe(0)
    expect(bytes).toEqual(host.memory.backlogBytes)
    expect(backlogBytes).toEqual(host.memory.backlogBytes)
  })

  it('keeps only the largest of many groups', async () => {
    const { host, report } = setUp()
    host.put(numbered(10_000, (at) => `${at}/key`))
    host.put('5000/large', new Uint8Array(2_000))
    host.put('77/large', new Uint8Array(1_000))
    const { largest, prefixCount, keys } = await report('', 2)
    expect(largest.map(({ prefix }) => prefix)).toEqual(['5000/', '77/'])
    expect(prefixCount).toBe(10_000)
    expect(keys).toBe(10_002)
  })

  it('reads a large value over several turns, and stops when it is cancelled', async () => {
    const { time, host, report, putFields } = setUp()
    putFields('large', 10_000)
    await report()
    const walk = vi.spyOn(host.replica.store, 'walk')
    const done = vi.fn()
    const cancel = host.memoryByPrefix({ prefix: '', limit: 1 }, done)
    while (walk.mock.calls.length === 0) time.turn()
    cancel()
    await time.settle()
    expect(walk.mock.calls.length).toBe(2)
    expect(done.mock.calls.length).toBe(0)
  })

  it('refuses further reports until running ones have ended', async () => {
    const { time, host } = setUp()
    const begin = (): unknown => host.memoryByPrefix({ prefix: '', limit: 1 }, () => {})
    for (let at = 0; at < USAGE_REPORTS_MAX; at++) begin()
    expect(begin).toThrow('running already')
    await time.settle()
    expect(begin).not.toThrow()
  })
})
