/** Leases over a fake source, whose events arrive late, twice or never. */

import { expect, it, vi } from 'vitest'
import { json } from '../../../src/client/codecs/codec.ts'
import { electionsOf, type OpenElections } from '../../../src/client/leases/elections.ts'
import { universalClock as clock, universalTimers as timers } from '../../../src/client/universal-timers.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import type { LeaseEvent, LeaseHandle } from '../../../src/core/protocol/step.ts'

interface Played {
  readonly elections: OpenElections<unknown>
  /** Tells the latest candidate. */
  tell(event: LeaseEvent): void
  /** Calls of the candidates, in order. */
  readonly done: string[]
}

/** Each candidate gets the lease at once. */
function play(save: LeaseHandle['save'] = async () => {}): Played {
  const done: string[] = []
  let latest: (event: LeaseEvent) => void = () => {}
  let token = 0
  const elections = electionsOf(
    {
      clock,
      timers,
      compete(_name, leaseMs, tell) {
        latest = tell
        const held = { kind: 'held', token: ++token, deadlineMs: clock.monoMs() + leaseMs, state: undefined } as const
        queueMicrotask(() => tell(held))
        const note = (what: string): void => void done.push(`${what} ${held.token}`)
        return { resign: async () => note('resign'), abandon: () => note('abandon'), save }
      },
      requestVoters: () => Promise.resolve(),
      listStates: () => Promise.resolve({ states: [] }),
      initialDelayEndMs: () => undefined,
      watch(_name, tell) {
        latest = tell
        return { resign: async () => void done.push('end of watch'), abandon: () => {}, save }
      },
    },
    json,
  )
  return { elections, tell: (event) => latest(event), done }
}

const bytes = (value: unknown): Uint8Array => json.encode(value)

it('resolves a save only when that same value is confirmed', async () => {
  const save = vi.fn<LeaseHandle['save']>().mockRejectedValueOnce(new HearsayError('ERR_TIMEOUT', 'late'))
  const { elections, tell } = play(save.mockResolvedValue(undefined))
  const lease = await elections.acquire('job')
  await expect(lease.save('one')).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
  const second = vi.fn()
  const saved = lease.save('two').then(second)
  tell({ kind: 'saved', value: bytes('one') })
  await new Promise(setImmediate)
  expect(second).not.toHaveBeenCalled()
  tell({ kind: 'saved', value: bytes('two') })
  await saved
  expect(lease.state).toBe('two')
})

it.each([
  ['a call with the signal of the lease', new HearsayError('ERR_ABORTED', 'aborted')],
  ['a save', new HearsayError('ERR_LEASE_LOST', 'lost')],
  ['a timer', new DOMException('aborted', 'AbortError')],
])('competes again when the lost lease has ended %s', async (_what, error) => {
  const { elections, tell } = play()
  const result = elections.lead('job', async (lease) => {
    if (lease.token > 1) return 'second'
    await new Promise((resolve) => {
      lease.signal.addEventListener('abort', resolve)
      tell({ kind: 'lost' })
    })
    throw error
  })
  expect(await result).toBe('second')
})

it('releases a lease on close if its work has finished, and keeps it if the work is still running', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  try {
    const { elections, done } = play()
    const work = (until: Promise<unknown>) => (): Promise<unknown> => until
    let end = (): void => {}
    const first = elections.lead('job', work(new Promise((resolve) => (end = () => resolve('done')))))
    const second = elections.lead('endless', work(new Promise(() => {})))
    second.catch(() => {})
    await elections.acquire('lock')
    const closed = elections.closeLeases()
    await new Promise(setImmediate)
    expect(done).toEqual(['resign 3'])
    end()
    expect(await first).toBe('done')
    expect(done).toEqual(['resign 3', 'resign 1'])
    await vi.advanceTimersByTimeAsync(3_000)
    await closed
    expect(done).toEqual(['resign 3', 'resign 1', 'abandon 2'])
    await expect(elections.acquire('more')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  } finally {
    vi.useRealTimers()
  }
})

it('ends a watch immediately, also while it waits', async () => {
  const { elections, tell, done } = play()
  const holders = elections.watchLease('job')[Symbol.asyncIterator]()
  const first = holders.next()
  tell({ kind: 'leader', holder: 'a', token: 7 })
  expect((await first).value).toEqual({ node: 'a', token: 7 })
  const next = holders.next()
  await holders.return?.()
  expect(await next).toEqual({ value: undefined, done: true })
  expect(done).toEqual(['end of watch'])
})

it('stops background work and lease watches on close, without an unhandled rejection', async () => {
  const { elections, tell } = play()
  // Vitest fails if this promise is an unhandled rejection.
  const led = elections.lead(
    'job',
    ({ signal }) => new Promise((_, reject) => (signal.onabort = () => reject(signal.reason))),
  )
  await elections.acquire('other')
  const loop = (async () => {
    for await (const { token } of elections.watchLease('job')) if (token === 7) void elections.closeLeases()
  })()
  await new Promise(setImmediate)
  tell({ kind: 'leader', holder: 'a', token: 7 })
  expect(await loop).toBeUndefined()
  await new Promise(setImmediate)
  await expect(led).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})
