/** An error of a call that needs voters is `retryable` if, and only if, it ends without a change by an operator. */

import { describe, expect, it } from 'vitest'
import type { HearsayError } from '../../src/core/errors.ts'
import type { OperatorCommand } from '../../src/core/protocol/step.ts'
import type { Host } from '../../src/host/host.ts'
import { command, DiskStage } from '../host/disk-stage.ts'
import { type Caller, embedded } from './staged-caller.ts'

type Call = (kv: Caller) => Promise<unknown>

const timeout = 15_000
const SELECTING: readonly [string, Call][] = [
  ['put', (kv) => kv.put('k', 1, { agree: true, timeout })],
  ['update', (kv) => kv.update('k', () => 1, { timeout })],
  ['lead', (kv) => kv.lead('job', async () => {}, { timeout })],
  ['lead with a short timeout', (kv) => kv.lead('job', async () => {}, { timeout: 3_000 })],
]

/** `done`, `retry` or `final`. */
async function outcomeOf(stage: DiskStage, call: Promise<unknown>, ms: number = timeout + 1_000): Promise<string> {
  let outcome = 'pending'
  call.then(
    () => (outcome = 'done'),
    ({ retryable }: HearsayError) => (outcome = retryable ? 'retry' : 'final'),
  )
  await stage.time.advance(ms)
  return outcome
}

async function started(stage: DiskStage, seeds: readonly string[] = []): Promise<Host> {
  const { host } = stage.host('a', undefined, [...seeds])
  await stage.time.advance(6_000)
  return host
}

describe('after a restore', () => {
  async function restored(stage: DiskStage): Promise<Host> {
    const host = await started(stage)
    host.replica.voting.election.replay({
      kind: 'seats',
      seats: { epoch: 0, holders: [{ node: 'a', incarnation: 0 }] },
    })
    return host
  }

  it.each(SELECTING)('%s may be retried, and then succeeds', async (_, call) => {
    const stage = new DiskStage()
    const kv = embedded(stage, await restored(stage))
    expect(await outcomeOf(stage, call(kv))).toBe('retry')
    await stage.time.advance(45_000)
    expect(await outcomeOf(stage, call(kv))).toBe('done')
  })

  it('the option voters waits although only one of them knows of the restore', async () => {
    const stage = new DiskStage()
    const voters = ['a', 'b', 'c']
    const hosts = voters.map((name) => stage.host(name, undefined, voters, { voters }).host)
    hosts[2]?.replica.voting.election.replay({
      kind: 'seats',
      seats: { epoch: 0, holders: [{ node: 'c', incarnation: 0 }] },
    })
    await stage.time.advance(60_000)
    expect(hosts.map(({ hasVoters }) => hasVoters)).toEqual([false, false, false])
    await stage.time.advance(15_000)
    expect(hosts.map(({ hasVoters }) => hasVoters)).toEqual([true, true, true])
  })

  it('the status says how long the wait lasts', async () => {
    expect((await restored(new DiskStage())).status().votersWaitMs).toBeCloseTo(60_000, -3)
  })
})

it.each(SELECTING.slice(0, 3))('%s need not be retried while a seed rejects the node', async (_, call) => {
  const stage = new DiskStage()
  stage.host('old', undefined, [], { cluster: 'other' })
  stage.host('b', undefined, ['a', 'b'])
  const kv = embedded(stage, await started(stage, ['old', 'a', 'b']))
  expect(await outcomeOf(stage, call(kv))).toBe('final')
})

it.each([0, 500])('ends the retries of acquire with the timeout %i in a cluster without voters', async (shortMs) => {
  const stage = new DiskStage()
  const kv = embedded(stage, await started(stage))
  await outcomeOf(stage, kv.acquire('job', { timeout: shortMs }), 2_000)
  expect(await outcomeOf(stage, kv.acquire('job', { timeout: shortMs }), 2_000)).toBe('final')
})

it.each<[OperatorCommand, boolean]>([
  [{ kind: 'nameVoters', nodes: ['a', 'b', 'd'], isAgain: false }, true],
  [{ kind: 'nameVoters', nodes: ['a', 'd', 'typo'], isAgain: false }, false],
  [{ kind: 'replaceVoter', former: 'c', next: 'd' }, true],
  [{ kind: 'replaceVoter', former: 'c', next: 'typo' }, false],
])('tells a member that is down from an unknown name: %j', async (wish, retryable) => {
  const stage = new DiskStage()
  const [, , down] = ['b', 'c', 'd'].map((name) => stage.host(name, undefined, ['a']).host)
  const host = await started(stage)
  command(host, { kind: 'autoVoters' })
  await stage.time.advance(6_000)
  down?.close(() => {})
  await stage.time.advance(1_000)
  const outcome = command(host, wish)
  await stage.time.advance(1_000)
  expect(outcome.error).toMatchObject({ retryable })
})

it('reports how long voters that were set again stay silent', async () => {
  const stage = new DiskStage()
  const host = await started(stage)
  for (const isAgain of [false, true]) {
    command(host, { kind: 'nameVoters', nodes: ['a'], isAgain })
    await stage.time.advance(8_000)
  }
  expect(host.status().votersWaitMs).toBeCloseTo(70_000, -4)
})
