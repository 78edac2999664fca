/** Agreed calls step by step: what their callers hear. The simulator breaks each rule of the protocol. */

import { describe, expect, it, vi } from 'vitest'
import { liveEntry, type Version } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import { latePrior } from '../../../src/core/model/late-write.ts'
import type { Put } from '../../../src/core/model/write-request.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import { cluster, isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { deliverAll, deliverSent, linkAll, passTime, ReplicaBench } from '../replica-bench.ts'
import { create, outcome, voters, writeUnheard } from './agreed-bench.ts'

/** Rivals need steps that are finer than their random pauses. */
function runRivals(nodes: readonly ReplicaBench[]): void {
  for (let ms = 0; ms < 200; ms++) {
    for (const node of nodes) node.advance(1)
    deliverAll(...nodes)
    for (const node of nodes) node.sync()
  }
}

const votersOf = ({ replica }: ReplicaBench): readonly string[] =>
  replica.voting.election.seats.holders.map(({ node }) => node)

describe('an agreed write', () => {
  it('succeeds on exactly one of three nodes that create a key concurrently', () => {
    const nodes = voters()
    const ops = nodes.map((node) => node.agree('k', create('mine')))
    runRivals(nodes)
    const outcomes = nodes.map((node, at) => outcome(node, ops[at] ?? 0))
    expect(outcomes.sort()).toEqual(['ERR_VERSION_CHANGED', 'ERR_VERSION_CHANGED', 'mine'])
  })

  it('is denied by a voter that has yet to repeat an overtaken write of the key', () => {
    const [a, b, c] = voters()
    a.agree('k', create('agreed'))
    run(500, a, b, c)
    const { state } = b.replica
    const time = state.clock.now(b.wallMs)
    const late = liveEntry('k', time, c.origin, Buffer.from('older'), latePrior(time, hlcFromUnixMs(b.wallMs - 60_000)))
    a.agree('k', create('next'))
    b.sent = []
    state.merge([late], { wallMs: b.wallMs, monoMs: b.monoMs })
    for (const body of a.bodies('agreement')) b.receive(a, body)
    b.sync()
    expect(b.bodies('agreement').flatMap(({ messages }) => messages.map(({ kind }) => kind))).toContain('denial')
  })

  it('succeeds a minute after the voters have restarted with a corrected clock, even if no call was made since', () => {
    const former = voters()
    const { wallMs } = former[0]
    for (const node of former) node.wallMs += 3_600_000
    run(2_000, ...former)
    const nodes = former.map(({ name, records }) => ReplicaBench.ready(name, { log: records, wallMs }))
    linkAll(...nodes)
    run(2_000, ...nodes)
    for (const node of nodes) node.command({ kind: 'resetClock' })
    run(1_000, ...nodes)
    const [a = former[0]] = nodes
    run(65_000, ...nodes)
    const op = a.agree('k', create('v'))
    run(500, ...nodes)
    expect(outcome(a, op)).toBe('v')
  })

  it('succeeds immediately in a burst of more keys than the voters remember', () => {
    const nodes = cluster(['a', 'b', 'c'] as const, { replica: { grantedRangesKept: 3 } })
    const [a] = nodes
    a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
    run(500, ...nodes)
    const keys = Array.from({ length: 20 }, (_, at) => `k${at}`)
    const ops = keys.map((key) => a.agree(key, { ...create(key), key }))
    runRivals(nodes)
    expect(ops.map((op) => outcome(a, op))).toEqual(keys)
  })

  it("is not retried on the denial of the node's own voter before another voter can answer", () => {
    const [a, b, c] = voters()
    c.agree('k', create('c'))
    deliverSent(a, b, c)
    isolate(c, a, b)
    deliverAll(a, b)
    a.agree('k', create('a'))
    for (let ms = 0; ms < 9; ms++) a.advance(1)
    const sent = a.sent.flatMap(({ message: { body } }) => (body.kind === 'agreement' ? body.messages : []))
    expect(sent.map(({ kind }) => kind)).toEqual(['ask'])
  })

  it('is not retried on the denial of a near voter before a slower one, which it needs too, can answer', () => {
    const [a, b, c, d] = cluster(['a', 'b', 'c', 'd'] as const)
    a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
    run(500, a, b, c, d)
    c.agree('k', create('c'))
    deliverSent(a, b, c, d)
    isolate(c, a, b, d)
    deliverAll(a, b, d)
    d.agree('k', create('d'))
    deliverAll(a, d)
    for (let ms = 0; ms < 9; ms++) d.advance(1)
    expect(d.sent.filter(({ message }) => message.body.kind === 'agreement')).toEqual([])
    run(3_000, a, b, d)
    expect(a.read('k')).toBe('d')
  })

  it('whose condition fails waits only briefly for a silent third voter, even after many timeouts', () => {
    const [a, b, c] = voters()
    const op = 9_999
    a.step({ kind: 'agree', op, key: 'k', changes: [create('late')], withinMs: 60_000 })
    const isAsking = () =>
      a.sent.some(({ message: { body } }) => body.kind === 'agreement' && body.messages.at(-1)?.kind === 'ask')
    for (let ms = 0; ms < 20_000 || !isAsking(); ms += 100) {
      a.sent.push(...a.sent.splice(0).filter(({ message }) => message.body.kind !== 'agreement'))
      deliverAll(a, b, c)
      for (const node of [a, b, c]) node.sync()
      for (const node of [a, b, c]) node.advance(100)
    }
    // The voter b grants the range before it has this value, so only c could save the confirmation.
    a.write('k', 'v')
    run(400, a, b)
    expect(outcome(a, op)).toBe('ERR_VERSION_CHANGED')
  })

  it('waits for the disks of a quorum', () => {
    const [a, b, c] = voters()
    const op = a.agree('k', create('v'))
    deliverAll(a, b, c)
    b.sync()
    deliverAll(a, b, c)
    expect(a.read('k')).toBe('v')
    expect(outcome(a, op)).toBeUndefined()
    c.sync()
    deliverAll(a, b, c)
    expect(outcome(a, op)).toBe('v')
  })

  it('writes nothing on the minority side of a partition, and succeeds on the other', () => {
    const [a, b, c] = voters()
    isolate(c, a, b)
    const [alone, together] = [c.agree('k', create('c')), a.agree('k', create('a'))]
    run(5_100, a, b)
    run(5_100, c)
    expect(outcome(c, alone)).toBe('ERR_NO_MAJORITY')
    expect(c.read('k')).toBeUndefined()
    expect(outcome(a, together)).toBe('a')
  })

  it('succeeds in a later range if its confirmations were lost', () => {
    const [a, b, c] = voters()
    const op = writeUnheard(a, b, c)
    isolate(a, b, c)
    run(1_500, a)
    linkAll(a, b, c)
    run(1_000, a, b, c)
    expect(outcome(a, op)).toBe('a')
    expect(b.read('k')).toBe('a')
  })

  it('may have been applied if another write has replaced it meanwhile', () => {
    const [a, b, c] = voters()
    const op = writeUnheard(a, b, c)
    isolate(a, b, c)
    const other = b.agree('k', create('b'))
    run(1_500, b, c)
    passTime(1_500, a)
    linkAll(a, b, c)
    run(1_000, a, b, c)
    expect(outcome(a, op)).toBe('ERR_NO_MAJORITY?')
    expect(outcome(b, other)).toBe('b')
    expect(a.read('k')).toBe('b')
  })

  it.each([
    [false, 'v'],
    [true, undefined],
  ])('whose condition fails with failsEarly %s leaves %s after a plain delete elsewhere', (failsEarly, left) => {
    const [a, b, c] = voters()
    isolate(c, a, b)
    a.agree('k', create('v'))
    run(100, a, b)
    run(200, c)
    // Only an unfinished range makes a failed condition write the value back.
    a.agree('k', { ...create('never'), ifVersion: { time: 1, origin: a.origin } })
    deliverSent(a, b)
    isolate(a, b, c)
    a.write('k')
    c.step({ kind: 'agree', op: 100, key: 'k', changes: [create('rival')], withinMs: 5_000, failsEarly })
    c.step({ kind: 'turn' })
    run(2_000, b, c)
    linkAll(a, b, c)
    run(2_000, a, b, c)
    expect(outcome(c, 100)).toBe('ERR_VERSION_CHANGED')
    expect(b.read('k')).toEqual(left)
  })

  it('takes two round trips', () => {
    const nodes = voters()
    const [a] = nodes
    const op = a.agree('k', create('v'))
    for (let way = 0; way < 4; way++) {
      deliverSent(...nodes)
      for (const node of nodes) node.sync()
    }
    expect(outcome(a, op)).toBe('v')
  })

  it('is refused while 1,000 calls wait for its key', () => {
    const [a, b, c] = voters()
    isolate(a, b, c)
    const ops = Array.from({ length: 1_001 }, () => a.agree('k', create('v')))
    expect(a.refusals).toEqual([{ op: ops.at(-1), code: 'ERR_OVERLOADED' }])
  })

  it('waits at most ten minutes for the voters', () => {
    const [a, b, c] = voters()
    isolate(a, b, c)
    a.step({ kind: 'agree', op: 100, key: 'k', changes: [create('v')], withinMs: 3_600_000 })
    a.advance(599_000)
    expect(outcome(a, 100)).toBeUndefined()
    a.advance(1_000)
    expect(outcome(a, 100)).toBe('ERR_NO_MAJORITY')
  })

  it('is refused for a merged value', () => {
    const [a] = voters()
    a.change({ kind: 'add', key: 'k', element: '', by: 1 })
    expect(outcome(a, a.agree('k', create('v')))).toBe('ERR_INVALID_ARGUMENT')
  })

  it('is rejected without effect when its node shuts down, so that the client can retry elsewhere', () => {
    const [a] = voters()
    const op = a.agree('k', create('v'))
    a.step({ kind: 'handOver', op: 99 })
    expect(outcome(a, op)).toBe('ERR_NOT_READY')
  })
})

describe('the version of a value', () => {
  function versionAt(node: ReplicaBench): Version {
    const { time = 0, origin = '' } = node.replica.store.held('k') ?? {}
    return { time, origin }
  }

  /** Only a and b have the lock, and a is cut off. So the calls of b need the vote of c, which lacks it. */
  function lockOfBareMajority(): readonly [ReplicaBench, ReplicaBench, ReplicaBench, Version] {
    const [a, b, c] = voters()
    isolate(c, a, b)
    a.agree('k', create('held'))
    run(100, a, b)
    isolate(a, b, c)
    return [a, b, c, versionAt(a)]
  }

  /** Makes a call at b before c has heard of the lock, and runs both until it ends. */
  function call(b: ReplicaBench, c: ReplicaBench, changes: readonly Put[]): string | undefined {
    for (const node of [b, c]) node.sent = []
    const op = b.agree('k', ...changes)
    for (let ms = 0; ms < 2_000 && outcome(b, op) === undefined; ms++) {
      deliverSent(b, c)
      for (const node of [b, c]) node.sync()
      if (ms > 10) for (const node of [b, c]) node.advance(1)
    }
    return outcome(b, op)
  }

  it('stays after a failed condition that needs a voter without the value', () => {
    const [, b, c, version] = lockOfBareMajority()
    expect(call(b, c, [create('rival')])).toBe('ERR_VERSION_CHANGED')
    expect(versionAt(b)).toEqual(version)
  })

  it('is replicated to a lagging voter before a failed condition returns', () => {
    const [, b, c, version] = lockOfBareMajority()
    call(b, c, [create('rival')])
    expect(versionAt(c)).toEqual(version)
  })

  it('stays after a read that needs a voter without the value', () => {
    const [, b, c, version] = lockOfBareMajority()
    expect(call(b, c, [])).toBe('held')
    expect(versionAt(b)).toEqual(version)
  })

  it('stays when a voter without the value remembers a call that was interrupted before the value was written', () => {
    const [a, b, c] = voters()
    const retried = a.agree('k', create('held'))
    deliverSent(a, c)
    isolate(c, a, b)
    run(1_500, a, b)
    passTime(1_500, c)
    expect(outcome(a, retried)).toBe('held')
    const version = versionAt(a)
    isolate(a, b, c)
    expect(call(b, c, [create('rival')])).toBe('ERR_VERSION_CHANGED')
    expect(versionAt(b)).toEqual(version)
  })

  it('stays when its own confirmations were lost', () => {
    const [a, b, c] = voters()
    const op = writeUnheard(a, b, c)
    const version = versionAt(a)
    deliverSent(a, b, c)
    for (const voter of [b, c]) voter.sync()
    isolate(a, b, c)
    run(1_500, a)
    linkAll(a, b, c)
    run(1_000, a, b, c)
    expect(a.agreed.get(op)).toMatchObject(version)
  })

  it('changes when a rival was cut off in its range, since a late write must lose', () => {
    const [a, b, c] = voters()
    a.agree('k', create('held'))
    run(100, a, b, c)
    const version = versionAt(a)
    c.agree('k', create('rival'))
    deliverSent(a, b, c)
    isolate(c, a, b)
    const op = b.agree('k')
    run(2_000, a, b)
    expect(outcome(b, op)).toBe('held')
    expect(versionAt(b).time).toBeGreaterThan(version.time)
  })
})

describe('a wrong clock', () => {
  it('of one voter does not make it confirm a write that a later range has missed', () => {
    const [a, b, c] = voters()
    const late = writeUnheard(a, b, c)
    a.sync()
    const delayed = a.sent.splice(0)
    run(1_200, b, c)
    const other = c.agree('k', create('c'))
    run(300, b, c)
    b.wallMs -= 120_000
    b.command({ kind: 'resetClock' })
    b.sync()
    b.agree('other', { ...create('b'), key: 'other' })
    b.sent = []
    for (const { to, message } of delayed) if (to.includes('b')) b.step({ kind: 'message', from: 'a', message })
    b.sync()
    deliverSent(a, b)
    expect(outcome(a, late)).toBeUndefined()
    expect(outcome(c, other)).toBe('c')
  })

  it('does not prolong the range of a lost coordinator, even if all hybrid clocks have followed it', () => {
    const [a, b, c] = voters()
    c.wallMs += 30_000
    run(1_500, a, b, c)
    c.agree('k', create('c'))
    deliverSent(a, b, c)
    isolate(c, a, b)
    const op = a.agree('k', create('a'))
    run(2_000, a, b)
    expect(outcome(a, op)).toBe('a')
  })
})

describe('an agreed read', () => {
  it('takes one round trip and writes nothing while the voters agree', () => {
    const [a, b, c] = voters()
    a.agree('k', create('v'))
    run(100, a, b, c)
    const [records, op] = [b.records.length, b.agree('k')]
    deliverSent(a, b, c)
    deliverSent(a, b, c)
    expect(outcome(b, op)).toBe('v')
    expect(b.records.length).toEqual(records)
  })

  it('overrides a late write even if the value has a newer touch', () => {
    const all = cluster(['a', 'b', 'c', 'd', 'e'] as const)
    const [a, b, c, d, e] = all
    a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
    run(500, ...all)
    writeUnheard(d, a, b, c)
    isolate(d, a, b, c, e)
    run(1_200, a, b, c, e)
    writeUnheard(e, a, b, c)
    isolate(e, a, b, c)
    for (const part of [[a, b, c], [d], [e]]) run(5_200, ...part)
    linkAll(a, b, c, d)
    run(500, a, b, c, d)
    a.write('k', undefined, 600_000)
    run(300, a, b, c, d)
    const op = b.agree('k')
    run(1_000, a, b, c, d)
    linkAll(...all)
    run(1_000, ...all)
    expect(outcome(b, op)).toBe('d')
    expect(b.read('k')).toBe('d')
  })

  it('finds a value expired by the fastest clock, although the clock of its node is right', () => {
    const [a, b, c] = voters()
    a.agree('k', { ...create('v'), ttlMs: 30_000 })
    run(100, a, b, c)
    c.wallMs += 45_000
    run(1_500, a, b, c)
    const op = a.agree('k')
    run(500, a, b, c)
    expect(outcome(a, op)).toBe('')
  })

  it('finds a write that its node has missed', () => {
    const [a, b, c] = voters()
    isolate(c, a, b)
    a.agree('k', create('v'))
    run(100, a, b)
    isolate(a, b, c)
    const op = c.agree('k')
    run(500, b, c)
    expect(outcome(c, op)).toBe('v')
  })
})

describe('a voter that cannot answer for a long time', () => {
  const LONG_MS = 5_000

  function send(from: ReplicaBench, to: ReplicaBench, message: AgreementMessage): void {
    const { state, voting } = from.replica
    to.receive(from, { kind: 'agreement', clock: state.clock.last, seats: voting.election.seats, messages: [message] })
  }

  it('denies only the recent requests when its freeze ends', () => {
    const [a, b, c] = voters()
    const freeze = vi.spyOn(a.replica.voting.election, 'mayGrant', 'get').mockReturnValue(false)
    const ask = (key: string): void => send(b, a, { kind: 'ask', key, attempt: 1, begin: undefined })
    ask('abandoned')
    run(LONG_MS, a, b, c)
    ask('recent')
    run(500, a, b, c)
    freeze.mockRestore()
    a.advance(100)
    expect(a.bodies('agreement').flatMap(({ messages }) => messages)).toMatchObject([{ kind: 'denial', key: 'recent' }])
  })

  it('answers only the recent requests for a confirmation when their write arrives', () => {
    const [a, b] = voters()
    b.write('k', 'v')
    const [push] = b.bodies('push')
    const version = b.replica.store.held('k')
    if (push === undefined || version === undefined) throw new Error('nothing was pushed')
    const confirm = (attempt: number): void => send(b, a, { kind: 'confirm', key: 'k', attempt, version })
    confirm(1)
    a.advance(LONG_MS)
    confirm(2)
    a.advance(100)
    a.receive(b, push)
    a.endTurn()
    a.sync()
    expect(a.bodies('agreement').flatMap(({ messages }) => messages)).toMatchObject([{ kind: 'confirmed', attempt: 2 }])
  })
})

describe('a cluster without voters', () => {
  it('selects the same three voters when several nodes need them concurrently', () => {
    const nodes = cluster(['d', 'c', 'b', 'a'])
    const ops = nodes.map((node) => node.agree('k', create('mine')))
    runRivals(nodes)
    expect(nodes.map(votersOf)).toEqual(nodes.map(() => ['a', 'b', 'c']))
    expect(nodes.filter((node, at) => outcome(node, ops[at] ?? 0) === 'mine')).toHaveLength(1)
  })

  it('selects three voters although one is dead, if it knew all members', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    run(15_000, a, b)
    const op = a.agree('k', create('v'))
    run(500, a, b)
    expect(outcome(a, op)).toBe('v')
    expect(votersOf(a)).toEqual(['a', 'b', 'c'])
  })

  it('selects no voters while two members are dead that did not know all members', () => {
    const [a, b, c, y, z] = cluster(['a', 'b', 'c', 'y', 'z'] as const)
    isolate(y, a, b, c)
    isolate(z, a, b, c)
    const d = ReplicaBench.ready('d')
    linkAll(a, b, c, d)
    run(15_000, a, b, c, d)
    const op = a.agree('k')
    run(5_100, a, b, c, d)
    expect(outcome(a, op)).toBe('ERR_NO_MAJORITY')
    expect(votersOf(a)).toEqual([])
  })

  it('selects no voters on the minority side of a partition', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(a, b, c)
    run(60_000, a)
    const op = a.agree('k')
    run(5_100, a)
    expect(outcome(a, op)).toBe('ERR_NO_MAJORITY')
    expect(votersOf(a)).toEqual([])
  })

  it('selects its only node as the voter, unless a seed is silent', () => {
    const node = ReplicaBench.ready('a', { replica: { seeds: ['ws://b'] } })
    const op = node.agree('k', create('v'))
    expect(votersOf(node)).toEqual([])
    node.dialSeed('ws://b', 'self')
    run(500, node)
    expect(outcome(node, op)).toBe('v')
    expect(votersOf(node)).toEqual(['a'])
  })
})

describe('a refresh', () => {
  const op = 1_000

  function refresh(node: ReplicaBench): void {
    node.step({ kind: 'agree', op, key: 'k', changes: [], withinMs: 5_000, isRefresh: true })
    node.step({ kind: 'turn' })
  }

  it('ends only when the node has the write that it missed', () => {
    const [a, b, c] = voters()
    isolate(c, a, b)
    a.agree('k', create('v'))
    run(500, a, b)
    refresh(c)
    expect(c.done).not.toContain(op)
    linkAll(a, b, c)
    run(500, a, b, c)
    expect(c.done).toContain(op)
    expect(c.read('k')).toBe('v')
  })

  it('writes nothing back, even if a range is open', () => {
    const [a, b, c] = voters()
    writeUnheard(a, b, c)
    isolate(a, b, c)
    refresh(b)
    run(2_000, b, c)
    expect(b.done).toContain(op)
    expect(b.replica.store.borrow('k')).toBeUndefined()
  })
})
