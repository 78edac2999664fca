/** The rule `ended` in `src/core/garbage/README.md`. */

import { describe, expect, it } from 'vitest'
import { ENDED_CUTS_MAX, OPTIONAL_CUTS_MAX } from '../../../src/core/garbage/ended-cuts.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import {
  absentMember,
  bringBack,
  checkpointOf,
  heldKeysOf,
  KEEP_HEARTBEATS,
  keysOf,
  put,
  restarted,
  SLACK_HEARTBEATS,
  TINY_BACKLOG,
} from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const TTL_MS = 9_000
/** After this many heartbeats a session has expired, and is older than `backlogKeepMs`. */
const EXPIRED = 2 * KEEP_HEARTBEATS
/** After this many heartbeats a silent member counts as dead. */
const OUTAGE = 16

const cutsOf = ({ replica }: ReplicaBench): number[] => replica.garbage.cuts.ended.times()
const deployed = (node: ReplicaBench): ReplicaBench => restarted(node, checkpointOf(node))
const isCutNote = (record: LogRecord): boolean =>
  record.kind === 'memberNotes' && ['endedCuts', 'arrivals', 'caughtUp'].includes(record.topic)

/** The two exchange heartbeats, and nothing else. That of `from` then no longer shows that it lacks writes of `node`. */
function hear(node: ReplicaBench, from: ReplicaBench): void {
  from.receive(node, { kind: 'gossip', updates: [] })
  runAlone(2, node, from)
  node.receive(from, { kind: 'gossip', updates: [] })
  node.sent = []
}

/** The hub has renewed `session`, which has expired on the shop. */
function absentShop(replica: Partial<ReplicaOptions> = {}) {
  const [hub, shop] = cluster(['hub', 'shop'] as const, { replica: { ...TINY_BACKLOG, ...replica } })
  hub.write('session', 'signed in', TTL_MS)
  runHeartbeats(2, hub, shop)
  unlinkAll(hub, shop)
  hub.write('session', undefined, 3_600_000)
  runAlone(EXPIRED, hub, shop)
  return { hub, shop }
}

function expectSessionAfterReturn(shop: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  const nodes = [shop, ...others]
  const wallMs = Math.max(...nodes.map((node) => node.wallMs))
  for (const node of nodes) node.advance(wallMs - node.wallMs)
  linkAll(...nodes)
  runHeartbeats(8, ...nodes)
  for (const node of nodes) expect(node.read('session'), node.name).toBe('signed in')
  for (const node of nodes) expect(cutsOf(node), node.name).toEqual([])
}

describe('a node that hears of a deploy before it has caught up', () => {
  it('keeps the values that the previous run has renewed', () => {
    const { hub, shop } = absentShop()
    const next = deployed(hub)
    hear(shop, next)
    runAlone(EXPIRED, shop, next)
    expectSessionAfterReturn(shop, next)
  })

  it('keeps them through more deploys than it has cuts', () => {
    let { hub, shop } = absentShop()
    for (let deploy = 0; deploy < 2 * ENDED_CUTS_MAX; deploy++) {
      hub = deployed(hub)
      hear(shop, hub)
      runAlone(3, shop, hub)
    }
    expect(cutsOf(shop)).toHaveLength(ENDED_CUTS_MAX)
    expectSessionAfterReturn(shop, hub)
  })

  it.each([
    ['its log', ({ records }: ReplicaBench) => records],
    ['a checkpoint', checkpointOf],
    [
      'a log in which an older version has noted no cuts',
      ({ records }: ReplicaBench) => records.filter((one) => !isCutNote(one)),
    ],
  ])('keeps them after a restart from %s', (_, logOf) => {
    const { hub, shop } = absentShop()
    const next = deployed(hub)
    hear(shop, next)
    const again = restarted(shop, logOf(shop))
    runAlone(EXPIRED, again, next)
    expectSessionAfterReturn(again, next)
  })

  it.each(['log', 'checkpoint'])('keeps its own values for an idle hub after a restart from a %s', (source) => {
    const [hub, shop] = cluster(['hub', 'shop'] as const, { replica: TINY_BACKLOG })
    shop.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, hub, shop)
    unlinkAll(hub, shop)
    hub.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, hub, shop)
    const next = deployed(hub)
    hear(shop, next)
    const again = restarted(shop, source === 'log' ? shop.records : checkpointOf(shop))
    runAlone(EXPIRED, again, next)
    expectSessionAfterReturn(again, next)
  })

  it('keeps them if it was restored under another name from a backup of the hub', () => {
    const hub = ReplicaBench.ready('hub', { replica: TINY_BACKLOG })
    hub.write('session', 'signed in', TTL_MS)
    const log = checkpointOf(hub).filter(({ kind }) => kind !== 'origin')
    hub.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, hub)
    const next = deployed(hub)
    const shop = ReplicaBench.ready('shop', { log, wallMs: hub.wallMs, replica: { ...TINY_BACKLOG, hasSeeds: true } })
    runAlone(EXPIRED, shop, next)
    hear(shop, next)
    runAlone(EXPIRED, shop, next)
    expectSessionAfterReturn(shop, next)
  })

  it('keeps the values of a pod that has come and gone, although the hub itself has written nothing', () => {
    const [hub, shop] = cluster(['hub', 'shop'] as const, { replica: TINY_BACKLOG })
    hub.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, hub, shop)
    unlinkAll(hub, shop)
    const pod = ReplicaBench.ready('pod', { wallMs: hub.wallMs, replica: TINY_BACKLOG })
    linkAll(hub, pod)
    runHeartbeats(2, hub, pod)
    pod.write('session', undefined, 3_600_000)
    runHeartbeats(EXPIRED - 2, hub, pod)
    unlinkAll(hub, pod)
    hub.command({ kind: 'forget', name: 'pod' })
    runAlone(2, hub)
    runAlone(EXPIRED + 2, shop)
    hear(shop, hub)
    runAlone(EXPIRED, shop, hub)
    expectSessionAfterReturn(shop, hub)
  })

  it('keeps them if it then forgets the new run in a minority', () => {
    const { hub, shop } = absentShop({ forgetAfterMs: 24_000 })
    const next = deployed(hub)
    hear(shop, next)
    runAlone(30, shop, next)
    expect(shop.replica.members.size).toBe(0)
    expect(heldKeysOf(shop)).toEqual(['session'])
  })
})

describe('a shop with two nodes', () => {
  it('keeps the values of a hub that was replaced under a new name, although its nodes agree with each other', () => {
    const [hub, one, two] = cluster(['hub', 'one', 'two'] as const, { replica: TINY_BACKLOG })
    hub.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, hub, one, two)
    isolate(hub, one, two)
    hub.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, hub)
    runHeartbeats(EXPIRED, one, two)
    const next = ReplicaBench.ready('new', { wallMs: hub.wallMs, replica: TINY_BACKLOG })
    linkAll(hub, next)
    runHeartbeats(3, hub, next)
    unlinkAll(hub, next)
    next.command({ kind: 'forget', name: 'hub' })
    for (const node of [one, two]) next.receive(node, { kind: 'gossip', updates: [] })
    runAlone(2, next)
    for (const node of [one, two]) node.receive(next, { kind: 'forgottenRuns', runs: [hub.origin] })
    runHeartbeats(EXPIRED, one, two)
    runAlone(EXPIRED, next)
    expect(one.replica.heartbeat.viewHash).toBe(two.replica.heartbeat.viewHash)
    expectSessionAfterReturn(one, two, next)
  })

  it('keeps the values whose renewals only its other node has received before the hub lost its disk', () => {
    const [hub, one, two] = cluster(['hub', 'one', 'two'] as const, { replica: TINY_BACKLOG })
    hub.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, hub, one, two)
    const backup = checkpointOf(hub)
    isolate(hub, one, two)
    hub.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, hub)
    runHeartbeats(EXPIRED, one, two)
    const next = deployed(hub)
    for (const node of [one, two]) hear(node, next)
    runHeartbeats(4, one, two)
    unlinkAll(one, two)
    bringBack(next, two)
    runHeartbeats(3, next, two)
    unlinkAll(next, two)
    runAlone(2, one)
    one.receive(two, { kind: 'gossip', updates: [] })
    expect(two.read('session')).toBe('signed in')
    const restored = restarted(next, [...backup, { kind: 'origin', origin: next.origin }])
    bringBack(restored, one)
    runHeartbeats(EXPIRED, restored, one)
    runAlone(EXPIRED, two)
    expect(heldKeysOf(one)).toEqual(['session'])
  })

  it('keeps the values that a node has copied from the other one, which lost the hub later', () => {
    const [hub, one, two] = cluster(['hub', 'one', 'two'] as const, { replica: TINY_BACKLOG })
    isolate(one, hub, two)
    runHeartbeats(EXPIRED, hub, two)
    hub.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, hub, two)
    unlinkAll(hub, two)
    hub.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, hub, two)
    const next = deployed(hub)
    hear(two, next)
    bringBack(one, two)
    runHeartbeats(EXPIRED, one, two)
    runAlone(EXPIRED, next)
    expectSessionAfterReturn(one, two, next)
  })
})

describe('a shop with two nodes whose catch-up with a replaced hub breaks off', () => {
  type Shop = readonly [ReplicaBench, ReplicaBench]

  function runApart(hub: ReplicaBench, shop: Shop): void {
    runAlone(OUTAGE, hub)
    runHeartbeats(OUTAGE, ...shop)
  }

  /** Only heartbeats and the news of forgotten runs get through. */
  function meetBriefly(hub: ReplicaBench, shop: Shop): void {
    for (const node of shop) hub.receive(node, { kind: 'gossip', updates: [] })
    runAlone(2, hub)
    const runs = hub.replica.membership.forgottenRuns.all()
    for (const node of shop) node.receive(hub, { kind: 'forgottenRuns', runs })
    runApart(hub, shop)
  }

  /** The old hub has renewed `session`, which has expired in the shop. Its successor has forgotten it, and a dead pod. */
  function brokenOff(changes: readonly Change[]): { hub: ReplicaBench; shop: Shop } {
    const replica = { ...TINY_BACKLOG, memoryBytesMax: 100_000 }
    const [old, pod, one, two] = cluster(['old', 'pod', 'one', 'two'] as const, { replica })
    isolate(pod, old, one, two)
    runHeartbeats(SLACK_HEARTBEATS, old, one, two)
    old.writeAll(changes)
    runHeartbeats(2, old, one, two)
    isolate(old, one, two)
    old.write('session', undefined, 3_600_000)
    runApart(old, [one, two])
    const hub = ReplicaBench.ready('new', { wallMs: old.wallMs, replica })
    linkAll(old, hub)
    runHeartbeats(3, old, hub)
    unlinkAll(old, hub)
    for (const name of ['old', 'pod']) hub.command({ kind: 'forget', name })
    meetBriefly(hub, [one, two])
    return { hub, shop: [one, two] }
  }

  it('keeps the renewed values between an older and a newer cut', () => {
    const { hub, shop } = brokenOff([put('session', 10, TTL_MS)])
    meetBriefly(deployed(hub), shop)
    for (const node of shop) expect(heldKeysOf(node), node.name).toContain('session')
  })

  it.each([
    ['keeps running', (node: ReplicaBench) => node],
    ['restarts from its log', (node: ReplicaBench) => restarted(node, node.records)],
    ['restarts from a checkpoint', deployed],
  ])('keeps them while memory is nearly short, if a node %s', (_, continued) => {
    const { hub, shop } = brokenOff([put('permanent', 62_000), put('session', 32_000, TTL_MS)])
    unlinkAll(...shop)
    const later = [continued(shop[0]), shop[1]] as const
    linkAll(...later)
    runApart(hub, later)
    for (const node of later) expect(heldKeysOf(node), node.name).toContain('session')
  })
})

describe('deploys beside a dead member', () => {
  const DEPLOYS = 30

  /** Each deploy leaves a value that is visible when the run ends. */
  function heldAfterDeploys(replace: (old: ReplicaBench, stays: ReplicaBench, deploy: number) => ReplicaBench) {
    let [stays, node] = absentMember()
    for (const [deploy, key] of keysOf('session/', DEPLOYS).entries()) {
      node.writeAll([put(key, 10, 4_000)])
      runHeartbeats(1, stays, node)
      node = replace(node, stays, deploy)
      linkAll(stays, node)
      runHeartbeats(4, stays, node)
    }
    runHeartbeats(KEEP_HEARTBEATS, stays, node)
    return [stays, node]
  }

  function restart(old: ReplicaBench, stays: ReplicaBench): ReplicaBench {
    unlinkAll(old, stays)
    return deployed(old)
  }

  function rename(old: ReplicaBench, stays: ReplicaBench, deploy: number): ReplicaBench {
    unlinkAll(old, stays)
    stays.command({ kind: 'forget', name: old.name })
    return ReplicaBench.ready(`pod${deploy}`, { wallMs: stays.wallMs, replica: { ...TINY_BACKLOG, hasSeeds: true } })
  }

  it.each([
    ['restarts', restart],
    ['new names', rename],
  ])('leave neither cuts nor garbage with %s', (_, replace) => {
    for (const node of heldAfterDeploys(replace)) {
      expect(cutsOf(node), node.name).toEqual([])
      expect(heldKeysOf(node), node.name).toEqual(['known'])
    }
  })
})

describe('a hub of which one shop is always switched off', () => {
  const SHIFTS = 6
  const SHIFT_HEARTBEATS = 14

  /** In each shift the hub creates a session, which expires during that shift. */
  class Shifts {
    hub: ReplicaBench
    /** The first one is switched off. */
    shops: readonly [ReplicaBench, ReplicaBench]
    #count = 0

    constructor(replica: Partial<ReplicaOptions> = {}) {
      const options = { replica: { ...TINY_BACKLOG, ...replica } }
      const [hub, one, two] = cluster(['hub', 'one', 'two'] as const, options)
      this.hub = hub
      this.shops = [one, two]
      isolate(one, hub, two)
    }

    run(count: number, valueBytes = 10): void {
      for (let shift = 0; shift < count; shift++) {
        const [off, on] = this.shops
        this.hub.writeAll([put(`brief/${this.#count++}`, valueBytes, 6_000)])
        runHeartbeats(2, this.hub, on)
        unlinkAll(this.hub, on)
        const next = restarted(off, checkpointOf(off), this.hub.wallMs - off.wallMs)
        linkAll(this.hub, next)
        runHeartbeats(SHIFT_HEARTBEATS, this.hub, next)
        this.shops = [on, next]
      }
    }
  }

  it('keeps the expired values of only a few shifts', () => {
    const shifts = new Shifts()
    shifts.run(SHIFTS)
    const copiesMax = OPTIONAL_CUTS_MAX + 1
    expect(heldKeysOf(shifts.hub).length).toBeLessThanOrEqual(copiesMax)
  })

  it('gives up their cuts before memory is short', () => {
    const shifts = new Shifts({ memoryBytesMax: 100_000 })
    shifts.run(3, 29_500)
    expect(heldKeysOf(shifts.hub)).toEqual(['brief/1', 'brief/2'])
  })

  it.each([
    ['keeps running', (hub: ReplicaBench) => hub],
    ['restarts from its log', (hub: ReplicaBench) => restarted(hub, hub.records)],
    ['restarts from a checkpoint', deployed],
  ])('keeps what a third shop has renewed before a brief return, if the hub %s', (_, continued) => {
    const shifts = new Shifts()
    shifts.run(2)
    const third = ReplicaBench.ready('third', { wallMs: shifts.hub.wallMs, replica: TINY_BACKLOG })
    linkAll(shifts.hub, third)
    runHeartbeats(4, shifts.hub, shifts.shops[1], third)
    shifts.hub.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, shifts.hub, shifts.shops[1], third)
    unlinkAll(shifts.hub, third)
    third.write('session', undefined, 3_600_000)
    runHeartbeats(EXPIRED, shifts.hub, shifts.shops[1])
    runAlone(EXPIRED, third)
    const next = deployed(third)
    hear(shifts.hub, next)
    runHeartbeats(1, shifts.hub, shifts.shops[1])
    unlinkAll(shifts.hub, shifts.shops[1])
    shifts.hub = continued(shifts.hub)
    linkAll(shifts.hub, shifts.shops[1])
    shifts.run(4)
    expect(heldKeysOf(shifts.hub)).toContain('session')
  })
})

describe('a shop with two nodes that forgets the hubs in a minority, after a catch-up broke off', () => {
  it('keeps the renewed values while memory is nearly short', () => {
    const replica = { ...TINY_BACKLOG, memoryBytesMax: 100_000, forgetAfterMs: 24_000 }
    const [a, b, c, one, two] = cluster(['a', 'b', 'c', 'one', 'two'] as const, { replica })
    a.writeAll([put('permanent', 62_000), put('session', 32_000, TTL_MS)])
    runHeartbeats(2, a, b, c, one, two)
    unlinkAll(a, b, c, one, two)
    linkAll(one, two)
    a.write('session', undefined, 3_600_000)
    runAlone(EXPIRED, a, b, c)
    runHeartbeats(EXPIRED, one, two)
    for (const next of [a, b, c].map(deployed))
      for (const node of [one, two]) node.receive(next, { kind: 'gossip', updates: [] })
    runHeartbeats(2 * OUTAGE, one, two)
    expect(one.replica.members.size).toBe(1)
    expect(heldKeysOf(one)).toContain('session')
  })
})

describe('a node that was absent while the catch-up with a shop broke off', () => {
  it('keeps the renewed values while memory is nearly short, because it lacks writes of that shop', () => {
    const replica = { ...TINY_BACKLOG, memoryBytesMax: 100_000 }
    const [hub, other, shop] = cluster(['hub', 'other', 'shop'] as const, { replica })
    hub.writeAll([put('permanent', 62_000), put('session', 32_000, TTL_MS)])
    runHeartbeats(2, hub, other, shop)
    isolate(shop, hub, other)
    shop.write('session', undefined, 3_600_000)
    runHeartbeats(OUTAGE, hub, other)
    runAlone(OUTAGE, shop)
    unlinkAll(hub, other)
    const next = deployed(shop)
    next.write('session', undefined, 3_600_000)
    next.receive(other, { kind: 'gossip', updates: [] })
    hear(hub, next)
    runAlone(OUTAGE, hub, other)
    linkAll(hub, other)
    runHeartbeats(OUTAGE, hub, other)
    expect(heldKeysOf(other)).toContain('session')
  })
})

describe('a shop that has once heard another one just before that was switched off', () => {
  it('stops waiting for it after its next shift', () => {
    let [hub, shop, other] = cluster(['hub', 'shop', 'other'] as const, { replica: TINY_BACKLOG })
    for (let shift = 0; shift < 2; shift++) {
      unlinkAll(hub, shop, other)
      other = restarted(other, other.records, hub.wallMs - other.wallMs)
      linkAll(hub, other)
      runHeartbeats(4, hub, other)
      unlinkAll(hub, other)
      if (shift > 0) runAlone(OUTAGE, hub)
      shop = restarted(shop, shop.records, hub.wallMs - shop.wallMs)
      linkAll(hub, shop)
      runHeartbeats(OUTAGE, hub, shop)
    }
    expect(checkpointOf(shop)).not.toContainEqual(expect.objectContaining({ topic: 'arrivals' }))
  })
})

describe('a member that keeps crashing before it has caught up', () => {
  it('preserves the cuts of only a few of its runs', () => {
    let [a, b, c] = absentMember()
    for (let crash = 0; crash < 10; crash++) {
      c = restarted(c, c.records, a.wallMs - c.wallMs)
      a.receive(c, { kind: 'gossip', updates: [] })
      runHeartbeats(OUTAGE, a, b)
    }
    const runsAroundFirstCrash = 2
    expect(cutsOf(a).length).toBeLessThanOrEqual(runsAroundFirstCrash + OPTIONAL_CUTS_MAX)
  })
})

describe('a member that returns as a new run', () => {
  it('gets no bytes of the expired values that are spared only for its previous run', () => {
    const [a, b, c] = absentMember({}, [put('session', 1_000, TTL_MS)])
    a.writeAll([put('session', 1_000, 100), put('brief', 1_000, 100)])
    runHeartbeats(KEEP_HEARTBEATS + SLACK_HEARTBEATS, a, b)
    const next = restarted(c, c.records, a.wallMs - c.wallMs)
    linkAll(a, next)
    const omitted: string[] = []
    do omitted.push(...a.bodies('leanEntriesReply').flatMap((body) => body.omitted.map(({ key }) => key)))
    while (deliverOnce(a, next))
    deliverAll(a, next)
    expect(omitted).toEqual(['session'])
  })
})
