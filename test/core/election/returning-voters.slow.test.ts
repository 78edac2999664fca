/** A voter whose disk has gone back in time forgets no promise, and a normal restart costs nothing. */

import { expect, it } from 'vitest'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const LEASE_MS = 2_000

/** Three voters, and the disk of each by name. */
class Voters {
  readonly nodes = new Map<string, ReplicaBench>()
  readonly disks = new Map<string, readonly LogRecord[]>()
  readonly names: readonly string[]
  #starts = 0

  constructor(names: readonly string[] = ['a', 'b', 'c'], others: readonly string[] = []) {
    this.names = names
    for (const bench of cluster([...names, ...others])) this.nodes.set(bench.name, bench)
    this.node(names[0]).command({ kind: 'nameVoters', nodes: names, isAgain: false })
    this.run(500)
  }

  node(name = ''): ReplicaBench {
    const bench = this.nodes.get(name)
    if (bench === undefined) throw new Error(`${name} is down`)
    return bench
  }

  run(ms: number): void {
    run(ms, ...this.nodes.values())
  }

  /** The disk of a running node. */
  copy(name: string): readonly LogRecord[] {
    return [...(this.disks.get(name) ?? []), ...this.node(name).records]
  }

  stop(name: string, isOrderly: boolean): void {
    const node = this.node(name)
    if (isOrderly) node.step({ kind: 'shutdown' })
    this.disks.set(name, this.copy(name))
    this.nodes.delete(name)
    for (const other of this.nodes.values()) other.unlink(node)
  }

  start(name: string, disk = this.disks.get(name) ?? []): void {
    const { wallMs } = [...this.nodes.values()][0] ?? { wallMs: Date.UTC(2026, 0, 2) }
    this.disks.set(name, disk)
    const bench = new ReplicaBench(name, { log: disk, wallMs, randomSeed: ++this.#starts })
    bench.sync()
    for (const other of this.nodes.values()) linkAll(bench, other)
    this.nodes.set(name, bench)
  }

  /** Gets the lease, saves the text and releases the lease. Returns what the holder found, or nothing without a lease. */
  lead(name: string, text: string, withinMs = 200): { readonly token: number; readonly found: string } | undefined {
    const node = this.node(name)
    const op = node.compete('job', LEASE_MS)
    this.run(withinMs)
    const events = node.leaseEvents.flatMap((one) => (one.op === op && one.event.kind === 'held' ? [one.event] : []))
    if (events[0] !== undefined) node.step({ kind: 'saveLease', op, value: Buffer.from(text) })
    this.run(100)
    node.step({ kind: 'resign', op })
    this.run(100)
    return events[0] && { token: events[0].token, found: Buffer.from(events[0].state ?? []).toString() }
  }
}

it.each([
  { when: 'while it runs', ally: 'a', other: 'c' },
  { when: 'after a clean shutdown', ally: 'a', other: 'c' },
  // The witness of that stop is a, which learns of the later start and of nothing more.
  { when: 'after a clean shutdown', ally: 'c', other: 'a' },
])('makes b recover from $ally if its disk is an old copy made $when', ({ when, ally, other }) => {
  const voters = new Voters()
  voters.lead(ally, 'monday')
  const isStopped = when !== 'while it runs'
  if (isStopped) {
    voters.stop('b', true)
    voters.start('b')
    voters.run(100)
  }
  const old = isStopped ? (voters.disks.get('b') ?? []) : voters.copy('b')
  voters.stop(other, true)
  const tuesday = voters.lead(ally, 'tuesday')
  expect(tuesday?.found).toBe('monday')
  voters.stop('b', true)
  voters.stop(ally, false)
  voters.start(other)
  voters.start('b', old)
  expect(voters.lead(other, 'wednesday', 10_000)).toBeUndefined()
  voters.start(ally)
  const next = voters.lead(other, 'thursday', 3_000)
  expect(next?.found).toBe('tuesday')
  expect(next?.token).toBeGreaterThan(tuesday?.token ?? 0)
})

it('keeps tokens increasing after the disks of all voters are rolled back together', () => {
  const voters = new Voters()
  voters.lead('a', 'monday')
  const old = voters.names.map((name) => voters.copy(name))
  let last = voters.lead('a', 'tuesday')
  for (let i = 0; i < 5; i++) last = voters.lead('b', `tuesday ${i}`)
  for (const name of voters.names.slice(1)) voters.stop(name, false)
  voters.start('b', old[1])
  voters.start('c', old[2])
  voters.stop('a', false)
  voters.start('a', old[0])
  voters.run(200)
  const next = voters.lead('a', 'wednesday', 3_000)
  expect(next?.token).toBeGreaterThan(last?.token ?? 0)
})

it('recovers saved state from the third voter if two disks are rolled back', () => {
  const voters = new Voters()
  const old = voters.names.map((name) => voters.copy(name))
  const last = voters.lead('a', 'tuesday')
  for (const at of [0, 1]) {
    const name = voters.names[at] ?? ''
    voters.stop(name, false)
    voters.start(name, old[at])
  }
  const next = voters.lead('a', 'wednesday', 3_000)
  expect(next?.found).toBe('tuesday')
  expect(next?.token).toBeGreaterThan(last?.token ?? 0)
})

it('keeps a lease through a clean rolling restart while one voter is down', () => {
  const voters = new Voters(['a', 'b', 'c'])
  voters.lead('a', 'monday')
  voters.stop('c', false)
  const a = voters.node('a')
  const op = a.compete('long', 2 * LEASE_MS)
  voters.run(300)
  for (let i = 0; i < 3; i++) {
    voters.stop('b', true)
    voters.run(LEASE_MS / 2)
    voters.start('b')
    voters.run(LEASE_MS)
    expect(voters.lead('b', `${i}`)?.found).toBe(i === 0 ? 'monday' : `${i - 1}`)
  }
  expect(a.leaseEvents.filter((one) => one.op === op && one.event.kind === 'lost')).toEqual([])
  // Both voters stop, and return without the third one.
  voters.stop('b', true)
  voters.stop('a', true)
  voters.start('a')
  voters.start('b')
  voters.run(100)
  expect(voters.lead('b', 'last', 500)?.found).toBe('2')
})

it('chooses the most recently seen voter as its witness', () => {
  const voters = new Voters()
  voters.lead('a', 'monday')
  voters.stop('a', true)
  voters.run(5_000)
  voters.stop('b', true)
  voters.run(500)
  voters.stop('c', true)
  voters.start('b')
  voters.start('c')
  expect(voters.lead('b', 'tuesday', 3_000)?.found).toBe('monday')
})

it('recovers from all other voters if a witness never returns', () => {
  const voters = new Voters(['a', 'b', 'c', 'd', 'e'])
  voters.lead('a', 'monday')
  voters.stop('a', true)
  const closed = voters.disks.get('a')?.findLast((record) => record.kind === 'election')
  const witness = closed?.change.kind === 'closed' ? closed.change.witnesses[0] : undefined
  const gone = voters.names[witness ?? -1] ?? ''
  voters.stop(gone, false)
  voters.start('a')
  voters.run(5_000)
  expect(voters.node('a').replica.voting.election.votingIncarnation(Number.MAX_SAFE_INTEGER) !== undefined).toBe(true)
})

it.each([
  ['a crash', false],
  ['a clean shutdown', true],
])('leaves its seat to the node that has replaced it after %s', (_how, isOrderly) => {
  const voters = new Voters(['a', 'b', 'c'], ['d'])
  voters.stop('b', isOrderly)
  voters.node('a').command({ kind: 'replaceVoter', former: 'b', next: 'd' })
  voters.run(5_000)
  voters.stop('c', false)
  voters.start('b')
  voters.run(3_000)
  expect(voters.lead('a', 'monday', 3_000)?.found).toBe('')
  voters.start('c')
  voters.run(3_000)
  for (const name of ['a', 'b', 'c', 'd'])
    expect(voters.node(name).replica.voting.election.seats.holders.map(({ node }) => node)).toEqual(['a', 'd', 'c'])
})

it('votes immediately after a crash of all voters, and for a single voter', () => {
  const voters = new Voters()
  voters.lead('a', 'monday')
  for (const name of voters.names) voters.stop(name, false)
  for (const name of voters.names) voters.start(name)
  expect(voters.lead('a', 'tuesday', 300)?.found).toBe('monday')
  const single = new Voters(['a'])
  single.lead('a', 'monday')
  single.stop('a', false)
  single.start('a')
  expect(single.lead('a', 'tuesday')?.found).toBe('monday')
})
