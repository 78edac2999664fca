/** The initial delay of a node does not count against the timeouts of calls that need the voters, and nothing else is exempt. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import { Deadline } from '../../src/client/calls/deadline.ts'
import { type Client, connectOver } from '../../src/client/client.ts'
import { FOUND_BY_PEERS_MS, INITIAL_DELAY_MS_MAX } from '../../src/core/election/base/former-peers.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Host } from '../../src/host/host.ts'
import { DiskStage } from '../host/disk-stage.ts'
import { startServer } from '../support/session-server.ts'
import { VirtualTime } from '../support/virtual-time.ts'
import { type Caller, embedded } from './staged-caller.ts'

const ALL = ['a', 'b', 'c']
const FIXED_PORT = { isAddressNew: false }
const timeout = 500
const put = (kv: Caller) => kv.put('k', 1, { agree: true, ifVersion: null, timeout })
const increment = (kv: Caller) => kv.update('n', (count) => Number(count ?? 0) + 1, { timeout })
const acquire = (kv: Caller) => kv.acquire('job', { timeout })

const CALLS = {
  put,
  delete: (kv: Caller) => kv.delete('k', { agree: true, timeout }),
  get: (kv: Caller) => kv.get('k', { agree: true, timeout }),
  'concurrent updates': (kv: Caller) => Promise.all(Array.from({ length: 20 }, () => increment(kv))),
  lead: (kv: Caller) => kv.lead('job', async () => {}, { timeout }),
  'acquire beside a put': (kv: Caller) => Promise.all([acquire(kv), put(kv)]),
}

/** Its link is not open yet. */
function client({ time, net }: DiskStage, host: Host): Client {
  startServer(net, time, 'ws://client-a:1', { host })
  return connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })('ws://client-a:1', {
    discover: false,
  })
}

/** Lets `ms` pass, and returns `done`, `pending` or the error of the call, and how long the call took. */
async function outcomeOf({ time }: DiskStage, call: Promise<unknown>, ms = 8_000) {
  const startedMs = time.monoMs()
  let outcome = { result: 'pending', tookMs: ms }
  const end = (result: string): void => {
    outcome = { result, tookMs: time.monoMs() - startedMs }
  }
  call.then(
    () => end('done'),
    ({ code, maybeApplied }: HearsayError) => end(maybeApplied ? `${code}, maybe applied` : code),
  )
  await time.advance(ms)
  return outcome
}

describe.each([
  ['an embedded store', embedded],
  ['a client', client],
])('%s with a short timeout', (_, open) => {
  async function callerOf(stage: DiskStage, ...start: Parameters<DiskStage['host']>): Promise<Caller> {
    const { host } = stage.host(...start)
    await stage.time.advance(50)
    return open(stage, host)
  }

  it.each(Object.entries(CALLS))('waits out the whole delay of a new node: %s', async (_, call) => {
    const stage = new DiskStage()
    const kv = await callerOf(stage, 'a', undefined, [], FIXED_PORT)
    const { result, tookMs } = await outcomeOf(stage, call(kv), 5_000)
    expect(result).toBe('done')
    expect(tookMs).toBeGreaterThanOrEqual(FOUND_BY_PEERS_MS - 50)
  })

  describe.each([0, 300, 1_700])('in a new cluster whose nodes start %i ms apart', (gapMs) => {
    it.each([
      ['put', put, undefined],
      ['update', increment, undefined],
      ['lead', CALLS.lead, undefined],
      ['acquire with the option `voters`', acquire, ALL],
    ])('waits for the delay of the last node: %s', async (_, call, voters) => {
      const stage = new DiskStage()
      const options = { ...FIXED_PORT, ...(voters && { voters }) }
      stage.host('b', undefined, ALL, options)
      const kv = await callerOf(stage, 'a', undefined, ALL, options)
      stage.time.after(2 * gapMs, () => stage.host('c', undefined, ALL, options))
      await stage.time.advance(1_000)
      expect((await outcomeOf(stage, call(kv), 10_000)).result).toBe('done')
    })
  })

  it.each([
    ['put', put],
    ['acquire', acquire],
  ])('waits for a restarted single voter: %s', async (_, call) => {
    const stage = new DiskStage()
    const disk = stage.disk()
    const { host } = stage.host('a', disk.mount(), ['a'])
    await stage.time.advance(1_000)
    await outcomeOf(stage, increment(embedded(stage, host)), 1_000)
    host.close(() => {})
    await stage.time.advance(4_000)
    const kv = await callerOf(stage, 'a', disk.mount(), ['a'], FIXED_PORT)
    const { result, tookMs } = await outcomeOf(stage, call(kv), 5_000)
    expect(result).toBe('done')
    expect(tookMs).toBeGreaterThan(timeout)
  })

  it('is aborted immediately', async () => {
    const stage = new DiskStage()
    const kv = await callerOf(stage, 'a', undefined, [], FIXED_PORT)
    const controller = new AbortController()
    stage.time.after(1_000, () => controller.abort())
    const call = kv.get('k', { agree: true, timeout, signal: controller.signal })
    expect(await outcomeOf(stage, call)).toEqual({ result: 'ERR_ABORTED', tookMs: 1_000 })
  })

  it('fails one timeout after the delay if the voters still cannot be selected', async () => {
    const stage = new DiskStage()
    const kv = await callerOf(stage, 'a', undefined, [], { ...FIXED_PORT, voters: ALL })
    expect((await outcomeOf(stage, put(kv), 5_000)).result).toBe('ERR_NO_MAJORITY')
  })

  it('gets no more time at a new address', async () => {
    const stage = new DiskStage()
    const kv = await callerOf(stage, 'a', undefined, [], { voters: ALL })
    expect((await outcomeOf(stage, put(kv), timeout + 100)).result).toBe('ERR_NO_MAJORITY')
  })

  it('gets no more time for a missing quorum, even right after the selection', async () => {
    const stage = new DiskStage()
    const options = { ...FIXED_PORT, voters: ALL }
    const others = ['b', 'c'].map((name) => stage.host(name, undefined, ALL, options).host)
    const kv = await callerOf(stage, 'a', undefined, ALL, options)
    while (!others.every((host) => host.hasVoters)) await stage.time.advance(50)
    for (const host of others) host.close(() => {})
    await stage.time.advance(300)
    expect((await outcomeOf(stage, put(kv), timeout + 100)).result).toBe('ERR_NO_MAJORITY')
  })
})

it.each([
  ['setVoters', (kv: Client) => kv.admin.setVoters(['a'], { timeout })],
  ['autoVoters', (kv: Client) => kv.admin.autoVoters({ timeout })],
])('a client waits out the delay in %s', async (_, call) => {
  const stage = new DiskStage()
  const { host } = stage.host('a', undefined, [], FIXED_PORT)
  await stage.time.advance(50)
  expect((await outcomeOf(stage, call(client(stage, host)))).result).toBe('done')
})

it('a deadline passes even if the delay never ends', async () => {
  const time = new VirtualTime()
  const startedMs = time.monoMs()
  let tookMs: number | undefined
  const deadline = new Deadline({ clock: time, initialDelayEndMs: () => time.monoMs() + FOUND_BY_PEERS_MS }, timeout)
  deadline.watch(time, () => {
    tookMs = time.monoMs() - startedMs
  })
  await time.advance(60_000)
  expect(tookMs).toBe(INITIAL_DELAY_MS_MAX + timeout)
})
