/** The rules of `src/core/election/README.md` that a user would miss first, each with real replicas. */

import { expect, it } from 'vitest'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const LEASE_MS = 10_000

/** Four nodes, of which a, b and c vote. */
function voters(): readonly [ReplicaBench, ReplicaBench, ReplicaBench, ReplicaBench] {
  const benches = cluster(['a', 'b', 'c', 'd'] as const)
  const op = benches[0].command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(500, ...benches)
  expect(benches[0].done).toContain(op)
  return benches
}

/** The tokens that a candidate of this node got, in order. */
function tokens(bench: ReplicaBench, op: number): number[] {
  return bench.leaseEvents.flatMap((one) => (one.op === op && one.event.kind === 'held' ? [one.event.token] : []))
}

it('grants a lease to one candidate, and to the next one with a greater token when the first has died', () => {
  const [a, b, c, d] = voters()
  const first = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  const second = a.compete('job', LEASE_MS)
  run(LEASE_MS * 2, a, b, c, d)
  const [token = 0] = tokens(d, first)
  expect(token).toBeGreaterThan(0)
  expect(tokens(a, second)).toEqual([])
  for (const bench of [a, b, c]) bench.unlink(d)
  run(LEASE_MS * 0.6, a, b, c)
  expect(tokens(a, second)).toEqual([])
  // The manual promises the next holder within 1.4 lease times.
  run(LEASE_MS * 0.8, a, b, c)
  expect(tokens(a, second)).toHaveLength(1)
  expect(tokens(a, second)[0]).toBeGreaterThan(token)
})

it('grants no lease to another candidate for a lease time after all voters have restarted', () => {
  const [a, b, c, d] = voters()
  const first = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  expect(tokens(d, first)).toHaveLength(1)
  const restarted = [a, b, c].map(
    ({ name, records, wallMs }) => new ReplicaBench(name, { log: records, wallMs, randomSeed: 1 }),
  )
  for (const bench of restarted) bench.sync()
  linkAll(...restarted)
  run(500, ...restarted)
  const [next] = restarted
  const second = next?.compete('job', LEASE_MS) ?? 0
  run(LEASE_MS * 0.9, ...restarted)
  expect(next && tokens(next, second)).toEqual([])
  run(LEASE_MS * 0.5, ...restarted)
  expect(next && tokens(next, second)).toHaveLength(1)
})

it('completes a replacement only when the new voter answers under its current incarnation', () => {
  const [a, b, c, d] = voters()
  const op = a.command({ kind: 'replaceVoter', former: 'c', next: 'd' })
  const hasEnded = (): boolean => a.done.includes(op)
  const holder = (): { node: string; incarnation: number } | undefined => a.replica.voting.election.seats.holders[2]
  for (let round = 0; holder()?.node === 'c' && round < 100; round++) {
    deliverOnce(a, b, c)
    for (const bench of [a, b, c]) bench.sync()
  }
  expect(holder()?.node).toBe('d')
  const questions = a.sent.flatMap(({ to, message: { body } }) =>
    to.includes('d') && body.kind === 'election' && body.message.kind === 'query' ? [body.message] : [],
  )
  expect(questions).toHaveLength(1)
  for (const { name, candidate, attempt, sentMs } of questions) {
    const { seats } = a.replica.voting.election
    const incarnation = (holder()?.incarnation ?? 0) - 1
    const vote = {
      isVote: false,
      number: 0,
      freeInMs: 0,
      holder: undefined,
      state: undefined,
      seat: 2,
      incarnation,
      seats,
    }
    const answer = { kind: 'held', name, candidate, attempt, sentMs, ...vote } as const
    a.receive(d, { kind: 'election', message: answer })
  }
  expect(hasEnded()).toBe(false)
  run(2_000, a, b, c, d)
  expect(hasEnded()).toBe(true)
})

it.each([0, 1, 2, 3, 4, 5, 6])('has voters when two nodes name them %i messages apart', (rounds) => {
  const benches = cluster(['a', 'b', 'c'] as const)
  const [a, b] = benches
  const name = (bench: ReplicaBench): number =>
    bench.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  const first = name(a)
  for (let i = 0; i < rounds; i++) {
    deliverOnce(...benches)
    for (const bench of benches) bench.sync()
  }
  const second = name(b)
  run(3_000, ...benches)
  expect(a.done).toContain(first)
  expect(b.done).toContain(second)
  const op = a.compete('job', LEASE_MS)
  run(1_000, ...benches)
  expect(tokens(a, op)).toHaveLength(1)
})

it('refuses a replacement if too few voters are available for the recovery of the seat', () => {
  const [a, b, c, d] = voters()
  for (const bench of [a, b, d]) bench.unlink(c)
  const op = a.command({ kind: 'replaceVoter', former: 'b', next: 'd' })
  run(LEASE_MS, a, b, d)
  expect(a.refusals).toEqual([{ op, code: 'ERR_NO_MAJORITY' }])
  expect(a.replica.voting.election.seats.holders.map(({ node }) => node)).toEqual(['a', 'b', 'c'])
})

it('grants no lease for the longest lease time after a `voters set --again`, and then a greater token', () => {
  const [a, b, c, d] = voters()
  const first = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  a.command({ kind: 'nameVoters', nodes: ['b'], isAgain: true })
  run(500, a, b, c)
  const second = a.compete('job', LEASE_MS)
  run(60_000, a, b, c)
  expect(tokens(a, second)).toEqual([])
  run(20_000, a, b, c)
  expect(tokens(a, second)[0]).toBeGreaterThan(tokens(d, first)[0] ?? 0)
})

it('offers a free lease to an active candidate, skipping those that stopped retrying', () => {
  const [a, b, c, d] = voters()
  const first = a.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  for (let i = 0; i < 100; i++) d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  for (const bench of [a, b, c]) bench.unlink(d)
  const next = b.compete('job', LEASE_MS)
  run(LEASE_MS, a, b, c)
  a.step({ kind: 'resign', op: first })
  run(200, a, b, c)
  expect(tokens(b, next)).toHaveLength(1)
})

it('ignores votes that were queued while the machine was suspended', () => {
  const [a, b, c, d] = voters()
  const op = d.compete('job', LEASE_MS)
  for (const bench of [a, b, c]) bench.sent = []
  deliverOnce(d, a, b, c)
  for (const bench of [a, b, c]) bench.sync()
  // Its monotonic clock has stood still.
  d.wallMs += 3_600_000
  deliverOnce(a, b, c, d)
  expect(d.leaseEvents.filter((one) => one.op === op && one.event.kind === 'held')).toEqual([])
})

it('frees a lease as soon as a holder that resigned without any link has reconnected', () => {
  const [a, b, c, d] = voters()
  const first = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  const second = a.compete('job', LEASE_MS)
  isolate(d, a, b, c)
  d.step({ kind: 'resign', op: first })
  run(300, a, b, c, d)
  expect(tokens(a, second)).toEqual([])
  linkAll(a, b, c, d)
  run(200, a, b, c, d)
  expect(tokens(a, second)).toHaveLength(1)
})

it('tells a watcher the token of the holder without delay, whatever other leases that node has', () => {
  const [a, b, c, d] = voters()
  // The second grant of a name has a greater token than the first grant of another.
  const former = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  d.step({ kind: 'resign', op: former })
  d.compete('other', LEASE_MS)
  const holder = d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  a.step({ kind: 'watchLease', op: 99, name: 'job' })
  run(100, a, b, c, d)
  const [token] = tokens(d, holder)
  expect(a.leaseEvents).toEqual([{ op: 99, event: { kind: 'leader', holder: 'd', token } }])
})

it('offers a lease to the next waiter at once when the one that it is reserved for resigns', () => {
  const [a, b, c, d] = voters()
  const holder = a.compete('job', 60_000)
  run(200, a, b, c, d)
  const impatient = a.compete('job', 60_000)
  run(200, a, b, c, d)
  const patient = d.compete('job', 60_000)
  run(200, a, b, c, d)
  a.step({ kind: 'resign', op: holder })
  a.step({ kind: 'resign', op: impatient })
  run(100, a, b, c, d)
  expect(tokens(d, patient)).toHaveLength(1)
})

it('frees the votes that slow disks have delayed past a round, when their candidate resigns', () => {
  const [a, b, c, d] = voters()
  const impatient = d.compete('job', LEASE_MS)
  for (let ms = 0; ms < LEASE_MS / 2; ms += 100) {
    for (const bench of [a, b, c, d]) bench.advance(100)
    deliverAll(a, b, c, d)
  }
  d.step({ kind: 'resign', op: impatient })
  run(100, a, b, c, d)
  const next = a.compete('job', LEASE_MS)
  run(100, a, b, c, d)
  expect(tokens(a, next)).toHaveLength(1)
})

it('keeps a resumed lease when the first save of the former node arrives late', () => {
  const [a, b, c, d] = voters()
  d.step({ kind: 'compete', op: 90, name: 'job', leaseMs: LEASE_MS, isRemote: true })
  run(200, a, b, c, d)
  const [held] = d.leaseEvents.flatMap(({ event }) => (event.kind === 'held' ? event : []))
  const { token = 0, attempt = 0 } = held ?? {}
  a.step({ kind: 'compete', op: 91, name: 'job', leaseMs: LEASE_MS, resumes: { attempt, token, generation: 1 } })
  run(200, a, b, c, d)
  d.step({ kind: 'saveLease', op: 90, value: Buffer.from('late') })
  run(LEASE_MS / 2, a, b, c, d)
  expect(new Set(a.leaseEvents.map(({ event }) => event.kind))).toEqual(new Set(['resumed', 'renewed']))
})

it('reports a tombstone that was saved since the grant to a resumed candidate', () => {
  const [a, b, c, d] = voters()
  d.step({ kind: 'compete', op: 90, name: 'job', leaseMs: LEASE_MS, isRemote: true })
  run(200, a, b, c, d)
  const [held] = d.leaseEvents.flatMap(({ event }) => (event.kind === 'held' ? event : []))
  const { token = 0, attempt = 0 } = held ?? {}
  d.step({ kind: 'saveLease', op: 90, value: TOMBSTONE })
  run(200, a, b, c, d)
  a.step({ kind: 'compete', op: 91, name: 'job', leaseMs: LEASE_MS, resumes: { attempt, token, generation: 1 } })
  run(200, a, b, c, d)
  expect(a.leaseEvents[0]?.event).toMatchObject({ kind: 'resumed', state: undefined, isDeleted: true })
})

it.each([0, 1])('keeps a released lease free when a resumption arrives after %i further holders', (holders) => {
  const benches = voters()
  const [a, b, , d] = benches
  a.step({ kind: 'compete', op: 90, name: 'job', leaseMs: LEASE_MS, isRemote: true })
  run(200, ...benches)
  const [held] = a.leaseEvents.flatMap(({ event }) => (event.kind === 'held' ? event : []))
  const { token = 0, attempt = 0 } = held ?? {}
  a.step({ kind: 'releaseLease', name: 'job', attempt })
  run(200, ...benches)
  for (let holder = 0; holder < holders; holder++) {
    const op = b.compete('job', LEASE_MS)
    run(200, ...benches)
    b.step({ kind: 'resign', op })
    run(200, ...benches)
  }
  d.step({ kind: 'compete', op: 91, name: 'job', leaseMs: LEASE_MS, resumes: { attempt, token, generation: 1 } })
  run(200, ...benches)
  const next = b.compete('job', LEASE_MS)
  run(200, ...benches)
  expect(tokens(b, next)).toHaveLength(1)
})

/** Cuts off a holder whose last save reaches only its own voter. Reconnects it once the call 90 at a has the lease. */
function withStraySave(confirmed: string | undefined): ReturnType<typeof voters> {
  const benches = voters()
  const [a, b, c, d] = benches
  const op = c.compete('job', LEASE_MS)
  run(200, ...benches)
  if (confirmed !== undefined) c.step({ kind: 'saveLease', op, value: Buffer.from(confirmed) })
  run(200, ...benches)
  isolate(c, a, b, d)
  c.step({ kind: 'saveLease', op, value: Buffer.from('stray') })
  c.sync()
  c.sent = []
  a.step({ kind: 'compete', op: 90, name: 'job', leaseMs: LEASE_MS })
  run(LEASE_MS * 1.4, a, b, d)
  run(LEASE_MS * 1.4, c)
  c.sent = []
  linkAll(...benches)
  run(LEASE_MS, ...benches)
  return benches
}

it.each(['confirmed', undefined])('keeps a lease when an unconfirmed save of its predecessor turns up: %s', (state) => {
  const [a] = withStraySave(state)
  expect(new Set(a.leaseEvents.map(({ event }) => event.kind))).toEqual(new Set(['waiting', 'held', 'renewed']))
})

it('prefers the save of a holder to an unconfirmed one of its predecessor', () => {
  const [a, b, c, d] = withStraySave('confirmed')
  a.step({ kind: 'saveLease', op: 90, value: Buffer.from('later') })
  run(200, a, b, c, d)
  a.step({ kind: 'resign', op: 90 })
  d.compete('job', LEASE_MS)
  run(200, a, b, c, d)
  const states = d.leaseEvents.flatMap(({ event }) => (event.kind === 'held' ? Buffer.from(event.state ?? []) : []))
  expect(states.map(String)).toEqual(['later'])
})
