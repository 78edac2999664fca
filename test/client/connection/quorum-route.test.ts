/** The choice of the node for agreed calls, tested with fake connections. */

import { expect, it } from 'vitest'
import { AnnouncedDelay } from '../../../src/client/connection/announced-delay.ts'
import type { PendingCalls } from '../../../src/client/connection/pending-calls.ts'
import { type Line, QuorumRoute, RETURN_MS } from '../../../src/client/connection/quorum-route.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { VirtualTime } from '../../support/virtual-time.ts'

const NO_QUORUM = new HearsayError('ERR_NO_MAJORITY', 'no link')

function routeOver(urls: readonly string[]) {
  const time = new VirtualTime()
  const open = new Map<string, { pending: number }>()
  const lineTo = (url: string): Line => {
    const node = { name: url, cluster: 'c', founders: ['f'] }
    const calls = { url, pending: 0, failAll() {} }
    open.set(url, calls)
    const store = { close: async () => void open.delete(url) }
    return {
      link: { url, urls, addresses: urls.length, node, delay: new AnnouncedDelay(time) },
      calls,
      store,
    } as unknown as Line
  }
  const dial = (url: string, changed: () => void): Line => {
    time.after(1, changed)
    return lineTo(url)
  }
  const ports = { timers: time, clock: time, timeoutMs: 10_000, queueMax: 1 }
  const route = new QuorumRoute({ ...ports, home: lineTo('home'), dial })
  /** The addresses that a call visits. Each of them answers with the next error, while there is one. */
  const visits = async (...errors: HearsayError[]): Promise<string[]> => {
    const visited: string[] = []
    const send = async (calls: PendingCalls): Promise<void> => {
      visited.push((calls as unknown as { url: string }).url)
      const error = errors.shift()
      if (error !== undefined) throw error
    }
    const call = route.ask({}, send).catch(({ code }) => visited.push(code))
    await time.result<unknown>(call, 1_000)
    return visited
  }
  return { time, open, route, visits }
}

it('tries all addresses sequentially, and then the home connection again', async () => {
  const { visits } = routeOver(['a', 'home', 'b'])
  expect(await visits(NO_QUORUM, NO_QUORUM, NO_QUORUM)).toEqual(['home', 'a', 'b', 'home'])
})

it.each(['ERR_NO_MAJORITY', 'ERR_UNREACHABLE'] as const)(
  'never repeats a call that may be applied: %s',
  async (code) => {
    const { visits } = routeOver(['home', 'a', 'b'])
    expect(await visits(NO_QUORUM, new HearsayError(code, '', { maybeApplied: true }))).toEqual(['home', 'a', code])
    expect(await visits()).toEqual(['b'])
  },
)

it('does not switch nodes after an error that the node did not cause', async () => {
  const { visits, open } = routeOver(['home', 'a'])
  expect(await visits(new HearsayError('ERR_VERSION_CHANGED', ''))).toEqual(['home', 'ERR_VERSION_CHANGED'])
  expect([...open.keys()]).toEqual(['home'])
})

it('returns home, and closes a detour when its last call has ended', async () => {
  const { visits, open, time } = routeOver(['home', 'a'])
  await visits(NO_QUORUM)
  const detour = open.get('a') ?? { pending: 0 }
  detour.pending = 1
  await time.advance(RETURN_MS)
  expect(await visits()).toEqual(['home'])
  expect(open.has('a')).toBe(true)
  detour.pending = 0
  await time.advance(RETURN_MS)
  expect(open.has('a')).toBe(false)
  expect(time.armed).toBe(0)
})

it('leaves no connection and no timer when it closes', async () => {
  const { visits, open, time, route } = routeOver(['home', 'a'])
  await visits(NO_QUORUM)
  await route.close()
  expect([...open.keys()]).toEqual(['home'])
  expect(time.armed).toBe(0)
})
