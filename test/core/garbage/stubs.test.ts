/** The rules `stub`, `reserve` and `outnumbered` of `src/core/garbage/README.md`. */

import { describe, expect, it } from 'vitest'
import type { Entry } from '../../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { PREVIOUS_RELEASE } from '../../../src/core/protocol/release.ts'
import { cluster, contentHash, runAlone } from '../clusters.ts'
import {
  bringBack,
  checkpointOf,
  entriesOf,
  fill,
  heldKeysOf,
  KEEP_HEARTBEATS,
  keysOf,
  put,
  refusalOf,
  restarted,
  SLACK_HEARTBEATS,
  TINY_BACKLOG,
} from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const OPTIONS = { ...TINY_BACKLOG, memoryBytesMax: 50_000 }
const TTL_MS = 1_200 * (4 + SLACK_HEARTBEATS)
const HOUR_MS = 3_600_000
const LARGE = keysOf('session', 20)
const SMALL = keysOf('session', 100)
const VALUE = 'x'.repeat(1_000)

const stubsOf = (node: ReplicaBench): Entry[] => entriesOf(node).filter(({ isStub }) => isStub)
const sessionsOf = (node: ReplicaBench): string[] => heldKeysOf(node).filter((key) => key.startsWith('session'))

function renew(node: ReplicaBench, keys: readonly string[], ttlMs = HOUR_MS): void {
  for (const key of keys) node.write(key, undefined, ttlMs)
}

/** Cuts the links between the two groups. */
function separate(left: readonly ReplicaBench[], right: readonly ReplicaBench[]): void {
  for (const node of [...left, ...right]) node.sent = []
  for (const one of left)
    for (const other of right) {
      one.unlink(other)
      other.unlink(one)
    }
}

/** Fills the first node, and lets the garbage of its side become overdue. */
function runShort(...side: readonly [ReplicaBench, ...ReplicaBench[]]): void {
  fill(side[0], `data${side[0].monoMs}/`)
  runHeartbeats(2 * KEEP_HEARTBEATS, ...side)
}

/** All nodes have sessions of this size. Then c is cut off, and the sessions are about to expire. */
function cutOff(keys: readonly string[], valueBytes: number, options: Partial<ReplicaOptions> = {}) {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...OPTIONS, ...options } })
  a.writeAll(keys.map((key) => put(key, valueBytes, TTL_MS)))
  renew(a, keys.slice(-1), TTL_MS)
  runHeartbeats(2, a, b, c)
  separate([a, b], [c])
  runHeartbeats(SLACK_HEARTBEATS, a, b)
  runAlone(SLACK_HEARTBEATS, c)
  return { a, b, c }
}

/** The majority has stubs of the sessions, which c has renewed. */
function withStubs() {
  const { a, b, c } = cutOff(LARGE, 1_000)
  renew(c, LARGE)
  runShort(a, b)
  c.sent = []
  return { a, b, c }
}

function reunite(absent: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  bringBack(absent, ...others)
  runHeartbeats(6, absent, ...others)
}

describe('the rule `stub`', () => {
  it('keeps the bytes while memory is plentiful', () => {
    const { a, b } = cutOff(LARGE, 1_000)
    runHeartbeats(2 * KEEP_HEARTBEATS, a, b)
    expect(entriesOf(a).map(({ value }) => value?.length)).toEqual(LARGE.map(() => 1_000))
  })

  it('frees the bytes of the spared values when memory is short', () => {
    const { a } = withStubs()
    expect(stubsOf(a).map(({ key }) => key)).toEqual(LARGE)
    expect(a.replica.store.backlogBytes).toBeLessThan(LARGE.length * 140)
    expect(refusalOf(a, put('new', 15_000))).toBeUndefined()
  })

  it('charges an open scan nothing for the stubs', () => {
    const { a, b } = cutOff(LARGE, 1_000)
    runHeartbeats(2 * KEEP_HEARTBEATS, a, b)
    fill(a, 'data')
    const { store, values } = a.replica
    const options = { range: {}, reverse: false, tombstones: false, atMs: a.wallMs }
    const scan = store.scanSnapshots.open(
      (range, visit, skip) => values.visible.walk(range, false, visit, skip),
      options,
    )
    scan.next({ limit: 1, bytesMax: 1_000 }, a.monoMs)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    expect([store.stubCount, scan.keysKept]).toEqual([LARGE.length, 0])
  })

  it('restores the values that the absent member has renewed', () => {
    const { a, b, c } = withStubs()
    reunite(c, a, b)
    for (const node of [a, b, c]) expect(LARGE.map((key) => node.read(key))).toEqual(LARGE.map(() => VALUE))
    expect(a.replica.store.sparedBytes).toBe(0)
  })

  it('collects the stubs that nobody has renewed, once the member is back', () => {
    const { a, b, c } = cutOff(LARGE, 1_000)
    runShort(a, b)
    reunite(c, a, b)
    expect([a, b, c].flatMap(sessionsOf)).toEqual([])
    expect(a.replica.store.stubCount).toBe(0)
  })

  it('lets neither a read nor a touch find a stub', () => {
    const { a } = withStubs()
    const before = stubsOf(a)
    renew(a, LARGE)
    expect(stubsOf(a)).toEqual(before)
    expect(a.read('session0000')).toBeUndefined()
  })

  it.each([
    ['log', (node: ReplicaBench) => node.records],
    ['checkpoint', checkpointOf],
  ])('has the same stubs after a restart from the %s', (_, recordsOf) => {
    const { a } = withStubs()
    expect(stubsOf(restarted(a, recordsOf(a)))).toEqual(stubsOf(a))
  })

  it('gives a checkpoint the values of its instant, although they become stubs before it reads them', () => {
    const { a, b } = cutOff(LARGE, 1_000)
    const before = entriesOf(a)
    const records = a.replica.snapshot() ?? [].values()
    runShort(a, b)
    expect(entriesOf(restarted(a, [...Iterator.from(records)]))).toEqual(before)
  })

  it('pulls the value if a pushed touch meets a stub', () => {
    const { a, b, c } = cutOff(LARGE, 1_000)
    renew(b, LARGE)
    runHeartbeats(1, a, b)
    runShort(c)
    c.sent = []
    bringBack(c, a)
    for (const node of [a, c]) node.sent = []
    renew(a, ['session0000'], 2 * HOUR_MS)
    a.endTurn()
    deliverOnce(a, c)
    expect(c.replica.counters.pushGaps).toBe(1)
    runHeartbeats(4, a, c)
    expect(c.read('session0000')).toBe(VALUE)
  })

  it('copies the stubs to a new node, whose absence would end the values', () => {
    const { a, b, c } = withStubs()
    const d = new ReplicaBench('d', { wallMs: a.wallMs, replica: { ...OPTIONS, seeds: ['ws://a:1'] } })
    d.sync()
    linkAll(a, b, d)
    runHeartbeats(4, a, b, d)
    expect(stubsOf(d)).toEqual(stubsOf(a))
    reunite(c, d)
    expect([c.read('session0000'), d.read('session0000')]).toEqual([VALUE, VALUE])
  })

  it('drops a stub whose value a reset of the clock makes visible again, so that the nodes agree', () => {
    const { a } = withStubs()
    const [stub] = stubsOf(a)
    a.replica.state.resetClock(stub?.time ?? 0)
    expect(unixMsFromHlc(a.replica.state.clock.last)).toBeLessThan(stub?.expiresAt ?? 0)
    expect(sessionsOf(a)).toEqual([])
  })

  describe('beside the previous release', () => {
    /** Links the nodes, of which `old` announces the previous release. Returns the entries that `node` sends to it. */
    function sentTo(old: ReplicaBench, node: ReplicaBench): Entry[] {
      node.step({ kind: 'linkUp', peer: old.name, heartbeat: old.replica.heartbeat, release: PREVIOUS_RELEASE })
      old.link(node)
      const sent: Entry[] = []
      const step = old.step.bind(old)
      old.step = (input) => {
        const body = input.kind === 'message' ? input.message.body : undefined
        if (body && body.kind !== 'push' && 'entries' in body) sent.push(...body.entries)
        if (body && 'omitted' in body) sent.push(...body.omitted)
        step(input)
      }
      runHeartbeats(6, node, old)
      return sent
    }

    it('sends a returning node no stub, and still ends its older value', () => {
      const { a, b, c } = cutOff(LARGE, 1_000)
      renew(c, LARGE)
      a.writeAll([put('session0001', 1_000, 100)])
      runShort(a, b)
      c.sent = []
      c.advance(a.wallMs - c.wallMs)
      c.sync()
      const sessions = sentTo(c, a).filter(({ key }) => key.startsWith('session'))
      expect(sessions).not.toEqual([])
      expect(sessions.filter(({ isStub }) => isStub)).toEqual([])
      expect([a.read('session0000'), c.read('session0000')]).toEqual([VALUE, VALUE])
      expect(c.read('session0001')).toBeUndefined()
    })

    it('sends a new node everything but the stubs', () => {
      const { a } = withStubs()
      const d = new ReplicaBench('d', { wallMs: a.wallMs, replica: { ...OPTIONS, seeds: ['ws://a:1'] } })
      d.sync()
      expect(sentTo(d, a).filter(({ isStub }) => isStub)).toEqual([])
      expect(contentHash(d)).toBe(contentHash(a))
    })
  })
})

describe('the rule `reserve`', () => {
  it('keeps the stubs of a store that stays full, and names the absent member in a refusal', () => {
    const { a, b } = withStubs()
    runShort(a, b)
    expect(sessionsOf(a)).toEqual(LARGE)
    expect(refusalOf(a, put('new'))).toBe('ERR_MEMORY_FULL')
    expect(a.replica.memory.refusalOfGrowth()?.reason).toMatch(/kept for absent members \(c\).*hearsay forget/)
  })

  it('names the absent member before any collection has spared anything for it', () => {
    const { a, b } = cutOff(LARGE, 1_000, { backlogKeepMs: 600_000 })
    runShort(a, b)
    expect(a.replica.memory.refusalOfGrowth(10_000)?.reason).toMatch(/kept for absent members \(c\)/)
  })

  it('keeps a delete on a full node, which then beats an older put of the absent member', () => {
    const { a, b, c } = cutOff(LARGE, 1_000)
    c.write('session0000', 'saved again')
    runHeartbeats(1, a, b)
    a.write('session0000')
    runShort(a, b)
    runShort(a, b)
    c.sent = []
    reunite(c, a, b)
    expect([a, b, c].map((node) => node.read('session0000'))).toEqual([undefined, undefined, undefined])
  })

  it('keeps stubs beyond the reserve if they fit beside the data', () => {
    const { a, b } = cutOff(SMALL, 300)
    runShort(a, b)
    expect(stubsOf(a)).toHaveLength(SMALL.length)
  })

  it.each([{}, { backlogKeepMs: 1_000 }])(
    'drops stubs beyond the reserve rather than refuse writes, with %o',
    (options) => {
      const { a, b } = cutOff(SMALL, 10, options)
      runShort(a, b)
      runShort(a, b)
      expect(sessionsOf(a)).toEqual([])
    },
  )
})

describe('the rule `outnumbered`', () => {
  /** The node c is full, and the stubs of the sessions that the others have renewed exceed its reserve. */
  function outnumbered(options: Partial<ReplicaOptions> = {}) {
    const { a, b, c } = cutOff(SMALL, 10, options)
    renew(a, SMALL)
    runHeartbeats(4 * KEEP_HEARTBEATS, a, b)
    runShort(c)
    runShort(c)
    c.sent = []
    return { a, b, c }
  }

  /** This many nodes with small sessions, which are about to expire. */
  function fleet(size: number): [ReplicaBench, ...ReplicaBench[]] {
    const [first, ...others] = cluster(['n', ...keysOf('n', size - 1)] as const, { replica: OPTIONS })
    first.writeAll(SMALL.map((key) => put(key, 10, 30_000)))
    renew(first, SMALL.slice(-1), 30_000)
    runHeartbeats(2, first, ...others)
    return [first, ...others]
  }

  it.each([
    ['waits for the others', {}],
    ['has forgotten the others', { forgetAfterMs: 12_000 }],
  ])('a node that %s refuses writes, and keeps all that it spares', (_, options) => {
    const { c } = outnumbered(options)
    expect(sessionsOf(c)).toEqual(SMALL)
    expect(refusalOf(c, put('new'))).toBe('ERR_MEMORY_FULL')
    expect(c.replica.memory.refusalOfGrowth()?.reason).toContain('absent members (a, b)')
  })

  it('still applies after a checkpoint that contains no renewed value', () => {
    const [a] = cluster(['a'] as const)
    a.write('yesterday', 'v', 2_000)
    renew(a, ['yesterday'], 2_000)
    runHeartbeats(12, a)
    expect(heldKeysOf(a)).toEqual([])
    expect(restarted(a, checkpointOf(a)).replica.store.hasHeldRenewal).toBe(true)
  })

  it('holds after a restart', () => {
    const { c } = outnumbered()
    const again = restarted(c, checkpointOf(c))
    runAlone(2 * KEEP_HEARTBEATS, again)
    expect(sessionsOf(again)).toEqual(SMALL)
  })

  it('holds while the members are heard again, but their touches have not arrived', () => {
    const { a, b, c } = outnumbered()
    bringBack(c, a, b)
    for (let heartbeat = 0; heartbeat < KEEP_HEARTBEATS; heartbeat++) {
      for (const node of [a, b, c]) node.advance(1_200)
      for (const node of [a, b, c]) node.sent = node.sent.filter(({ message }) => message.body.kind === 'gossip')
      deliverOnce(a, b, c)
      for (const node of [a, b, c]) node.sync()
    }
    expect(c.replica.members.get('a')?.status).toBe('alive')
    expect(sessionsOf(c)).toEqual(SMALL)
  })

  it('ends when the members return, and no session is lost', () => {
    const { a, b, c } = outnumbered()
    reunite(c, a, b)
    expect(SMALL.filter((key) => c.read(key) === undefined || a.read(key) === undefined)).toEqual([])
    expect(c.replica.garbage.backlog.absent.outnumberThisNode).toBe(false)
  })

  it('ends for the survivor of two servers when an operator forgets the other', () => {
    const [a, ...dead] = fleet(2)
    separate([a], dead)
    runAlone(30, a)
    runShort(a)
    runShort(a)
    expect(refusalOf(a, put('new'))).toBe('ERR_MEMORY_FULL')
    a.command({ kind: 'forget', name: 'n0000' })
    runAlone(KEEP_HEARTBEATS, a)
    expect(refusalOf(a, put('new'))).toBeUndefined()
  })

  it('ends for half of a fleet when one more node is on its side', () => {
    const [a, ...others] = fleet(4)
    const survivors = [a, ...others.slice(0, 1)] as const
    separate(survivors, others.slice(1))
    runHeartbeats(30, ...survivors)
    runShort(...survivors)
    runShort(...survivors)
    expect(refusalOf(a, put('new'))).toBe('ERR_MEMORY_FULL')
    const pod = new ReplicaBench('pod', { wallMs: a.wallMs, replica: { ...OPTIONS, seeds: ['ws://n:1'] } })
    pod.sync()
    linkAll(...survivors, pod)
    deliverAll(...survivors, pod)
    runHeartbeats(2 * KEEP_HEARTBEATS, ...survivors, pod)
    expect(refusalOf(a, put('new'))).toBeUndefined()
  })

  it('does not apply to pods that were killed one at a time', () => {
    const [a, ...others] = fleet(5)
    while (others.length > 1) {
      const killed = others.splice(-1)
      separate([a, ...others], killed)
      runHeartbeats(2 * SLACK_HEARTBEATS, a, ...others)
    }
    runShort(a, ...others)
    expect(refusalOf(a, put('new'))).toBeUndefined()
  })

  it('refuses nothing in a shop that stays offline with short-lived keys, as it spares only those that it had', () => {
    const { c } = cutOff(SMALL, 10)
    const refusals = keysOf('day', 100).flatMap((day) => {
      runAlone(1, c)
      return refusalOf(c, ...keysOf(day, 20).map((key) => put(key, 10, 1_000))) ?? []
    })
    expect(refusals).toEqual([])
    expect(sessionsOf(c)).toEqual(SMALL)
  })
})
