/** A remote `getMany` shows one instant of one node. */

import { describe, expect, it } from 'vitest'
import type { MemoryEnd } from '../../support/memory-net.ts'
import { A, B, connected } from '../../support/virtual-client.ts'

const KEYS = Array.from({ length: 44 }, (_, at) => `k${at}`)
const large = (letter: string): string => letter.repeat(1_000_000)
const lettersOf = (values: readonly (string | undefined)[]): string => values.map((value) => value?.[0] ?? '-').join('')

/** Begins a `getMany` of 44 MB and of further keys, whose client does not read yet. */
async function stalled(...moreKeys: readonly string[]) {
  const setup = await connected()
  const { time, host, kv, ends } = setup
  for (const key of KEYS) host.put(key, large('a'))
  await time.result(kv.counter('counter').add(1))
  const end = ends[0] as MemoryEnd
  end.stalled = true
  const letters = kv.getMany([...KEYS, ...moreKeys]).then(lettersOf)
  await time.settle()
  expect(host.replica.store.scanSnapshots.isOpen).toBe(true)
  return { ...setup, end, letters }
}

describe('a remote getMany', () => {
  it('is not torn when the keys of concurrent callers exceed the window of calls', async () => {
    const { time, host, kv } = await connected()
    let round = 0
    const putAll = (): void => {
      host.put(KEYS, String(round++))
      if (round < 50) time.afterTurn(putAll)
    }
    putAll()
    const results = await time.result(Promise.all(Array.from({ length: 100 }, () => kv.getMany(KEYS))))
    expect(new Set(results.flat()).size).toBeGreaterThan(1)
    expect(results.filter((values) => new Set(values).size > 1)).toEqual([])
  })

  it('returns the previous state of keys that change while a large reply waits', async () => {
    const { time, host, end, letters } = await stalled('counter', 'new')
    host.put([...KEYS, 'new'], 'b')
    host.write([{ kind: 'add', key: 'counter', element: '', by: 1 }], () => {})
    end.resume()
    expect(await time.result(letters)).toBe(`${'a'.repeat(KEYS.length)}1-`)
    expect(host.replica.store.scanSnapshots.isOpen).toBe(false)
  })

  it('retries if the node has no memory for the snapshot', async () => {
    const { time, host, end, letters } = await stalled()
    host.replica.store.scanSnapshots.bytesMax = 1_000
    host.put(KEYS, 'b')
    end.resume()
    expect(await time.result(letters)).toBe('b'.repeat(KEYS.length))
  })

  it('discards the replies of a node that fails halfway', async () => {
    const { time, net, serve, host, end, letters } = await stalled()
    const next = serve(B).host
    next.merge(host.replica.store.all())
    next.put(KEYS, 'b')
    end.resume()
    time.afterTurn(() => net.kill(A))
    expect(await time.result(letters, 2_000)).toBe('b'.repeat(KEYS.length))
  })
})
