/**
 * The rule `together`: three nodes make random concurrent calls, and end with the expiry that the model chooses.
 * Examples cover calls that are concurrent with the end of a value, which the model leaves open.
 */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decidingRequest, type ExpiryCall } from '../../../sim/oracle/latest-request.ts'
import { isSeen } from '../../../sim/oracle/value-ledger.ts'
import type { Version } from '../../../src/core/model/entry.ts'
import { EXPIRY_MARKER, elementOf } from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { NEVER_MS } from '../../../src/core/values/expiry-order.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { depth } from '../../support/depth.ts'
import { cluster, contentHash, runAlone } from '../clusters.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { add, DELETE, expectEnd, fill, key, put, remove, SET_KEEPING, set, touch } from './expiry-changes.ts'

/** Longer than any test. Two of them are close together, and one is odd. */
const ttl = fc.constantFrom(200_000, 200_501, 900_000, undefined)
const counterChange = fc.oneof(
  { weight: 6, arbitrary: ttl.map((ms) => add('', ms)) },
  { weight: 3, arbitrary: ttl.map(touch) },
  { weight: 2, arbitrary: ttl.map(set) },
  fc.constant(SET_KEEPING),
  fc.constant(DELETE),
)

function collectionChange(letter: string): fc.Arbitrary<Change> {
  const element = fc.constantFrom(`${letter}0`, `${letter}1`)
  return fc.oneof(
    { weight: 6, arbitrary: element.map(put) },
    { weight: letter === 'm' ? 0 : 4, arbitrary: element.map((one) => add(one)) },
    { weight: 3, arbitrary: element.map(remove) },
    { weight: 6, arbitrary: ttl.map(touch) },
    fc.constant(DELETE),
    ttl.map(set),
  )
}

interface Step {
  readonly at: number
  readonly changes: readonly Change[]
  /** `apart`: the nodes run their upkeep, and lose the messages that were in flight. */
  readonly next: 'nothing' | 'pair' | 'all' | 'apart' | 'collect'
}

function stepsOf(change: fc.Arbitrary<Change>): fc.Arbitrary<Step[]> {
  const next = fc.constantFrom<Step['next']>('nothing', 'nothing', 'nothing', 'pair', 'all', 'all', 'apart', 'collect')
  const step = fc.record({ at: fc.nat({ max: 2 }), changes: fc.array(change, { minLength: 1, maxLength: 2 }), next })
  return fc.array(step, { minLength: 2, maxLength: 8, size: 'max' })
}

interface Call extends ExpiryCall {
  readonly version: Version
  readonly seen: ReadonlyMap<string, number>
  readonly endMs: number
  /** Whether it created a value after its node had seen a large one emptied, perhaps by the removal of another node. */
  readonly recreates: boolean
  /** Whether it has hidden a large value with a delete marker. */
  readonly marksDelete: boolean
}

/** Makes each change in a call of its own. Returns `undefined` if it wrote nothing. */
function make(node: ReplicaBench, change: Change, time: number): Call | undefined {
  const { latestWrites, versionVector } = node.replica.coverage
  const seen = new Map(versionVector.toEntries())
  const before = latestWrites.get(node.origin)
  const isPlain = node.value(key).size === 0
  const begins = node.value(key).type === undefined
  const isCounter = node.value(key).hasShards && node.value(key).type === 'plain'
  const { deletedAt } = node.value(key).markers
  if (change === SET_KEEPING && !isCounter) return undefined
  node.change(change)
  const version = { origin: node.origin, time: latestWrites.get(node.origin) }
  if (version.time === before) return undefined
  const isRequest = change.kind === 'put' || change.kind === 'touch'
  const endMs = isRequest && change.ttlMs !== undefined ? node.wallMs + change.ttlMs : NEVER_MS
  const role = node.value(key).type === undefined ? 'end' : roleOf(change)
  const markers = node.value(key).markers.entries.filter((entry) => elementOf(entry.key) === EXPIRY_MARKER)
  const recreates = begins && !isRequest && markers.some((one) => one.origin === node.origin && one.time > before)
  const marksDelete = node.value(key).markers.deletedAt > deletedAt
  const facts = { begins, version, seen, endMs, recreates, marksDelete }
  return { time, role, isPlain: change.kind === 'put' ? !isCounter : isPlain, ...facts }
}

function roleOf(change: Change): Call['role'] {
  const { kind } = change
  if (change === SET_KEEPING) return 'keep'
  return kind === 'put' || kind === 'touch' ? kind : 'change'
}

function exchange(nodes: readonly ReplicaBench[], { at, next }: Step): void {
  if (next === 'all') deliverAll(...nodes)
  if (next === 'pair') deliverAll(...nodes.filter((_, index) => index !== (at + 1) % nodes.length))
  if (next === 'collect') runHeartbeats(8, ...nodes)
  if (next !== 'apart') return
  unlinkAll(...nodes)
  runAlone(1, ...nodes)
  linkAll(...nodes)
}

/** All nodes receive the changes `first` before the steps begin. */
function expectModelExpiry(first: readonly Change[], steps: readonly Step[], smallValueEntriesMax = 256): void {
  const nodes = cluster(['a', 'b', 'c'] as const, { replica: { smallValueEntriesMax } })
  if (first.length > 0) nodes[0].change(...first)
  deliverAll(...nodes)
  const calls: Call[] = []
  for (const step of steps) {
    for (const one of step.changes) {
      for (const node of nodes) node.advance(10)
      const call = make(nodes[step.at] as ReplicaBench, one, calls.length)
      if (call !== undefined) calls.push(call)
    }
    exchange(nodes, step)
  }
  runHeartbeats(12, ...nodes)
  expect(new Set(nodes.map(contentHash)).size).toBe(1)
  const request = decidingRequest(calls, (call, other) => isSeen(call.seen, other.version))
  if (request === undefined || nodes[0].value(key).type === undefined) return
  // As in I30, a request that races with the creation of a value may be ignored.
  const isReplaced = calls.some((call) => call.recreates && !isSeen(request.seen, call.version))
  // A put whose plain entry a concurrent delete has removed leaves only its marker, so the request races with a delete.
  const isRemoved = (put: Call): boolean =>
    calls.some((call) => call.role === 'end' && call.time > put.time && !isSeen(call.seen, put.version))
  const isDeleted = calls.some((call) => call.marksDelete && !isSeen(request.seen, call.version) && isRemoved(call))
  if (!isReplaced && !isDeleted) expectEnd(nodes, request.endMs)
}

describe.each([
  ['counter', counterChange, [add('', 200_000)]],
  ['map', collectionChange('f'), [put('f0')]],
  ['set', collectionChange('m'), [put('m0')]],
  ['ranking', collectionChange('z'), [add('z0')]],
  ['map with an index', collectionChange('f'), [...fill(LISTED_ROWS_MAX + 1), touch(200_000)]],
])('a %s', (_, change, first) => {
  it('gets the expiry that the model chooses, with and without markers', async () => {
    const smallMax = first.length > 1 ? fc.constant(256) : fc.constantFrom(256, 256, 0, 1)
    const property = fc.property(smallMax, fc.boolean(), stepsOf(change), (smallValueEntriesMax, exists, steps) => {
      expectModelExpiry(exists || first.length > 1 ? first : [], steps, smallValueEntriesMax)
    })
    await fc.assert(property, { numRuns: depth(10, 3_000) })
  })
})

it('converges if a request races with a new value on a node where another node has removed the last element', () => {
  const steps: readonly Step[] = [
    { at: 0, changes: [add('f0'), put('f0'), touch(200_000)], next: 'collect' },
    { at: 2, changes: [put('f1'), touch(200_000), touch(200_000)], next: 'pair' },
    { at: 1, changes: [remove('f0')], next: 'pair' },
    { at: 0, changes: [put('f0')], next: 'nothing' },
  ]
  expectModelExpiry([], steps, 1)
})

it('converges if the node that creates such a value has never written a shard', () => {
  const steps: readonly Step[] = [
    { at: 1, changes: [add('f0')], next: 'all' },
    { at: 2, changes: [touch(200_000), put('f1')], next: 'pair' },
    { at: 1, changes: [remove('f0')], next: 'pair' },
    { at: 0, changes: [put('f1')], next: 'nothing' },
  ]
  expectModelExpiry([], steps, 0)
})

it('converges if a request races with a put over a large counter, and with a delete of that put', () => {
  const steps: readonly Step[] = [
    { at: 2, changes: [add('', 200_000), set(200_000)], next: 'nothing' },
    { at: 0, changes: [DELETE, add('', 200_000), touch(200_000), add()], next: 'nothing' },
  ]
  expectModelExpiry([], steps, 0)
})

describe('a request on a plain value', () => {
  it('survives an addition and a put that keeps the expiry', () => {
    expectModelExpiry(
      [],
      [
        { at: 0, changes: [set(900_000), add()], next: 'nothing' },
        { at: 1, changes: [add('', 200_000)], next: 'nothing' },
        { at: 0, changes: [SET_KEEPING], next: 'nothing' },
      ],
    )
  })

  it('still wins over an earlier marker when its memo is collected', () => {
    const steps: readonly Step[] = [
      { at: 1, changes: [add('', 200_000)], next: 'nothing' },
      { at: 0, changes: [set(200_000)], next: 'all' },
      { at: 0, changes: [add()], next: 'pair' },
      { at: 2, changes: [touch(200_000)], next: 'nothing' },
      { at: 0, changes: [set(), add(), SET_KEEPING], next: 'nothing' },
    ]
    expectModelExpiry([], steps, 1)
  })

  it('removes the expiry for good, although the replaced set had an earlier marker', () => {
    const steps: readonly Step[] = [
      { at: 1, changes: [touch(200_000), put('m1')], next: 'apart' },
      { at: 0, changes: [put('m1'), set(200_000)], next: 'nothing' },
      { at: 2, changes: [touch()], next: 'nothing' },
    ]
    expectModelExpiry([put('m0')], steps, 1)
  })

  it('wins over an earlier request for the set that the value has replaced', () => {
    expectModelExpiry(
      [],
      [
        { at: 0, changes: [put('m0')], next: 'pair' },
        { at: 1, changes: [put('m0'), touch(200_000), set(200_000)], next: 'pair' },
        { at: 2, changes: [touch(200_000)], next: 'all' },
        { at: 0, changes: [touch(200_000)], next: 'apart' },
      ],
    )
  })
})

describe('concurrent calls', () => {
  type Calls = readonly (readonly Change[])[]

  /** Node c makes the calls `first`, which all nodes receive. Then a and b take turns with `calls`, 10 ms apart. */
  function expectTtl(first: Calls, calls: Calls, ttlMs: number): void {
    const nodes = cluster(['a', 'b', 'c'] as const)
    const [a, b, c] = nodes
    for (const changes of first) c.change(...changes)
    runHeartbeats(8, ...nodes)
    let endMs = NEVER_MS
    for (const [turn, changes] of calls.entries()) {
      for (const node of nodes) node.advance(10)
      const node = turn % 2 === 0 ? a : b
      for (const change of changes) node.change(change)
      if (changes.some((change) => 'ttlMs' in change && change.ttlMs === ttlMs)) endMs = node.wallMs + ttlMs
    }
    runHeartbeats(12, ...nodes)
    expect(a.value(key).type).toBeDefined()
    expectEnd(nodes, endMs)
  }

  describe.each([
    ['a listed map', [[...fill(3), touch(30_000)]]],
    ['a map with an index', [[...fill(100), touch(30_000)]]],
    ['a renewed map', [[...fill(100), touch(30_000)], [touch(30_000)]]],
    ['a large map', [[...fill(300), touch(30_000)]]],
  ])('on %s', (_, first) => {
    const hit = [put('fy'), touch(60_000)]
    const again = [DELETE, put('fx'), touch(900_000)]
    it.each([
      ['a field that survives an earlier delete expires', [[DELETE], hit], 60_000],
      ['a field that survives a later delete expires', [hit, [DELETE]], 60_000],
      ['a later request wins over that of a new value', [again, hit], 60_000],
      ['an earlier request loses to that of a new value', [hit, again], 900_000],
      ['a later delete cancels a request', [[touch(60_000)], [DELETE, put('fx')]], NEVER_MS],
    ])('%s', (_, calls, ttlMs) => expectTtl(first, calls, ttlMs))
  })

  it('do not erase the touch of a large counter by a put that keeps the expiry', () => {
    const nodes = cluster(['a', 'b'] as const, { replica: { smallValueEntriesMax: 0 } })
    const [a, b] = nodes
    a.change(add('', 200_000))
    deliverAll(...nodes)
    b.change(touch(900_000))
    const endMs = b.wallMs + 900_000
    b.change(SET_KEEPING)
    a.change(add())
    runHeartbeats(12, ...nodes)
    expectEnd(nodes, endMs)
  })

  it('do not give a recreated counter the expiry that a put has kept for the previous one', () => {
    expectTtl([[set(20_000), add()]], [[SET_KEEPING], [DELETE, add('', 900_000)]], 900_000)
  })

  it('cancel a request by a later removal of the last element', () => {
    expectTtl([[put('f0')]], [[touch(60_000)], [remove('f0'), put('f1')]], NEVER_MS)
  })

  it.each([
    ['a longer window', [[add()], [DELETE, add('', 900_000)]], 900_000],
    ['no window', [[add()], [DELETE, add()]], NEVER_MS],
    [
      'a window, after an earlier request',
      [
        [add(), touch(60_000)],
        [DELETE, add('', 900_000)],
      ],
      900_000,
    ],
  ])('keep the expiry of a counter that is recreated with %s', (_, calls, ttlMs) => {
    expectTtl([[add('', 20_000)]], calls, ttlMs)
  })

  it.each([
    ['a concurrent touch', [[touch(900_000)], [SET_KEEPING]]],
    [
      'a concurrent put',
      [
        [set(900_000), add()],
        [add(), SET_KEEPING],
      ],
    ],
    ['the put that it replaces', [[set(900_000), SET_KEEPING], [add()]]],
  ])('do not let a put that keeps the expiry undo %s', (_, calls) => {
    expectTtl([[set(20_000), add()]], calls, 900_000)
  })
})
