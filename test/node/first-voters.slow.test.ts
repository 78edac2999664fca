/** When a cluster gets its first voters: they wait for the other nodes, and grant no lease beside one of a lost disk. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { TIMEOUT_MS_DEFAULT } from '../../src/client/calls/call-options.ts'
import { Election } from '../../src/core/election/election.ts'
import { embeddedAdmin } from '../../src/node/embedded-admin.ts'
import { command, DiskStage, START_ALONE, type Started } from '../host/disk-stage.ts'

const ALL = ['a', 'b', 'c']

/** Starts a node with the option, at an address that former peers could know. */
function start(stage: DiskStage, name: string, seeds: readonly string[], voters: readonly string[]): Started {
  return stage.host(name, undefined, seeds, { voters, isAddressNew: false })
}

/** Competes, and returns the kinds of the events or the codes of the errors. */
function compete({ host }: Started): readonly string[] {
  const events: string[] = []
  host.leases.compete('job', 10_000, (event) => events.push(event instanceof Error ? event.code : event.kind))
  return events
}

const linesOf = ({ logged }: Started, words: string): number => logged.filter(({ text }) => text.includes(words)).length

it.each([
  ['abc', 0],
  ['cba', 700],
  ['bca', 20_000],
])('names the voters when the nodes start in the order %s, %i ms apart', async (order, apartMs) => {
  const stage = new DiskStage()
  const nodes: Started[] = []
  for (const name of order) {
    nodes.push(start(stage, name, ALL, ALL))
    await stage.time.advance(apartMs)
  }
  await stage.time.advance(8_000)
  const events = nodes.map(compete)
  await stage.time.advance(3_000)
  expect(events.filter((one) => one.includes('held'))).toHaveLength(1)
  expect(nodes.map((node) => linesOf(node, 'no effect'))).toEqual([0, 0, 0])
})

it('lets a call wait for a missing voter, and logs its name once', async () => {
  const stage = new DiskStage()
  const [a] = [start(stage, 'a', ALL, ALL), start(stage, 'b', ALL, ALL)]
  await stage.time.advance(6_000)
  const events = compete(a)
  await stage.time.advance(30_000)
  expect(events).toEqual([])
  expect(linesOf(a, 'and c did not answer yet')).toBe(1)
  start(stage, 'c', ALL, ALL)
  await stage.time.advance(5_000)
  expect(events).toContain('held')
})

it('keeps one list if nodes start together with different options, and logs the difference', async () => {
  const stage = new DiskStage()
  const nodes = ALL.map((name) => start(stage, name, ALL, [name]))
  await stage.time.advance(8_000)
  expect(nodes.map(({ host }) => host.status().voters)).toEqual([['a'], ['a'], ['a']])
  expect(nodes.map((node) => linesOf(node, 'the cluster has voters already: a'))).toEqual([0, 1, 1])
})

it('grants no lease for the longest lease time if a voter with an empty disk is cut off from a seed', async () => {
  const stage = new DiskStage()
  const a = stage.host('a', undefined, ['a', 'b'], { voters: ['a'], isAddressNew: false, ...START_ALONE })
  await stage.time.advance(6_000)
  const events = compete(a)
  await stage.time.advance(60_000)
  expect(events).toEqual([])
  expect(linesOf(a, 'b did not answer yet, and may still count on a lease')).toBe(1)
  await stage.time.advance(10_000)
  expect(events).toContain('held')
})

it('grants no lease for the longest lease time after a restore', async () => {
  const stage = new DiskStage()
  const isRestored = vi.spyOn(Election.prototype, 'isRestored', 'get').mockReturnValue(true)
  onTestFinished(() => isRestored.mockRestore())
  const a = start(stage, 'a', [], ['a'])
  await stage.time.advance(1_000)
  const events = compete(a)
  await stage.time.advance(60_000)
  expect(events).toEqual([])
  expect(linesOf(a, 'a lease from before the restore')).toBe(1)
  await stage.time.advance(10_000)
  expect(events).toContain('held')
})

it('ends setVoters when the last voter starts, or at its timeout, its signal or the close', async () => {
  const stage = new DiskStage()
  const a = stage.host('a', undefined)
  const b = stage.host('b', undefined, ['a'])
  await stage.time.advance(1_000)
  const stop = new AbortController()
  const set = (node: Started, options = {}): Promise<string> =>
    embeddedAdmin(node.host, async () => {})
      .setVoters(ALL, options)
      .then(
        () => 'set',
        ({ code }) => code,
      )
  const results = Promise.all([set(a), set(a, { timeout: 500 }), set(a, { signal: stop.signal }), set(b)])
  stop.abort()
  b.host.close(() => {})
  await stage.time.advance(20_000)
  for (const name of ['b', 'c']) stage.host(name, undefined, ['a'], { address: `${name}2` })
  await stage.time.advance(10_000)
  expect(await results).toEqual(['set', 'ERR_TIMEOUT', 'ERR_ABORTED', 'ERR_CLOSED'])
})

/** Begins an agreed read with the default timeout. The result gets `done` or the code of the error. */
function read({ host }: Started): readonly string[] {
  const answers: string[] = []
  host.readAgreed('k', TIMEOUT_MS_DEFAULT, (error) => answers.push(error?.code ?? 'done'))
  return answers
}

const KNOWN_ADDRESS = { isAddressNew: false }

describe('a node without voters', () => {
  it('answers its first agreed call immediately at a new address', async () => {
    const stage = new DiskStage()
    const a = stage.host('a', undefined, [], { isAddressNew: true })
    await stage.time.advance(10)
    const answers = read(a)
    await stage.time.advance(200)
    expect(answers).toEqual(['done'])
  })

  it.each([
    ['no seeds', []],
    ['only itself as a seed', ['a']],
  ])('with %s waits four seconds for previous peers, and then answers', async (_, seeds) => {
    const stage = new DiskStage()
    const a = stage.host('a', undefined, seeds, KNOWN_ADDRESS)
    await stage.time.advance(10)
    const answers = read(a)
    await stage.time.advance(3_800)
    expect(a.host.hasVoters).toBe(false)
    await stage.time.advance(500)
    expect(answers).toEqual(['done'])
  })

  it('makes a node at a new address wait with `voters set` too', async () => {
    const stage = new DiskStage()
    stage.host('a', undefined, [], KNOWN_ADDRESS)
    const b = stage.host('b', undefined, ['a'])
    await stage.time.advance(1_000)
    const { answers } = command(b.host, { kind: 'nameVoters', nodes: ['a'], isAgain: false })
    await stage.time.advance(2_800)
    expect(b.host.hasVoters).toBe(false)
    await stage.time.advance(1_200)
    expect(answers).toEqual(['done'])
  })

  it('lets a candidate wait while `voters set` waits', async () => {
    const stage = new DiskStage()
    const a = stage.host('a', undefined, [], KNOWN_ADDRESS)
    await stage.time.advance(10)
    command(a.host, { kind: 'nameVoters', nodes: ['a'], isAgain: false })
    const events = compete(a)
    await stage.time.advance(5_000)
    expect(events).toEqual(['held'])
  })

  it('finishes `voters auto` in time although a member has just started', async () => {
    const stage = new DiskStage()
    const a = stage.host('a', undefined, [], KNOWN_ADDRESS)
    await stage.time.advance(20_000)
    stage.host('b', undefined, ['a'], KNOWN_ADDRESS)
    await stage.time.advance(100)
    const { answers } = command(a.host, { kind: 'autoVoters' })
    await stage.time.advance(6_000)
    expect(answers).toEqual(['done'])
  })
})

describe('a single automatic voter that restarts', () => {
  /** Restarts the voter a, and returns whether it votes after `ms`. The member b `stays`, `stops`, or never existed. */
  async function votesAfter(ms: number, seeds: readonly string[], member?: 'stays' | 'stops'): Promise<boolean> {
    const stage = new DiskStage()
    const disk = stage.disk()
    const a = stage.host('a', disk.mount(), seeds)
    // A member with a disk would take the seat when the voter stops, and one without would be forgotten when it stops itself.
    const diskOfMember = member === 'stops' ? stage.disk().mount() : undefined
    const b = member && stage.host('b', diskOfMember, ['a'])
    await stage.time.advance(2_000)
    read(a)
    await stage.time.advance(2_000)
    if (member === 'stops') b?.host.close(() => {})
    await stage.time.advance(1_000)
    a.host.close(() => {})
    await stage.time.advance(4_000)
    const { host } = stage.host('a', disk.mount(), seeds, KNOWN_ADDRESS)
    await stage.time.advance(ms)
    return host.status().isVoting
  }

  it('votes immediately without seeds and members', async () => {
    expect(await votesAfter(500, [])).toBe(true)
  })

  it('votes as soon as its member has answered', async () => {
    expect(await votesAfter(1_000, [], 'stays')).toBe(true)
  })

  it('waits for previous peers if it is its own seed', async () => {
    expect(await votesAfter(3_500, ['a'])).toBe(false)
  })

  it('waits for a member that is down', async () => {
    expect(await votesAfter(3_500, [], 'stops')).toBe(false)
  })

  it('resumes alone after that wait', async () => {
    expect(await votesAfter(4_500, [], 'stops')).toBe(true)
  })
})

it('states the risk when it advises `voters set` on an isolated node', async () => {
  const stage = new DiskStage()
  const a = stage.host('a', undefined, ALL, START_ALONE)
  await stage.time.advance(6_000)
  const outcome = command(a.host, { kind: 'autoVoters' })
  await stage.time.advance(10_000)
  expect(outcome.error?.message).toMatch(/hearsay voters set.*second set of voters/)
})

it('tells that the last node to stop is the only voter, in its log and in the errors of the others', async () => {
  const stage = new DiskStage()
  const disks = ALL.map(() => stage.disk())
  const nodes = ALL.map((name, at) => stage.host(name, disks[at]?.mount(), ALL))
  await stage.time.advance(3_000)
  for (const node of nodes) read(node)
  for (const { host } of nodes) {
    await stage.time.advance(5_000)
    host.close(() => {})
  }
  await stage.time.advance(5_000)
  const words = 'c is the only voter, and must return with its disk'
  expect(nodes.map((node) => linesOf(node, words))).toEqual([0, 0, 1])
  const b = stage.host('b', disks[1]?.mount(), ALL)
  await stage.time.advance(3_000)
  const answered = vi.fn()
  b.host.readAgreed('k', 1_000, answered)
  await stage.time.advance(2_000)
  expect(answered.mock.calls[0]?.[0].message).toContain(words)
})
