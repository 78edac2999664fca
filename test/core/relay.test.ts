/** Members without a link reach each other through a peer. */

import { describe, expect, it, vi } from 'vitest'
import type { Envelope } from '../../src/core/protocol/message.ts'
import { PREVIOUS_RELEASE } from '../../src/core/protocol/release.ts'
import { run } from './election/run-nodes.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from './replica-bench.ts'

const DIAL_ONLY = { replica: { address: '' } }
const ALL = { ack: 'all', withinMs: 10_000 } as const

/** Each pair is linked, and six seconds pass. */
function connect(...pairs: readonly (readonly [ReplicaBench, ReplicaBench])[]): readonly ReplicaBench[] {
  for (const pair of pairs) linkAll(...pair)
  const all = [...new Set(pairs.flat())]
  runHeartbeats(7, ...all)
  return all
}

function star(options = {}) {
  const hub = ReplicaBench.ready('hub')
  const [a, b] = [ReplicaBench.ready('a', options), ReplicaBench.ready('b', options)]
  return { hub, a, b, all: connect([hub, a], [hub, b]) }
}

/** The envelope in which `a` asks `b` for an acknowledgement, as the hub passes it on. */
function envelopeForB({ hub, a }: ReturnType<typeof star>): Envelope {
  a.writeAll([{ kind: 'put', key: 'k', value: Buffer.from('v') }], ALL)
  a.sync()
  deliverOnce(a, hub)
  return hub.bodies('envelope')[0] ?? expect.unreachable('the hub passes no envelope on')
}

describe.each([
  ['without an option', {}],
  ['with dialOnly', DIAL_ONLY],
])('two shops %s', (_, options) => {
  it('choose their hub as the relay', () => {
    expect(star(options).a.replica.routes.relayTo('b')).toBe('hub')
  })

  it("receive each other's writes after two hops", () => {
    const { a, b, all } = star(options)
    a.write('k', 'v')
    deliverOnce(...all)
    deliverOnce(...all)
    expect(b.read('k')).toBe('v')
  })

  it("receive each other's writes without a timer, even if a pull of the hub overtakes the push", () => {
    const { hub, a, b, all } = star(options)
    a.write('k', 'v')
    a.sync()
    const delayed = a.sent.splice(0)
    hub.command({ kind: 'sync', peer: 'a' })
    deliverAll(hub, a)
    expect(hub.read('k')).toBe('v')
    a.sent.push(...delayed)
    deliverAll(...all)
    expect(b.read('k')).toBe('v')
  })

  it("acknowledge each other's writes", () => {
    const { a, all } = star(options)
    a.writeAll([{ kind: 'put', key: 'k', value: Buffer.from('v') }], ALL)
    for (let round = 0; round < 3; round++) {
      for (const node of all) node.sync()
      deliverAll(...all)
    }
    expect(a.replies.at(-1)).toMatchObject({ acks: 3, isEnough: true })
  })

  it('can be synced by an operator', () => {
    const { a, all } = star(options)
    a.command({ kind: 'sync', peer: 'b' })
    deliverAll(...all)
    expect(a.reports.map(({ report }) => report.peer)).toEqual(['b'])
  })

  it.each([0, 0.99])('are fresh again after one has set its clock back while cut off, if chance gives %d', (chance) => {
    const { hub, a, b, all } = star(options)
    vi.spyOn(b.replica.options, 'rng').mockReturnValue(chance)
    unlinkAll(hub, a)
    a.wallMs -= 20_000
    runHeartbeats(30, ...all)
    linkAll(hub, a)
    runHeartbeats(30, ...all)
    expect(b.replica.stalenessMs({ wallMs: b.wallMs, monoMs: b.monoMs })).toBeLessThan(5_000)
  })

  it.each([
    ['ahead', 3_600_000],
    ['behind', -3_600_000],
  ])('outvote a clock that is %s together with the hub', (state, offMs) => {
    const { hub, b } = star(options)
    const wrong = ReplicaBench.ready('wrong', { ...options, wallMs: hub.wallMs + offMs })
    linkAll(hub, wrong)
    runHeartbeats(10, hub, b, wrong)
    expect(wrong.replica.clockSkewDetector.state).toBe(state)
  })

  it('trust their clocks if only that of the hub is wrong', () => {
    const { hub, a, all } = star(options)
    hub.wallMs -= 3_600_000
    runHeartbeats(5, ...all)
    expect(a.replica.clockSkewDetector).toMatchObject({ state: 'ok', dispute: undefined })
  })

  it('consider each other dead once they have lost the hub', () => {
    const { hub, a } = star(options)
    unlinkAll(hub, a)
    for (let second = 0; second < 40; second++) a.advance(1_000)
    expect(a.replica.members.get('b')?.status).toBe('dead')
  })
})

describe('a node', () => {
  it('is fresh again after two shops have set their clocks back, even if its line needs longer than a heartbeat', () => {
    const { hub, a, b, all } = star(DIAL_ONLY)
    const far = ReplicaBench.ready('far', { ...DIAL_ONLY, wallMs: hub.wallMs })
    linkAll(hub, far)
    runHeartbeats(7, ...all, far)
    for (const shop of [a, b]) unlinkAll(hub, shop)
    runHeartbeats(30, ...all, far)
    for (const shop of [a, b]) shop.wallMs -= 20_000
    for (const shop of [a, b]) linkAll(hub, shop)
    let onItsWay: typeof far.sent = []
    for (let second = 0; second < 30; second++) {
      for (const node of [...all, far]) node.advance(1_200)
      onItsWay = far.sent.splice(0, far.sent.length, ...onItsWay)
      deliverAll(...all, far)
      for (const node of [...all, far]) node.sync()
    }
    expect(far.replica.stalenessMs(far)).toBeLessThan(8_000)
  })

  it('learns from its relay of a forgotten run whose announcement was lost', () => {
    const { hub, a, all } = star(DIAL_ONLY)
    const other = ReplicaBench.ready('other', { wallMs: hub.wallMs })
    linkAll(hub, other)
    runHeartbeats(2, ...all, other)
    hub.receive(other, { kind: 'forgottenRuns', runs: ['gone/1/1/aaaaaaaaaa'] })
    hub.sent = []
    runHeartbeats(10, ...all, other)
    expect(a.replica.membership.forgottenRuns.all()).toEqual(['gone/1/1/aaaaaaaaaa'])
  })

  it('learns the release of a member from its envelope', () => {
    const nodes = star()
    const envelope = envelopeForB(nodes)
    nodes.b.receive(nodes.hub, { ...envelope, hello: { ...envelope.hello, release: PREVIOUS_RELEASE } })
    expect(nodes.b.replica.metMembers.releaseOf('a')).toBe(PREVIOUS_RELEASE)
  })

  it('drops the facts of a forgotten member', () => {
    const { hub, a, b } = star()
    unlinkAll(hub, a)
    hub.receive(b, { kind: 'forgottenRuns', runs: [a.origin] })
    runHeartbeats(1, hub, b)
    expect(hub.replica.metMembers.has('a')).toBe(false)
  })

  it('lists no links in a full mesh', () => {
    const { a, b, all } = star()
    linkAll(a, b)
    runHeartbeats(2, ...all)
    for (let second = 0; second < 12; second++) {
      for (const node of all) node.advance(1_000)
      expect(all.flatMap((node) => node.bodies('links'))).toEqual([])
      deliverAll(...all)
    }
  })

  it('is no longer served once it has all its links', () => {
    const { hub, a, b, all } = star()
    linkAll(a, b)
    runHeartbeats(1, ...all)
    expect([...hub.replica.routes.served]).toEqual([])
  })

  it('takes a second relay for the members that the first cannot reach', () => {
    const [left, right, a, b, c] = ['left', 'right', 'a', 'b', 'c'].map((name) => ReplicaBench.ready(name))
    if (!(left && right && a && b && c)) return expect.unreachable()
    const all = connect([left, right], [left, a], [right, b], [left, c], [right, c])
    runHeartbeats(8, ...all)
    expect(c.replica.routes.relays.toSorted()).toEqual(['left', 'right'])
    expect([...a.replica.routes.unreachable]).toEqual(['b'])
  })
})

describe('voters in shops', () => {
  const votersOf = ({ replica }: ReplicaBench): readonly string[] =>
    replica.voting.election.seats.holders.map(({ node }) => node).sort()

  it('grow from one to three, although the other shop has sent nothing since the voter has restarted', () => {
    const { hub, a, b, all } = star()
    a.command({ kind: 'nameVoters', nodes: ['a'], isAgain: false })
    run(1_000, ...all)
    unlinkAll(hub, a)
    const restarted = ReplicaBench.ready('a', { log: a.records, wallMs: a.wallMs })
    linkAll(hub, restarted)
    runHeartbeats(7, hub, restarted, b)
    expect(votersOf(hub)).toEqual(['a'])
    restarted.command({ kind: 'autoVoters' })
    run(15_000, hub, restarted, b)
    expect(votersOf(hub)).toEqual(['a', 'b', 'hub'])
  })

  it('leave a change of the voters to their hub', () => {
    const { hub, a, all } = star(DIAL_ONLY)
    const step = vi.spyOn(a, 'step')
    hub.agree('k')
    run(3_000, ...all)
    const leaders = step.mock.calls.flatMap(([input]) => {
      if (input.kind !== 'message' || input.message.body.kind !== 'election') return []
      return input.message.body.message.kind === 'snapshotQuery' ? [input.from] : []
    })
    expect(votersOf(hub)).toEqual(['hub'])
    expect(leaders).toContain('hub')
  })

  it('accept a write a minute after they have restarted with corrected clocks', () => {
    const former = star()
    const { wallMs } = former.hub
    const third = ReplicaBench.ready('c', { wallMs })
    linkAll(former.hub, third)
    runHeartbeats(7, ...former.all, third)
    former.hub.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
    run(500, ...former.all, third)
    for (const node of [...former.all, third]) node.wallMs += 3_600_000
    runHeartbeats(2, ...former.all, third)

    const restart = ({ name, records }: ReplicaBench) => ReplicaBench.ready(name, { log: records, wallMs })
    const hub = restart(former.hub)
    const all = connect([hub, restart(former.a)], [hub, restart(former.b)], [hub, restart(third)])
    for (const node of all) node.command({ kind: 'resetClock' })
    runHeartbeats(60, ...all)
    const op = hub.agree('k', { kind: 'put', key: 'k', value: Buffer.from('v') })
    run(500, ...all)
    expect(hub.agreed.has(op)).toBe(true)
  })
})

describe('an envelope', () => {
  const answers = (node: ReplicaBench): number => {
    node.sync()
    return node.bodies('envelope').length
  }
  const query = (envelope: Envelope): Envelope => ({
    ...envelope,
    message: { ...envelope.message, body: { kind: 'durabilityQuery', number: 1, writes: [] } },
  })

  it('is answered through the relay', () => {
    const nodes = star()
    nodes.b.receive(nodes.hub, query(envelopeForB(nodes)))
    expect(answers(nodes.b)).toBe(1)
  })

  it('is ignored by another run of its receiver', () => {
    const nodes = star()
    nodes.b.receive(nodes.hub, { ...query(envelopeForB(nodes)), to: ['b/9/1/aaaaaaaaaa'] })
    expect(answers(nodes.b)).toBe(0)
  })

  it('is ignored once its author has a later run', () => {
    const nodes = star()
    const { hub, a, b } = nodes
    const envelope = query(envelopeForB(nodes))
    const { heartbeat } = ReplicaBench.ready('a', { log: a.records }).replica
    b.receive(hub, { kind: 'gossip', updates: [{ heartbeat, status: 'alive', suspectedBy: '' }] })
    b.receive(hub, envelope)
    expect(answers(b)).toBe(0)
  })

  it('is not passed on a second time', () => {
    const nodes = star()
    const { hub, b } = nodes
    const envelope = envelopeForB(nodes)
    b.receive(hub, { ...envelope, to: [hub.origin] })
    expect(b.bodies('envelope')).toEqual([])
  })
})
