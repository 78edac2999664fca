/** Leases over a fake source, whose events arrive late, twice or never. */

import { describe, expect, it, vi } from 'vitest'
import { json } from '../../../src/client/codecs/codec.ts'
import { electionsOf, type OpenElections } from '../../../src/client/leases/elections.ts'
import type { Lease } from '../../../src/client/leases/lease.ts'
import { universalClock as clock, universalTimers as timers } from '../../../src/client/universal-timers.ts'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import type { LeaseEvent, LeaseHandle } from '../../../src/core/protocol/step.ts'
import { VirtualTime } from '../../support/virtual-time.ts'
import { warningsOf } from '../../support/warnings.ts'

interface Played {
  readonly elections: OpenElections<unknown>
  /** Tells the latest candidate. */
  tell(event: LeaseEvent): void
  /** Calls of the candidates, in order. */
  readonly done: string[]
}

type Found = { readonly state?: Uint8Array; readonly isDeleted?: boolean }

/** Each candidate gets the lease at once. */
function play(save: LeaseHandle['save'] = async () => {}, time?: VirtualTime, found: Found = {}): Played {
  const done: string[] = []
  let latest: (event: LeaseEvent) => void = () => {}
  let token = 0
  const elections = electionsOf(
    {
      clock: time ?? clock,
      timers: time ?? timers,
      compete(_name, leaseMs, tell) {
        latest = tell
        const held = {
          kind: 'held',
          token: ++token,
          deadlineMs: (time ?? clock).monoMs() + leaseMs,
          state: undefined,
          ...found,
        } as const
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

describe('a store that is about to close', () => {
  async function stopping(work: (lease: Lease) => Promise<unknown>) {
    const time = new VirtualTime()
    const played = play(undefined, time)
    played.elections.lead('job', work).catch(() => {})
    const lock = await played.elections.acquire('lock')
    const mayClose = vi.fn()
    void played.elections.stopWork()?.ended.then(mayClose)
    return { ...played, time, lock, mayClose }
  }
  const never = (): Promise<never> => new Promise(() => {})

  it.each([
    { what: 'has checked its lease', work: ({ ended }: Lease) => ended.then(never), openMs: 3_000 },
    { what: 'has never checked its lease', work: never, openMs: 1_000 },
  ])('stays open for $openMs ms if the work $what', async ({ work, openMs }) => {
    const { time, mayClose } = await stopping(work)
    for (let ms = 100; ms < openMs; ms += 100) await time.advance(100)
    expect(mayClose).not.toHaveBeenCalled()
    await time.advance(200)
    expect(mayClose).toHaveBeenCalled()
  })

  it('tells the holder of a lock to stop, and keeps the lock while it serves calls', async () => {
    const { time, lock, done } = await stopping(never)
    await time.advance(500)
    expect(lock.signal.aborted).toBe(true)
    expect(done).toEqual([])
  })

  it('stays open if other work had lost its lease before', async () => {
    const time = new VirtualTime()
    const { elections } = play(undefined, time)
    void elections.lead('lost', never, { leaseMs: 2_000 })
    void elections.lead('kept', never, { leaseMs: 60_000 })
    await time.advance(0)
    await time.advance(2_500)
    expect(elections.stopWork()?.isOver()).toBe(false)
  })

  it('starts no new work', async () => {
    const { elections } = await stopping(never)
    await expect(elections.lead('next', never)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })

  it.each([
    { what: 'a call', fail: () => new HearsayError('ERR_CLOSED', ''), count: 1 },
    { what: 'a save', fail: () => new HearsayError('ERR_LEASE_LOST', ''), count: 1 },
    { what: 'its signal', fail: ({ signal }: Lease) => signal.reason, count: 0 },
  ])('warns $count times if $what makes the work fail', async ({ fail, count }) => {
    const warnings = await warningsOf(async () => {
      const { time } = await stopping((lease) => lease.ended.then(() => Promise.reject(fail(lease))))
      await time.advance(1)
    })
    expect(warnings).toHaveLength(count)
  })
})

it.each([
  { hasSaved: false, isInherited: true, isHeld: true },
  { hasSaved: false, isInherited: false, isHeld: false },
  { hasSaved: true, isInherited: true, isHeld: false },
])('judges a foreign state after a resumption: %j', async ({ hasSaved, isInherited, isHeld }) => {
  const { elections, tell } = play()
  const lease = await elections.acquire('job', { leaseMs: 60_000 })
  if (hasSaved) await Promise.all([lease.save('own'), tell({ kind: 'saved', value: bytes('own') })])
  tell({ kind: 'resumed', deadlineMs: clock.monoMs() + 60_000, state: bytes('foreign'), isInherited })
  expect(lease.isHeld).toBe(isHeld)
  await lease.release()
})

describe('a tombstone that a resumption finds', () => {
  const resumed = (): LeaseEvent => {
    const deadlineMs = clock.monoMs() + 60_000
    return { kind: 'resumed', deadlineMs, state: undefined, isDeleted: true, isInherited: false }
  }

  it('ends the lease of a holder without state, since a successor has saved it', async () => {
    const { elections, tell } = play()
    const lease = await elections.acquire('job')
    tell(resumed())
    expect(lease.isHeld).toBe(false)
  })

  it('does not end a lease whose grant has written it back', async () => {
    const { elections, tell } = play(undefined, undefined, { isDeleted: true })
    await using lease = await elections.acquire('job')
    tell(resumed())
    expect(lease.isHeld).toBe(true)
  })

  it('does not end the delete that has saved it', async () => {
    const save = vi.fn<LeaseHandle['save']>().mockResolvedValue(undefined)
    const { elections, tell } = play(save, undefined, { state: bytes(1) })
    const deleting = elections.deleteLeaseState('job')
    await vi.waitUntil(() => save.mock.calls.length > 0, { interval: 1 })
    tell(resumed())
    tell({ kind: 'saved', value: TOMBSTONE })
    expect(await deleting).toBe(true)
  })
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
