/** The rule `patience` of `src/core/garbage/README.md`. */

import { describe, expect, it } from 'vitest'
import { PATIENCE_MS } from '../../../src/core/garbage/patience.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { PREVIOUS_RELEASE } from '../../../src/core/protocol/release.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import {
  bringBack,
  checkpointOf,
  clusterWith,
  entriesOf,
  fill,
  heldKeysOf,
  keysOf,
  put,
  refusalOf,
  restarted,
} from '../memory/short-memory.ts'
import { deliverAll, linkAll, passTime, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

const replica = { forgetAfterMs: 12_000, backlogSlackMs: 2_000 }
/** After this many heartbeats a silent member is forgotten, and garbage is collected again. */
const FORGOTTEN = 16
const TTL_MS = 10_000
const HOUR_MS = 3_600_000

/** Runs the majority without c. */
function runWithout(c: ReplicaBench, count: number, ...side: readonly ReplicaBench[]): void {
  runHeartbeats(count, ...side)
  runAlone(count, c)
  for (const node of [c, ...side]) node.sent = []
}

/** Only c renews the sessions, and the others have forgotten it. */
function timedOut(options: Partial<ReplicaOptions> = {}, keys = ['session'], valueBytes = 9) {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, ...options } })
  a.writeAll(keys.map((key) => put(key, valueBytes, TTL_MS)))
  runHeartbeats(2, a, b, c)
  isolate(c, a, b)
  for (const key of keys) c.write(key, undefined, HOUR_MS)
  runWithout(c, FORGOTTEN, a, b)
  expect(a.replica.members.get('c')).toBeUndefined()
  return { a, b, c }
}

function expectAfterReturn(keys: readonly string[], c: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  bringBack(c, ...others)
  runHeartbeats(10, c, ...others)
  for (const node of [c, ...others])
    expect(
      keys.filter((key) => node.read(key) !== undefined),
      node.name,
    ).toEqual(keys)
}

describe('a majority that forgets a member by timeout', () => {
  it('keeps a value that this member has renewed', () => {
    const { a, b, c } = timedOut()
    expectAfterReturn(['session'], c, a, b)
  })

  it('keeps it on a node with a longer forgetAfterMs', () => {
    const { a, b, c } = clusterWith({ a: replica, b: {}, c: replica })
    a.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    runWithout(c, 2 * FORGOTTEN, a, b)
    expect(b.replica.members.get('c')).toBeUndefined()
    expect(heldKeysOf(b)).toEqual(['session'])
  })

  it('keeps it if the member has restarted, and was heard for one moment', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { forgetAfterMs: 60_000 } })
    a.write('session', 'signed in', TTL_MS)
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    c.write('session', undefined, HOUR_MS)
    runWithout(c, 25, a, b)
    const next = restarted(c, c.records)
    linkAll(a, next)
    isolate(next, a, b)
    runWithout(next, 70, a, b)
    expect(a.replica.members.get('c')).toBeUndefined()
    expect(heldKeysOf(a)).toEqual(['session'])
  })

  it('keeps it on a new node whose only peer is new too', () => {
    const { a, b, c } = timedOut()
    const options = { wallMs: a.wallMs, replica: { ...replica, hasSeeds: true } }
    const [d, e] = [ReplicaBench.ready('d', options), ReplicaBench.ready('e', options)]
    linkAll(e, d)
    linkAll(d, a)
    deliverAll(a, b, d, e)
    expect(e.replica.garbage.cuts.patience.cuts).toEqual(a.replica.garbage.cuts.patience.cuts)
    runWithout(c, 10, a, b, d, e)
    expect(heldKeysOf(e)).toEqual(['session'])
  })

  it('keeps it if the node is full at the timeout, and the stubs fit', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...replica, memoryBytesMax: 200_000 } })
    const keys = keysOf('session', 124)
    a.writeAll(keys.map((key) => put(key, 1_000, TTL_MS)))
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    for (const key of keys) c.write(key, undefined, HOUR_MS)
    fill(a)
    runWithout(c, FORGOTTEN, a, b)
    expect(entriesOf(a).filter(({ isStub }) => isStub)).toHaveLength(keys.length)
  })

  it.each(['log', 'checkpoint'])('keeps it across a restart from a %s', (source) => {
    const { a, b, c } = timedOut()
    isolate(b, a)
    const next = restarted(b, source === 'log' ? b.records : checkpointOf(b))
    linkAll(a, next)
    a.write('brief', 'v', 100)
    runWithout(c, 10, a, next)
    expect(heldKeysOf(next)).toEqual(['session'])
    expectAfterReturn(['session'], c, a, next)
  })

  it('keeps it on a node that joins later', () => {
    const { a, b, c } = timedOut()
    const d = ReplicaBench.ready('d', { wallMs: a.wallMs, replica: { ...replica, hasSeeds: true } })
    linkAll(d, a)
    linkAll(d, b)
    deliverAll(a, b, d)
    runWithout(c, 10, a, b, d)
    expect(heldKeysOf(d)).toEqual(['session'])
    expectAfterReturn(['session'], c, a, b, d)
  })

  it('keeps it if new nodes have made its side the majority', () => {
    const { c } = timedOut()
    const pods = keysOf('pod', 2).map((name) =>
      ReplicaBench.ready(name, { wallMs: c.wallMs, replica: { ...replica, hasSeeds: true } }),
    )
    linkAll(c, ...pods)
    runHeartbeats(2 * FORGOTTEN, c, ...pods)
    expect(c.replica.membership.forgetting.missedRuns).toEqual([])
    for (const node of [c, ...pods]) expect(node.replica.garbage.cuts.patience.cuts, node.name).not.toEqual([])
  })

  it('does not let the renewal undo a delete', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
    a.write('session', 'signed in', HOUR_MS)
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    a.write('session')
    runWithout(c, FORGOTTEN, a, b)
    c.write('session', undefined, HOUR_MS)
    bringBack(c, a, b)
    runHeartbeats(10, a, b, c)
    for (const node of [a, b, c]) expect(node.read('session'), node.name).toBeUndefined()
  })

  it('collects the garbage of keys that the member never had', () => {
    const { a, b, c } = timedOut()
    a.write('later', 'v', 100)
    runWithout(c, 10, a, b)
    expect(heldKeysOf(a)).toEqual(['session'])
  })

  it('stops sparing three days after the member fell silent', () => {
    const { a, b } = timedOut()
    for (const node of [a, b]) node.wallMs += PATIENCE_MS - 60_000
    runHeartbeats(10, a, b)
    expect(heldKeysOf(a)).toEqual(['session'])
    passTime(1_000, a, b)
    runHeartbeats(40, a, b)
    expect(heldKeysOf(a)).toEqual([])
  })

  it('is as patient as the default forgetAfterMs', () => {
    expect(REPLICA_DEFAULTS.forgetAfterMs).toBe(PATIENCE_MS)
  })

  it('makes stubs once the values exceed the budget of the backlog', () => {
    const keys = keysOf('session', 20)
    const { a, b, c } = timedOut({ memoryBytesMax: 50_000 }, keys, 1_000)
    expect(entriesOf(a).filter(({ isStub }) => isStub)).toHaveLength(keys.length)
    expectAfterReturn(keys, c, a, b)
  })

  it('gives the memory back to writes that need it', () => {
    const { a, b, c } = timedOut({ memoryBytesMax: 50_000 }, keysOf('session', 30))
    fill(a)
    runWithout(c, 4, a, b)
    expect(a.replica.store.backlogBytes).toBe(0)
    expect(refusalOf(a, put('more'))).toBeUndefined()
  })

  it('gives up the oldest timeout first, and takes no more than a quarter of the limit', () => {
    const names = ['a', 'b', 'c', 'pod1', 'pod2'] as const
    const [a, ...others] = cluster(names, { replica: { ...replica, memoryBytesMax: 50_000 } })
    for (const pod of ['pod2', 'pod1']) {
      a.writeAll(keysOf(pod, 60).map((key) => put(key, 4, TTL_MS)))
      runHeartbeats(2, a, ...others)
      isolate(others.pop() as ReplicaBench, a, ...others)
      runHeartbeats(2 * FORGOTTEN, a, ...others)
    }
    expect(heldKeysOf(a)).toEqual(keysOf('pod1', 60))
    expect(a.logTexts.join()).not.toContain('Memory is short')
  })

  it('ignores cuts from the far future', () => {
    const { a, b } = timedOut()
    const { cuts } = a.replica.garbage.cuts.patience
    const tomorrow = hlcFromUnixMs(a.wallMs + 24 * HOUR_MS)
    a.receive(b, { kind: 'patience', cuts: Array.from({ length: 32 }, (_, at) => tomorrow + at) })
    expect(a.replica.garbage.cuts.patience.cuts).toEqual(cuts)
  })

  it('logs nothing when a peer repeats its cuts', () => {
    const { a, b } = timedOut()
    isolate(b, a)
    const logged = a.records.length
    linkAll(a, b)
    expect(b.bodies('patience')).toHaveLength(1)
    deliverAll(a, b)
    expect(a.records.slice(logged)).not.toContainEqual(expect.objectContaining({ topic: 'patience' }))
  })

  it('sends no cuts to the previous release', () => {
    const { a } = timedOut()
    const { heartbeat } = ReplicaBench.ready('old', { wallMs: a.wallMs }).replica
    a.step({ kind: 'linkUp', peer: 'old', heartbeat, release: PREVIOUS_RELEASE })
    expect(a.bodies('patience')).toEqual([])
  })
})

describe('an operator who forgets a member', () => {
  it.each([
    ['shortly before its timeout', 24_000, 0],
    ['after two days', PATIENCE_MS, 48 * HOUR_MS],
  ])('%s frees its garbage', (_, forgetAfterMs, silenceMs) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { forgetAfterMs } })
    a.write('session', 'signed in', 4_000)
    runHeartbeats(1, a, b, c)
    isolate(c, a, b)
    for (const node of [a, b]) node.wallMs += silenceMs
    runHeartbeats(FORGOTTEN, a, b)
    a.command({ kind: 'forget', name: 'c' })
    runHeartbeats(8, a, b)
    for (const node of [a, b]) expect(heldKeysOf(node), node.name).toEqual([])
  })
})
