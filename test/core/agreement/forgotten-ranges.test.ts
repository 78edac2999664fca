/** What an agreed read writes after the voters have restarted: nothing, unless a forgotten write could contradict it. */

import { describe, expect, it } from 'vitest'
import { valueVersionOf } from '../../../src/core/model/entry.ts'
import type { Put } from '../../../src/core/model/write-request.ts'
import { PREVIOUS_RELEASE } from '../../../src/core/protocol/release.ts'
import { cluster, isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { type BenchOptions, deliverSent, linkAll, passTime, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { create, readAgreed, voters } from './agreed-bench.ts'

/** Enough for the settled time to pass the writes so far. */
const SETTLING_HEARTBEATS = 12

/** The voters a, b and c, and the nodes x and y. The voters restart together, and so can vote again. */
class Cluster {
  voters: readonly ReplicaBench[]
  readonly x: ReplicaBench
  readonly y: ReplicaBench
  readonly #logs = new Map<string, NonNullable<BenchOptions['log']>>()

  constructor() {
    const [a, b, c, x, y] = cluster(['a', 'b', 'c', 'x', 'y'] as const)
    a.command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
    run(500, a, b, c, x, y)
    this.voters = [a, b, c]
    this.x = x
    this.y = y
  }

  get a(): ReplicaBench {
    return this.voters[0] as ReplicaBench
  }

  get all(): readonly ReplicaBench[] {
    return [...this.voters, this.x, this.y]
  }

  settle(): void {
    run(200, ...this.all)
    runHeartbeats(SETTLING_HEARTBEATS, ...this.all)
  }

  /** The other nodes reach nobody meanwhile. */
  run(ms: number, ...others: readonly ReplicaBench[]): void {
    run(ms, ...this.voters, ...others)
    for (const node of [this.x, this.y]) if (!others.includes(node)) run(ms, node)
  }

  cutOff(node: ReplicaBench): void {
    isolate(node, ...this.all.filter((other) => other !== node))
  }

  /** The node gets a range and writes, but no other node hears of it. Its call fails. */
  interrupt(node: ReplicaBench, change: Parameters<ReplicaBench['agree']>[1]): void {
    node.step({ kind: 'agree', op: 1_000, key: 'k', changes: [change], withinMs: 100 })
    node.step({ kind: 'turn' })
    const former = node.replica.store.held('k')
    deliverSent(node, ...this.voters)
    deliverSent(node, ...this.voters)
    expect(node.replica.store.held('k')).not.toEqual(former)
    for (const other of this.all) node.unlink(other)
    for (const voter of this.voters) voter.unlink(node)
    node.sent = []
    node.sync()
  }

  restartVoters(): void {
    for (const { name, records } of this.voters) this.#logs.set(name, [...(this.#logs.get(name) ?? []), ...records])
    this.voters = this.voters.map(({ name, wallMs }) =>
      ReplicaBench.ready(name, { log: this.#logs.get(name) ?? [], wallMs }),
    )
    for (const voter of this.voters) voter.failDials()
    for (const node of [this.x, this.y]) {
      passTime(100, node)
      for (const voter of this.voters) node.unlink(voter)
    }
    linkAll(...this.voters)
    this.run(4_000)
  }

  read(): string | undefined {
    return readAgreed(this.a, ...this.voters.slice(1))
  }

  heal(): void {
    linkAll(...this.all)
    run(3_000, ...this.all)
  }
}

function swap(node: ReplicaBench, text: string): Put {
  const held = node.replica.store.held('k')
  return { ...create(text), ifVersion: held === undefined ? null : valueVersionOf(held) }
}

describe('a read after a restart of the voters, while a member is away,', () => {
  const BEFORE: Record<string, (nodes: Cluster) => void> = {
    'was never written': () => {},
    'has a plain value': ({ a }) => a.write('k', 'old'),
    'has a plain value that expires later': ({ a }) => a.write('k', 'old', 600_000),
    'has a plain tombstone': ({ a }) => a.write('k'),
  }

  it.each(Object.entries(BEFORE))('spares the put of that member if the key %s', (_, prepare) => {
    const nodes = new Cluster()
    // Garbage raises the collection floor.
    nodes.a.write('other')
    nodes.settle()
    nodes.a.write('other')
    runHeartbeats(4, ...nodes.all)
    nodes.cutOff(nodes.x)
    prepare(nodes)
    nodes.run(200)
    nodes.x.write('k', 'new')
    nodes.restartVoters()
    expect(nodes.read()).toBeDefined()
    nodes.heal()
    expect(nodes.a.read('k')).toBe('new')
  })

  it('overrides an interrupted renewal of a plain value that it finds expired', () => {
    const nodes = new Cluster()
    nodes.a.write('k', 'old', 3_000)
    nodes.run(200, nodes.x, nodes.y)
    nodes.interrupt(nodes.x, swap(nodes.x, 'renewed'))
    nodes.restartVoters()
    expect(nodes.read()).toBe('')
    nodes.heal()
    expect(nodes.a.read('k')).toBeUndefined()
  })

  function settledValue(): Cluster {
    const nodes = new Cluster()
    nodes.a.agree('k', create('old'))
    nodes.settle()
    nodes.cutOff(nodes.x)
    nodes.restartVoters()
    return nodes
  }

  it('keeps the version of a settled agreed value', () => {
    const nodes = settledValue()
    const entry = nodes.a.replica.store.held('k')
    expect(nodes.read()).toBe('old')
    expect(nodes.a.replica.store.held('k')).toEqual(entry)
  })

  it('keeps that version even at a node that has just joined', () => {
    const nodes = settledValue()
    const entry = nodes.a.replica.store.held('k')
    const joined = ReplicaBench.ready('z', { wallMs: nodes.a.wallMs })
    linkAll(joined, ...nodes.voters)
    run(2_000, joined, ...nodes.voters)
    expect(readAgreed(joined, ...nodes.voters)).toBe('old')
    expect(joined.replica.store.held('k')).toEqual(entry)
  })

  it('overrides a forgotten renewal of a settled value that it finds expired', () => {
    const nodes = new Cluster()
    nodes.a.agree('k', { ...create('old'), ttlMs: 17_000 })
    nodes.settle()
    nodes.interrupt(nodes.x, swap(nodes.x, 'renewed'))
    nodes.restartVoters()
    expect(nodes.read()).toBe('')
    nodes.heal()
    expect(nodes.a.read('k')).toBeUndefined()
  })

  it.each([
    ['a put', (node: ReplicaBench) => swap(node, 'first'), 'first'],
    ['a delete', () => ({ kind: 'delete', key: 'k' }) as const, ''],
  ])('overrides a forgotten write that has missed %s, which was interrupted too', (_, first, found) => {
    const nodes = new Cluster()
    nodes.a.agree('k', create('old'))
    nodes.settle()
    nodes.interrupt(nodes.y, first(nodes.y))
    nodes.run(1_200)
    nodes.interrupt(nodes.x, swap(nodes.x, 'second'))
    nodes.restartVoters()
    linkAll(nodes.y, ...nodes.voters)
    nodes.run(2_000, nodes.y)
    expect(nodes.read()).toBe(found)
    nodes.heal()
    expect(nodes.read()).toBe(found)
  })

  it('does not keep the retry of a forgotten write from winning over it', () => {
    const nodes = new Cluster()
    nodes.a.agree('k', create('old'))
    nodes.settle()
    nodes.interrupt(nodes.x, swap(nodes.x, 'forgotten'))
    nodes.restartVoters()
    expect(nodes.read()).toBe('old')
    nodes.a.agree('k', swap(nodes.a, 'retried'))
    nodes.run(500)
    nodes.heal()
    expect(nodes.read()).toBe('retried')
  })
})

describe('the settled time', () => {
  it('does not pass a value while a write that has missed it is withheld', () => {
    const nodes = new Cluster()
    const { x, y } = nodes
    nodes.interrupt(y, create('first'))
    const { time } = y.replica.store.held('k') ?? { time: 0 }
    nodes.run(3_000, x)
    nodes.interrupt(x, create('second'))
    linkAll(...nodes.all)
    // The others get everything from x but its write.
    for (let ms = 0; ms < 15_000; ms += 100) {
      for (const node of nodes.all) node.advance(100)
      for (let round = 0; round < 6; round++) {
        x.sent = x.sent.filter(({ message }) => !JSON.stringify(message.body).includes('"key":"k"'))
        deliverSent(...nodes.all)
        for (const node of nodes.all) node.sync()
      }
    }
    expect(nodes.a.read('k')).toBe('first')
    expect(nodes.a.replica.stableTime()).toBeGreaterThan(time)
    expect(nodes.a.replica.state.settled.time).toBeLessThan(time)
  })

  it('stands still at a node that has forgotten most voters', () => {
    const [a, b, c] = voters()
    isolate(a, b, c)
    runHeartbeats(10, a)
    const { time } = a.replica.state.settled
    for (const { name } of [b, c]) a.command({ kind: 'forget', name })
    runHeartbeats(SETTLING_HEARTBEATS, a)
    expect(a.replica.stableTime()).toBeGreaterThan(time)
    expect(a.replica.state.settled.time).toBe(time)
  })

  it('starts over when the clock is set back', () => {
    const nodes = voters()
    const [a] = nodes
    runHeartbeats(SETTLING_HEARTBEATS, ...nodes)
    expect(a.replica.state.settled.time).toBeGreaterThan(0)
    a.wallMs -= 120_000
    a.command({ kind: 'resetClock' })
    expect(a.replica.state.settled.time).toBe(0)
  })

  it('is not logged while nothing is written', () => {
    const nodes = voters()
    const [a] = nodes
    a.write('k')
    runHeartbeats(2 * SETTLING_HEARTBEATS, ...nodes)
    const { length } = a.records
    runHeartbeats(SETTLING_HEARTBEATS, ...nodes)
    expect(a.records.slice(length).filter(({ kind }) => kind === 'memberNotes')).toEqual([])
  })
})

describe('a node of the previous release', () => {
  function besideOlderNode(): readonly [ReplicaBench, ReplicaBench] {
    const [a, b] = voters()
    a.step({ kind: 'linkUp', peer: 'b', heartbeat: b.replica.heartbeat, release: PREVIOUS_RELEASE })
    a.sent = []
    return [a, b]
  }

  const votesOf = (node: ReplicaBench, to: string) =>
    node.sent.flatMap((sent) =>
      sent.to.includes(to) && sent.message.body.kind === 'agreement' ? sent.message.body.messages : [],
    )

  it('gets grants without doubts', () => {
    const [a, b] = besideOlderNode()
    b.agree('k')
    for (const { to, message } of b.sent) if (to.includes('a')) a.step({ kind: 'message', from: 'b', message })
    a.sync()
    expect(votesOf(a, 'b')).toMatchObject([{ kind: 'grant', doubts: undefined }])
  })

  it('is not told that a range serves only reads', () => {
    const [a] = besideOlderNode()
    a.write('k', 'v')
    a.agree('k')
    const asks = () => votesOf(a, 'b').filter((vote) => vote.kind === 'ask' && vote.begin !== undefined)
    for (let round = 0; round < 20 && asks().length === 0; round++) {
      const [{ attempt } = { attempt: 0 }] = votesOf(a, 'b').slice(-1)
      const { seats } = a.replica.voting.election
      for (const { heartbeat } of a.replica.members.values())
        a.receive(heartbeat, {
          kind: 'agreement',
          clock: 0,
          seats,
          messages: [{ kind: 'denial', key: 'k', attempt, waitMs: 0 }],
        })
      a.advance(10)
    }
    expect(asks()).toMatchObject([{ isForReads: false }])
  })
})
