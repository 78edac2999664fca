/** What a program that uses Keyv learns of a failover and of an outage. Time is virtual. */

import Keyv6 from 'keyv'
import Keyv5 from 'keyv-5'
import { describe, expect, it, vi } from 'vitest'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { COVER_MS } from '../../src/client/store/watch-resume.ts'
import { A, virtual, withTwoNodes } from '../support/virtual-client.ts'

const VERSIONS = { 5: Keyv5 as unknown as typeof Keyv6, 6: Keyv6 }

// Keyv turns a failed read into a miss, which must not hide the client's only notice of lost writes.
it.each([5, 6] as const)('Keyv %i emits ERR_BEHIND once', async (version) => {
  const { time, net, kv } = withTwoNodes()
  const cache = new VERSIONS[version]({ store: new KeyvHearsay(kv) })
  const onError = vi.fn()
  cache.on('error', onError)
  await time.result(kv.put('order', 'paid'))
  net.kill(A)
  await time.advance(2 * COVER_MS)
  await time.result(cache.get('page'))
  expect(onError).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ code: 'ERR_BEHIND' }))
})

const TIMEOUT_MS = 60_000
const REJECTS = 'rejects'
const ENTRIES = ['a', 'b'].map((key) => ({ key, value: 1 }))

describe.each<[string, (keyv: Keyv6) => Promise<unknown>, unknown, unknown]>([
  // The call, and its outcomes in Keyv 5, and in Keyv 6 with a listener.
  ['get', (keyv) => keyv.get('a'), undefined, undefined],
  ['getRaw', (keyv) => keyv.getRaw('a'), REJECTS, undefined],
  ['getMany', (keyv) => keyv.getMany(['a', 'b']), REJECTS, [undefined, undefined]],
  ['has', (keyv) => keyv.has('a'), REJECTS, false],
  ['hasMany', (keyv) => keyv.hasMany(['a', 'b']), REJECTS, [false, false]],
  ['set', (keyv) => keyv.set('a', 1), false, false],
  ['setMany', (keyv) => keyv.setMany(ENTRIES), [false, false], [false, false]],
  ['delete', (keyv) => keyv.delete('a'), false, false],
  ['deleteMany', (keyv) => keyv.deleteMany(['a', 'b']), false, [false, false]],
  ['clear', (keyv) => keyv.clear(), undefined, undefined],
  ['iterator', (keyv) => Array.fromAsync(keyv.iterator()), REJECTS, []],
])('without a node, %s', (_, call, inKeyv5, withListener) => {
  async function outcomeIn(
    version: 5 | 6,
    { onError, ...options }: { onError?: () => void; throwOnErrors?: true } = {},
  ) {
    const { time, client } = virtual({ timeout: TIMEOUT_MS })
    const keyv = new VERSIONS[version]({ store: new KeyvHearsay(client().sub('cache/')), ...options })
    if (onError) keyv.on('error', onError)
    const outcome = call(keyv).catch((error) => (error.code === 'ERR_UNREACHABLE' ? REJECTS : error))
    return time.result(outcome, 2 * TIMEOUT_MS)
  }

  it('ends in Keyv 5 as the manual says', async () => expect(await outcomeIn(5)).toEqual(inKeyv5))

  it('rejects in Keyv 5 with throwOnErrors', async () =>
    expect(await outcomeIn(5, { throwOnErrors: true })).toBe(REJECTS))

  it('rejects in Keyv 6', async () => expect(await outcomeIn(6)).toBe(REJECTS))

  it('tells the listener of Keyv 6 once, and resolves', async () => {
    const onError = vi.fn()
    expect(await outcomeIn(6, { onError })).toEqual(withListener)
    expect(onError).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ code: 'ERR_UNREACHABLE' }))
  })
})
