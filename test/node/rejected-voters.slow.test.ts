/** The rule `outside`: nodes that a seed rejects create no voters, however many they are. */

import { expect, it } from 'vitest'
import type { OperatorCommand } from '../../src/core/protocol/step.ts'
import type { HostOptions } from '../../src/host/host-options.ts'
import { embeddedAdmin } from '../../src/node/embedded-admin.ts'
import { command, DiskStage, type Outcome, type Started } from '../host/disk-stage.ts'

const NEW = ['a', 'b', 'c']
const AUTO: OperatorCommand = { kind: 'autoVoters' }
const SET = { kind: 'nameVoters', nodes: NEW, isAgain: false } as const
const REJECTED = 'it is rejected at old (it belongs to cluster other)'

const startOld = (stage: DiskStage): Started => stage.host('old', undefined, [], { cluster: 'other' })

/** Starts three nodes whose seeds are each other and `old`, and returns the first. */
async function startNew(stage: DiskStage, options: Partial<HostOptions> = {}): Promise<Started> {
  const start = (name: string): Started => stage.host(name, undefined, ['old', ...NEW], options)
  const a = start('a')
  start('b')
  start('c')
  await stage.time.advance(6_000)
  return a
}

async function outcomeOf(stage: DiskStage, { host }: Started, wish: OperatorCommand): Promise<Outcome> {
  const outcome = command(host, wish)
  await stage.time.advance(10_000)
  return outcome
}

it.each([AUTO, SET])('refuses $kind, and names the seed', async (wish) => {
  const stage = new DiskStage()
  startOld(stage)
  const { error } = await outcomeOf(stage, await startNew(stage), wish)
  expect(error).toMatchObject({ code: 'ERR_NO_VOTERS', message: expect.stringContaining(REJECTED) })
})

it('holds back the option voters and setVoters, and logs why', async () => {
  const stage = new DiskStage()
  startOld(stage)
  const { host, logged } = await startNew(stage, { voters: NEW })
  void embeddedAdmin(host, async () => {}).setVoters(NEW)
  await stage.time.advance(80_000)
  expect(host.hasVoters).toBe(false)
  expect(logged.filter(({ text }) => text.includes(REJECTED))).toHaveLength(2)
})

it('selects no voters if the nodes became ready while that seed was down', async () => {
  const stage = new DiskStage()
  const a = await startNew(stage)
  startOld(stage)
  await stage.time.advance(4_000)
  expect((await outcomeOf(stage, a, AUTO)).error?.message).toContain(REJECTED)
})

it.each([AUTO, SET])('lets $kind fail on a member that lacks that seed', async (wish) => {
  const stage = new DiskStage()
  startOld(stage)
  await startNew(stage)
  const d = stage.host('d', undefined, ['a'])
  await stage.time.advance(6_000)
  await outcomeOf(stage, d, wish)
  expect(d.host.hasVoters).toBe(false)
})

it('obeys `voters set --again`', async () => {
  const stage = new DiskStage()
  startOld(stage)
  expect((await outcomeOf(stage, await startNew(stage), { ...SET, isAgain: true })).answers).toEqual(['done'])
})

it('selects voters if the seed is merely down', async () => {
  const stage = new DiskStage()
  expect((await outcomeOf(stage, await startNew(stage), AUTO)).answers).toEqual(['done'])
})

it.each([
  ['at once when the seed is corrected', true, 4_000],
  ['two minutes after the seed has stopped', false, 120_000],
])('selects voters %s', async (_, returns, waitMs) => {
  const stage = new DiskStage()
  const old = startOld(stage)
  const a = await startNew(stage)
  old.host.close(() => {})
  await stage.time.advance(1_000)
  if (returns) stage.host('old', undefined, NEW)
  await stage.time.advance(waitMs)
  expect((await outcomeOf(stage, a, AUTO)).answers).toEqual(['done'])
})

it('disregards the rejection by a seed that has become a member, even before any node is ready', async () => {
  const stage = new DiskStage()
  const old = startOld(stage)
  stage.host('far', undefined, [], { cluster: 'third' })
  const a = stage.host('a', undefined, ['a', 'old', 'far'])
  await stage.time.advance(6_000)
  old.host.close(() => {})
  await stage.time.advance(1_000)
  stage.host('old', undefined, ['a', 'far'])
  await stage.time.advance(6_000)
  expect(a.host.replica.seeds.rejecting(stage.time.monoMs())).toEqual(['far (it belongs to cluster third)'])
})
