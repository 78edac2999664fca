/** A node that returns from a partition without changes of its own changes nothing on the others. */

import { describe, expect, it, vi } from 'vitest'
import { PATIENCE_MS } from '../../../src/core/garbage/patience.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { checkpointOf, heldKeysOf, keysOf, put, refusalOf, restarted } from '../memory/short-memory.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

/** Ten heartbeats of the bench. */
const replica = { forgetAfterMs: 12_000, backlogSlackMs: 2_000 }
/** After this many heartbeats a silent member is forgotten, and garbage is collected again. */
const FORGOTTEN = 16
const TTL_MS = 10_000

/** Runs heartbeats on sides that do not reach each other, so that their clocks stay together. */
function runApart(count: number, ...sides: readonly (readonly ReplicaBench[])[]): void {
  for (const side of sides) {
    runHeartbeats(count, ...side)
    for (const node of side) node.sent = []
  }
}

function outlastPatience(...side: readonly ReplicaBench[]): void {
  for (const node of side) node.wallMs += PATIENCE_MS
  runApart(6, side)
}

function cut(node: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  for (const other of others) unlinkAll(node, other)
}

function link(node: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  for (const other of others) linkAll(node, other)
  deliverAll(node, ...others)
}

function membersOf({ replica }: ReplicaBench): string[] {
  return Array.from(replica.members.values(), ({ name }) => name).sort()
}

function warningsOf({ logTexts }: ReplicaBench): string[] {
  return logTexts.filter((text) => text.includes('may have renewed'))
}

describe('the rule `missed`', () => {
  /** The node c is cut off, and a renews `session`, which has expired at c. */
  function cutOff(options: Partial<ReplicaOptions> = {}, heartbeats = FORGOTTEN) {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, ...options } })
    a.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, a, b, c)
    cut(c, a, b)
    a.write('session', undefined, 600_000)
    runApart(heartbeats, [a, b], [c])
    return { a, b, c }
  }

  function expectSessionAfterReturn(node: ReplicaBench, ...others: readonly ReplicaBench[]): void {
    link(node, ...others)
    runHeartbeats(8, node, ...others)
    for (const one of [node, ...others]) expect(one.read('session'), one.name).toBe('signed in')
  }

  it('keeps a value that the others have renewed', () => {
    const { a, b, c } = cutOff()
    expect(membersOf(c)).toEqual([])
    expectSessionAfterReturn(c, a, b)
  })

  it.each(['log', 'checkpoint'])('keeps it across a restart from a %s', (source) => {
    const { a, b, c } = cutOff()
    c.write('brief', 'v', 100)
    runApart(4, [a, b], [c])
    const next = restarted(c, source === 'log' ? c.records : checkpointOf(c))
    runApart(4, [a, b], [next])
    expect(heldKeysOf(next)).toEqual(['session'])
    expectSessionAfterReturn(next, a, b)
  })

  it('keeps it on a node that joins the minority, even if the minority wrote it', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
    runHeartbeats(5, a, b, c)
    c.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, a, b, c)
    cut(c, a, b)
    a.write('session', undefined, 600_000)
    runApart(FORGOTTEN, [a, b], [c])
    const d = ReplicaBench.ready('d', { wallMs: c.wallMs, replica: { ...replica, hasSeeds: true } })
    link(d, c)
    runApart(8, [a, b], [c, d])
    expect(heldKeysOf(d)).toEqual(['session'])
  })

  it('keeps it through the loss of the cluster between two smaller losses', () => {
    const [a, b, c, early, late] = cluster(['a', 'b', 'c', 'early', 'late'] as const, { replica })
    cut(early, a, b, c, late)
    runApart(3, [a, b, c, late])
    a.write('session', 'signed in', 4_000)
    runApart(1, [a, b, c, late])
    for (const node of [c, late]) cut(node, a, b)
    runApart(FORGOTTEN, [c, late])
    cut(c, late)
    runApart(FORGOTTEN, [c])
    expect(heldKeysOf(c)).toContain('session')
  })

  it('keeps it if the others have restarted, and this node has briefly heard their new runs', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    a.write('session', 'signed in', 2_500)
    runHeartbeats(1, a, b)
    cut(a, b)
    a.write('session', undefined, 600_000)
    runApart(7, [a], [b])
    b.receive(restarted(a, a.records), { kind: 'gossip', updates: [] })
    runApart(FORGOTTEN, [b])
    expect(membersOf(b)).toEqual([])
    expect(heldKeysOf(b)).toContain('session')
  })

  it('does not count as an early collection, which would let a reconciliation omit values', () => {
    const { c } = cutOff()
    c.write('brief', 'v', 100)
    runApart(4, [c])
    expect(c.records.map(({ kind }) => kind)).toContain('sparingFloor')
    for (const node of [c, restarted(c, c.records)]) expect(node.replica.state.earlyFloor).toBe(0)
  })

  it('keeps the garbage of at most two losses, however many members die', () => {
    const { c } = cutOff()
    for (const name of ['d', 'e', 'f']) {
      const pod = ReplicaBench.ready(name, { wallMs: c.wallMs, replica: { ...replica, hasSeeds: true } })
      link(pod, c)
      c.write(`before ${name}`, 'v', TTL_MS)
      runApart(3, [c, pod])
      cut(c, pod)
      runApart(FORGOTTEN, [c])
    }
    expect(heldKeysOf(c)).toEqual(['before f', 'session'])
  })

  it('releases the garbage when an operator forgets the others', () => {
    const { c } = cutOff()
    for (const name of ['a', 'b']) c.command({ kind: 'forget', name })
    runApart(6, [c])
    expect(heldKeysOf(c)).toEqual([])
    expect(warningsOf(c)).toEqual([])
  })

  describe('examines spared entries only once', () => {
    const SPARED = 300

    /** The most rows that a node examines in one of a few heartbeats. */
    function examinedAtMost(node: ReplicaBench, change: (round: number) => void): number {
      const examine = vi.spyOn(node.replica.store, 'heldSinceAt')
      const counts = Array.from({ length: 6 }, (_, round) => {
        examine.mockClear()
        change(round)
        runApart(1, [node])
        node.runBackgroundWork()
        return examine.mock.calls.length
      })
      return Math.max(...counts.slice(2))
    }

    it('above the backlog budget, while a member of the minority is down', () => {
      const options = { forgetAfterMs: 60_000, backlogBytesMax: 2_000, backlogKeepMs: 4_800 }
      const [a, b, c, d, e] = cluster(['a', 'b', 'c', 'd', 'e'] as const, { replica: options })
      a.writeAll(keysOf('session', SPARED).map((key) => put(key, 10, TTL_MS)))
      runApart(3, [a, b, c, d, e])
      for (const node of [d, e]) cut(node, a, b, c)
      runApart(60, [d, e])
      cut(d, e)
      const write = (round: number) => d.writeAll([put(`brief/${round}`, 10, 100)])
      examinedAtMost(d, write)
      expect(examinedAtMost(d, write)).toBeLessThan(SPARED)
    })

    it('in a deleted large value that gets new elements', () => {
      const field = (element: string) =>
        ({ kind: 'putElement', key: 'large', type: 'map', element, value: Uint8Array.of(0x31) }) as const
      const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
      a.writeAll(keysOf('field', SPARED).map(field))
      runApart(3, [a, b, c])
      cut(c, a, b)
      runApart(FORGOTTEN, [c])
      c.write('large')
      for (let round = 0; round < 5; round++) examinedAtMost(c, () => {})
      expect(examinedAtMost(c, (round) => c.writeAll([field(`new/${round}`)]))).toBeLessThan(SPARED)
    })
  })

  it('does not apply to a majority', () => {
    const { a, b } = cutOff()
    a.write('session')
    outlastPatience(a, b)
    expect(heldKeysOf(a)).toEqual([])
  })

  describe('when memory is short', () => {
    const memory = { memoryBytesMax: 100_000, backlogKeepMs: 2_400 }

    /** The expired sessions take a third of the limit, and new data then needs that memory. */
    function filledUp(options: Partial<ReplicaOptions>) {
      const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, ...memory, ...options } })
      a.writeAll(keysOf('session', 30).map((key) => put(key, 1_000, TTL_MS)))
      runHeartbeats(2, a, b, c)
      cut(c, a, b)
      runApart(FORGOTTEN, [c])
      const refusals = keysOf('data', 80).flatMap((key) => {
        runApart(1, [c])
        return refusalOf(c, put(key)) ?? []
      })
      return { c, refusals }
    }

    it.each([{}, { backlogBytesMax: 0 }])('refuses no write, with %o', (options) => {
      expect(filledUp(options).refusals).toEqual([])
    })

    it.each([
      ['has forgotten the others', {}],
      ['still waits for the others', { forgetAfterMs: 0 }],
    ])('a node that %s keeps stubs of the values, without a warning', (_, options) => {
      const { c } = filledUp(options)
      expect(c.replica.store.stubCount).toBe(30)
      expect(warningsOf(c)).toEqual([])
    })

    it('a node of the majority warns once, when it drops the values', () => {
      const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, ...memory, forgetAfterMs: 0 } })
      a.writeAll(keysOf('session', 250).map((key) => put(key, 10, TTL_MS)))
      runHeartbeats(2, a, b, c)
      cut(c, a, b)
      runApart(FORGOTTEN, [a, b])
      expect(warningsOf(a)).toEqual([])
      for (const key of keysOf('data', 80)) {
        a.writeAll([put(key)])
        runApart(1, [a, b])
      }
      expect(warningsOf(a)).toHaveLength(1)
    })

    it('a node does not warn of values that no other member has had', () => {
      const { c } = cutOff({ ...memory, forgetAfterMs: 0 }, 0)
      c.write('session')
      runApart(4, [c])
      for (const key of keysOf('own', 20)) {
        c.writeAll([put(key, 30_000, 100)])
        runApart(1, [c])
      }
      expect(c.replica.counters.floorsRaisedEarly).toBeGreaterThan(0)
      expect(warningsOf(c)).toEqual([])
    })
  })
})

describe('the rule `witness`', () => {
  /** The node c is cut off for this many heartbeats. Shortly before it returns to a, b loses its line. */
  function overlapping(heartbeats: number, options: Partial<ReplicaOptions> = {}) {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, ...options } })
    cut(c, a, b)
    runApart(heartbeats - 1, [a, b], [c])
    cut(a, b)
    runApart(1, [a], [b], [c])
    link(c, a)
    runApart(7, [a, c], [b])
    return { a, b, c }
  }

  it('a node that returns in time does not add its outage to the silence of a member', () => {
    const { a, c } = overlapping(8)
    expect(membersOf(c)).toEqual(['a', 'b'])
    expect(membersOf(a)).toEqual(['b', 'c'])
  })

  it('a node that returns too late does not make the others forget a member', () => {
    const { a, c } = overlapping(FORGOTTEN)
    expect(membersOf(a)).toEqual(['b', 'c'])
    expect(c.replica.membership.forgetting.missedRuns.map(nameOf)).toEqual(['b'])
  })

  it.each([8, FORGOTTEN])(
    'the member is forgotten once it has been silent itself, after an outage of %d',
    (heartbeats) => {
      const { a, c } = overlapping(heartbeats)
      runApart(6, [a, c])
      expect(membersOf(a)).toEqual(['c'])
      expect(c.replica.membership.forgetting.missedRuns).toEqual([])
    },
  )

  /** Two pods have replaced two that were killed, and miss those. The server keeps them, since its `forgetAfterMs` is longer. */
  function replacedPods() {
    const server = ReplicaBench.ready('server', { replica: { ...replica, forgetAfterMs: 3_600_000 } })
    const pod = (name: string): ReplicaBench => ReplicaBench.ready(name, { wallMs: server.wallMs, replica })
    const killed = [pod('old1'), pod('old2')]
    linkAll(server, ...killed)
    runHeartbeats(3, server, ...killed)
    cut(server, ...killed)
    const first = pod('new1')
    link(first, server)
    runApart(FORGOTTEN, [server, first])
    const second = pod('new2')
    link(second, server, first)
    runApart(FORGOTTEN, [server, first, second])
    expect(first.replica.membership.forgetting.missedRuns).toHaveLength(2)
    return [server, first, second] as const
  }

  it('a node with a longer forgetAfterMs does not keep a member once a majority has waited for it', () => {
    const nodes = replacedPods()
    runApart(FORGOTTEN, nodes)
    expect(membersOf(nodes[0])).toEqual(['new1', 'new2'])
    expect(nodes.flatMap(({ replica }) => replica.membership.forgetting.missedRuns)).toEqual([])
  })

  it('that wait begins again when a node loses its majority', () => {
    const [server, first, second] = replacedPods()
    cut(second, server, first)
    runApart(5, [server, first], [second])
    link(second, server, first)
    runApart(FORGOTTEN, [server, first, second])
    expect(membersOf(server)).toContain('old1')
  })

  it('a pause of their processes does not count towards that wait', () => {
    const { minority } = replacedPods()[1].replica.membership.forgetting
    expect(minority.waitWithMajority(3_600_000)).toBe(false)
  })

  it.each(['a', 'c'] as const)('an operator can forget the member at %s', (name) => {
    const nodes = overlapping(FORGOTTEN)
    nodes[name].command({ kind: 'forget', name: 'b' })
    deliverAll(nodes.a, nodes.c)
    expect(membersOf(nodes.a)).toEqual(['c'])
    expect(nodes.c.replica.membership.forgetting.missedRuns).toEqual([])
  })

  it.each(['a', 'c'] as const)(
    '%s knows how stale it is with stalenessFrom, while they disagree on the member',
    (name) => {
      const { replica, wallMs, monoMs } = overlapping(FORGOTTEN, { stalenessFrom: ['a', 'c'] })[name]
      expect(replica.stalenessMs({ wallMs, monoMs })).toBeLessThan(3_000)
    },
  )

  it('a first agreed call names the member that the nodes disagree about', () => {
    const { a, c } = overlapping(60, { forgetAfterMs: 60_000 })
    const op = c.agree('k')
    run(12_000, a, c)
    expect(c.reasons.get(op)).toContain('its nodes disagree about the members b;')
  })

  it('a missed node announces the end of its run only with the heartbeat of the next one', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
    const former = a.origin
    a.receive(c, { kind: 'missedRuns', runs: [former] })
    const announcements = a.sent.filter(
      ({ to, message }) => to.includes(b.name) && message.body.kind === 'forgottenRuns',
    )
    expect(announcements.map(({ message }) => message.heartbeat.origin)).toEqual([a.origin])
    expect(a.origin).not.toBe(former)
  })
})
