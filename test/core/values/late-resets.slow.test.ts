/** The rule `late`: a node that no compaction has waited for cancels no increment that it has not seen. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { cluster, contentHash, isolate } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { add, EAGER, inRuns, meet, passDays, remove, restart, totalAt } from './absence.ts'

interface Story {
  readonly how?: 'forget' | 'leave'
  readonly replica?: Partial<ReplicaOptions>
  readonly element?: string
  /** Whether the run that has added 5 ends too, so that its count becomes part of the sum. */
  readonly restartsAll?: boolean
}

/** All nodes see that a adds 5. Then x is away for a week, while b adds 60 in six runs, which are compacted. */
function absence({ how = 'forget', replica = {}, element = '', restartsAll = false }: Story = {}) {
  let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: { ...EAGER, ...replica } })
  a.change(add(5, 'sold', element))
  runHeartbeats(3, a, b, x)
  if (how === 'leave') {
    x.command({ kind: 'leave' })
    runHeartbeats(8, a, b, x)
  }
  isolate(x, a, b)
  if (how === 'forget') a.command({ kind: 'forget', name: 'x' })
  passDays(7, a, b, x)
  if (restartsAll) a = restart(a, b)
  b = inRuns(6, add(10, 'sold', element), b, a)
  runHeartbeats(30, a, b)
  expect(a.value('sold').element(element).shards.length).toBeLessThanOrEqual(2)
  x.wallMs = a.wallMs
  return { a, b, x: restart(x) }
}

function totalsAt(nodes: readonly ReplicaBench[], element = '') {
  return nodes.map((node) => totalAt(node, 'sold', element))
}

const set = (text: string): Change => ({ kind: 'put', key: 'sold', value: new TextEncoder().encode(text) })

describe('a node that returns after its hold has lapsed', () => {
  it.each([
    ['nothing', [], 65],
    ['an increment', [add(100)], 165],
    ['a delete', [remove()], 60],
    ['a new number', [set('1000')], 1_060],
    ['several deletes and increments', [remove(), add(7), remove(), add(100)], 160],
    ['a delete of another counter', [add(1, 'own'), remove('own')], 65],
  ])('brings %s', (_, changes, total) => {
    const { a, b, x } = absence()
    for (const change of changes) x.change(change)
    meet(a, b, x)
    expect(totalsAt([a, b, x])).toEqual([total, total, total])
    expect(contentHash(x)).toBe(contentHash(a))
  })

  it('cancels nothing that it has not seen after it has left', () => {
    const { a, b, x } = absence({ how: 'leave' })
    x.change(remove())
    meet(a, b, x)
    expect(totalsAt([a, b, x])).toEqual([60, 60, 60])
  })

  it('cannot cancel the increments that it has seen if they are part of the sum', () => {
    const { a, b, x } = absence({ restartsAll: true })
    x.change(remove())
    meet(a, b, x)
    expect(totalsAt([a, b, x])).toEqual([65, 65, 65])
  })

  it.each([
    ['a reset', 256],
    ['a marker', 0],
  ])('logs once that %s has come late', (_, smallValueEntriesMax) => {
    const { a, b, x } = absence({ replica: { smallValueEntriesMax } })
    x.change(remove())
    meet(a, b, x)
    expect(x.logTexts.filter((text) => text.includes('Check the total'))).toHaveLength(1)
  })

  it('cancels a sum of which it has seen every increment', () => {
    let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: EAGER })
    b.change(add(5))
    runHeartbeats(3, a, b, x)
    isolate(x, a, b)
    a.command({ kind: 'forget', name: 'x' })
    b = restart(b, a)
    passDays(7, a, b, x)
    runHeartbeats(30, a, b)
    expect(readCounter(a.value('sold').element('')).latest?.shard.context?.sum).toBe(5)
    x.change(remove())
    meet(a, b, x)
    expect(totalsAt([a, b, x])).toEqual([undefined, undefined, undefined])
  })

  it.each([
    ['a reset', 256],
    ['a marker', 0],
  ])('keeps unseen increments from %s if the latest compactions list only runs that it knows', (_, smallMax) => {
    const replica = { ...EAGER, smallValueEntriesMax: smallMax }
    let [a, b, c, x] = cluster(['a', 'b', 'c', 'x'] as const, { replica })
    for (const node of [a, c]) node.change(add(1))
    runHeartbeats(3, a, b, c, x)
    isolate(x, a, b, c)
    a.command({ kind: 'forget', name: 'x' })
    passDays(7, a, b, c, x)
    b = inRuns(1, add(60), b, a, c)
    runHeartbeats(30, a, b, c)
    a = restart(a, b, c)
    runHeartbeats(30, a, b, c)
    c = restart(c, a, b)
    runHeartbeats(30, a, b, c)
    x.change(remove())
    meet(a, b, c, x)
    expect(totalsAt([a, x])).toEqual([62, 62])
  })

  it('revives no sum that a member has reset', () => {
    const { a, b, x } = absence()
    a.change(remove(), add(3))
    runHeartbeats(1, a, b)
    x.wallMs = a.wallMs + 1_000
    x.change(remove())
    meet(a, b, x)
    expect(totalsAt([a, b, x])).toEqual([3, 3, 3])
  })

  it('cancels the sum with a reset after its return', () => {
    const { a, b, x } = absence()
    x.change(remove())
    meet(a, b, x)
    x.change(remove())
    runHeartbeats(40, a, b, x)
    expect([a, b, x].flatMap((node) => node.value('sold').element('').shards)).toEqual([])
  })

  it('cancels exactly what it shows with a reset at any moment of its return', () => {
    for (let deliveries = 0; deliveries < 16; deliveries++) {
      const { a, b, x } = absence()
      x.sent = []
      for (const node of [a, b]) node.wallMs = x.wallMs
      linkAll(a, b, x)
      for (let i = 0; i < deliveries; i++) deliverOnce(a, b, x)
      const rest = 65 - Number(totalAt(x))
      x.change(remove())
      runHeartbeats(30, a, b, x)
      expect(totalAt(a) ?? 0, `after ${deliveries}`).toBe(rest)
    }
  })

  it('never shows a total without the sum', () => {
    const { a, b, x } = absence()
    x.change(remove())
    x.sent = []
    for (const node of [a, b]) node.wallMs = x.wallMs
    linkAll(a, b, x)
    const totals = new Set()
    for (let i = 0; i < 30; i++) {
      while (deliverOnce(a, b, x)) totals.add(totalAt(a))
      runHeartbeats(1, a, b, x)
    }
    expect([...totals]).toEqual([65, 60])
  })

  it('ends with contexts of which the latest has the sum, as release 0.9.0 reads them', () => {
    const { a, b, x } = absence()
    x.change(remove())
    meet(a, b, x)
    const { late, latest } = readCounter(a.value('sold').element(''))
    expect(late).toBeUndefined()
    expect(latest?.shard.context?.sum).toBe(60)
  })

  it('does not replace the sum of a recreated counter by that of the deleted one', () => {
    let [a, b, x] = cluster(['a', 'b', 'x'] as const, { replica: { ...EAGER, endedShardsMax: 9 } })
    x = restart(x, a, b)
    a.change(add(1), remove())
    b.change(add(5))
    runHeartbeats(3, a, b, x)
    // Only x compacts a single ended run, and b stays away.
    b.command({ kind: 'leave' })
    runHeartbeats(8, a, b, x)
    isolate(b, a, x)
    runHeartbeats(30, a, x)
    expect(readCounter(x.value('sold').element('')).latest?.shard.context?.sum).toBe(5)
    isolate(x, a)
    a.command({ kind: 'forget', name: 'x' })
    passDays(7, a, x)
    a.change(remove())
    runHeartbeats(60, a)
    expect(a.value('sold').element('').shards).toEqual([])
    a = inRuns(6, add(10), a)
    runHeartbeats(30, a)
    x.change(add(100))
    meet(a, x)
    expect(totalsAt([a, x])).toEqual([160, 160])
  })
})

describe('the delete marker of a large value', () => {
  const large = { replica: { smallValueEntriesMax: 0 }, element: 'fapples' }

  it('cancels only what a returning node has seen', () => {
    const { a, b, x } = absence(large)
    x.change(remove())
    expect(x.value('sold').markers.deleted.size).toBeGreaterThan(0)
    meet(a, b, x)
    expect(totalsAt([a, b, x], large.element)).toEqual([60, 60, 60])
  })

  it('still cancels the seen part of a count that has continued', () => {
    const { a, b, x } = absence(large)
    a.change(add(100, 'sold', large.element))
    x.change(remove())
    meet(a, b, x)
    expect(totalsAt([a, b, x], large.element)).toEqual([160, 160, 160])
  })

  it('cancels the sum if a member has seen it, although its author keeps counting', () => {
    const { a, b } = absence(large)
    const holder = readCounter(a.value('sold').element(large.element)).latest?.run ?? ''
    const [author, deleter] = a.replica.origin.endsWith(holder) ? [a, b] : [b, a]
    deleter.change(remove())
    author.change(add(100, 'sold', large.element))
    runHeartbeats(30, a, b)
    expect(totalsAt([a, b], large.element)).toEqual([100, 100])
  })
})

it('two clusters merge without losing the sum of one to a reset of the other', () => {
  let [a, b] = cluster(['a', 'b'] as const, { replica: EAGER })
  b = inRuns(6, add(10), b, a)
  runHeartbeats(30, a, b)
  const hub = ReplicaBench.ready('hub', { wallMs: a.wallMs, replica: EAGER })
  hub.change(add(3))
  hub.change(remove(), add(1))
  meet(a, b, hub)
  expect([a, b, hub].flatMap(({ stops }) => stops)).toEqual([])
  expect(totalsAt([a, b, hub])).toEqual([61, 61, 61])
})

it("a member's delete cancels a sum in flight, although a run had reset its count and added nothing since", () => {
  const [a, firstB, firstR] = cluster(['a', 'b', 'r'] as const, { replica: EAGER })
  const counterAt = (node: ReplicaBench) => readCounter(node.value('sold').element(''))
  firstR.change(add(5))
  runHeartbeats(2, a, firstB, firstR)
  a.change(remove())
  do runHeartbeats(1, a, firstB, firstR)
  while (counterAt(a).shards.length > 1)
  a.change(add(1))
  runHeartbeats(2, a, firstB, firstR)
  firstR.change(remove())
  firstB.change(add(1_000))
  runHeartbeats(1, a, firstB, firstR)
  const r = restart(firstR, a, firstB)
  const nodes = [a, restart(firstB, a, r), r]
  const compacts = (node: ReplicaBench): boolean => {
    deliverAll(...nodes)
    node.sync()
    node.advance(1_200)
    node.runBackgroundWork()
    return counterAt(node).latest?.shard.context?.isThere === true
  }
  const author = Array.from({ length: 30 }, () => nodes)
    .flat()
    .find(compacts)
  expect(author).toBeDefined()
  nodes.find((node) => node !== author)?.change(remove())
  runHeartbeats(60, ...nodes)
  expect(totalsAt(nodes)).toEqual([undefined, undefined, undefined])
})

it('a full backlog does not end the hold of a member without a disk', () => {
  const replica = { ...EAGER, backlogBytesMax: 10_000, backlogKeepMs: 4_800, forgetAfterMs: 12_000 }
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  const x = ReplicaBench.ready('x', { wallMs: a.wallMs, replica: { ...replica, isVolatile: true, hasSeeds: true } })
  linkAll(a, b, x)
  runHeartbeats(6, a, b, x)
  const keys = Array.from({ length: 100 }, (_, index) => `k${index}`)
  for (const key of keys) x.change(add(1_000, key))
  runHeartbeats(4, a, b, x)
  isolate(x, a, b)
  runHeartbeats(25, a, b)
  for (const key of keys) a.change(remove(key))
  runHeartbeats(75, a, b)
  for (const key of keys) x.change(add(1, key))
  meet(a, b, x)
  expect(new Set(keys.map((key) => totalAt(a, key)))).toEqual(new Set([1]))
})
