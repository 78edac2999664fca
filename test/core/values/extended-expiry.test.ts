/** The rule `extended`: what has expired on one side of a partition returns if the other side has kept the value alive. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { cluster, contentHash, runAlone } from '../clusters.ts'
import { checkpointOf, restarted } from '../memory/short-memory.ts'
import { linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { add, DELETE, expectEnd, fill, key, put, remove, set, touch } from './expiry-changes.ts'

const WINDOW_MS = 5_000
const HOUR_MS = 3_600_000

/** Changes on a node, or a number of heartbeats of 1.2 s. */
type Step = readonly [node: 0 | 1, ...changes: Change[]] | number
const a = (...changes: Change[]): Step => [0, ...changes]
const b = (...changes: Change[]): Step => [1, ...changes]
const WINDOW = 5
const EXTEND = a(touch(HOUR_MS))
const SLIDE = [1, 2, 3, 4].flatMap(() => [a(touch(WINDOW_MS + 3_000)), 2])
/** A counter to which both nodes have added 1. */
const SHARED = [a(add('', WINDOW_MS)), b(add())]

function apart(known: readonly Step[], steps: readonly Step[]): readonly [ReplicaBench, ReplicaBench] {
  const nodes = cluster(['a', 'b'] as const)
  const take = (step: Step): void => {
    if (typeof step === 'number') runAlone(step, ...nodes)
    else nodes[step[0]].change(...(step.slice(1) as Change[]))
    for (const node of nodes) node.advance(10)
  }
  for (const step of known) {
    take(step)
    runHeartbeats(1, ...nodes)
  }
  unlinkAll(...nodes)
  for (const step of steps) take(step)
  runAlone(0, ...nodes)
  return nodes
}

function healed(nodes: readonly ReplicaBench[], heartbeats = 12): readonly ReplicaBench[] {
  linkAll(...nodes)
  runHeartbeats(heartbeats, ...nodes)
  return nodes
}

function totals(nodes: readonly ReplicaBench[], element = ''): number[] {
  return nodes.map((node) => readCounter(node.value(key).element(element)).total)
}

describe('an extended counter keeps the increments of the other side', () => {
  it.each<readonly [string, readonly Step[], readonly Step[], number]>([
    ['that precede the extension', SHARED, [b(add()), EXTEND, WINDOW], 3],
    ['that follow the extension', SHARED, [EXTEND, b(add()), WINDOW], 3],
    ['if only that side has ever added', [b(add('', WINDOW_MS))], [EXTEND, b(add()), WINDOW], 2],
    ['if its expiry was removed', [b(add('', WINDOW_MS))], [a(touch()), b(add()), WINDOW], 2],
    ['if it was renewed many times', [b(add('', WINDOW_MS))], [b(add()), ...SLIDE, EXTEND], 2],
    ['if it had only been set', [a(set(WINDOW_MS))], [b(add()), ...SLIDE, EXTEND], 2],
    ['that follow the old expiry', [a(add('', WINDOW_MS))], [EXTEND, WINDOW, b(add('', WINDOW_MS))], 2],
    ['whose own window has ended too', [a(add('', WINDOW_MS))], [EXTEND, WINDOW, b(add('', WINDOW_MS)), WINDOW], 2],
    ['that renewed it less', SHARED, [b(add(), touch(WINDOW_MS)), EXTEND, WINDOW], 3],
  ])('%s', (_, known, steps, total) => {
    expect(totals(healed(apart(known, steps)))).toEqual([total, total])
  })

  it('until the requested time', () => {
    const nodes = apart(SHARED, [EXTEND, b(add()), WINDOW])
    const { expiresAt = 0 } = nodes[0].value(key).expiry
    expectEnd(healed(nodes), expiresAt)
  })

  it.each([
    { source: 'log', logOf: (node: ReplicaBench) => node.records },
    { source: 'checkpoint', logOf: checkpointOf },
  ])('if the nodes restart from their $source before the heal', ({ logOf }) => {
    const nodes = apart(SHARED, [EXTEND, b(add()), WINDOW]).map((node) => restarted(node, logOf(node)))
    expect(totals(healed(nodes))).toEqual([3, 3])
  })

  it('in the log', () => {
    const nodes = healed(apart(SHARED, [EXTEND, b(add()), WINDOW]))
    expect(totals(nodes.map((node) => restarted(node, node.records)))).toEqual([3, 3])
  })

  it('and the nodes then agree', () => {
    expect(new Set(healed(apart(SHARED, [EXTEND, b(add()), WINDOW]), 5).map(contentHash)).size).toBe(1)
  })
})

describe.each([1, 100, 300])('an extended map of %i fields', (size) => {
  const known = [a(...fill(size), touch(WINDOW_MS))]

  it('keeps the increments of the other side', () => {
    const nodes = apart(known, [b(add('fx')), ...SLIDE, EXTEND])
    expect(totals(healed(nodes), 'fx')).toEqual([1, 1])
  })

  it('keeps the fields of the other side', () => {
    expect(totals(healed(apart(known, [EXTEND, b(put('fx')), WINDOW])), 'fx')).toEqual([1, 1])
  })

  it('does not keep a field that the other side has removed again', () => {
    expect(totals(healed(apart(known, [EXTEND, b(put('fx')), b(remove('fx')), WINDOW])), 'fx')).toEqual([0, 0])
  })

  it('does not keep expired fields of the other side if that has written another one and then deleted it', () => {
    const nodes = apart(known, [EXTEND, b(put('fx')), WINDOW, b(put('fy')), b(DELETE)])
    expect(totals(healed(nodes), 'fx')).toEqual([0, 0])
  })

  it('does not keep a field that a later, shorter expiry has ended, although a new value has followed', () => {
    const steps = [a(put('fa')), EXTEND, b(put('fx')), b(touch(1_000)), WINDOW, b(put('fy'), touch(HOUR_MS))]
    expect(totals(healed(apart(known, steps)), 'fx')).toEqual([0, 0])
  })

  it('does not keep the fields of the other side if that has deleted it', () => {
    expect(totals(healed(apart(known, [b(put('fx')), b(DELETE), EXTEND, WINDOW])), 'fx')).toEqual([0, 0])
  })
})

describe('a rate limit does not get back the count of a window', () => {
  it.each<readonly [string, readonly Step[], readonly Step[]]>([
    ['that has ended on both sides', SHARED, [b(add()), WINDOW, a(add(), touch(HOUR_MS)), EXTEND]],
    [
      'that has ended shortly after the next began',
      [],
      [b(add('', WINDOW_MS)), 3, a(add(), touch(HOUR_MS)), b(add()), 3],
    ],
    ['that has ended before the next was renewed', [], [b(add('', WINDOW_MS)), 3, a(add('', HOUR_MS)), EXTEND, 3]],
    ['that the other side has reset', SHARED, [b(add()), a(set(HOUR_MS)), WINDOW]],
  ])('%s', (_, known, steps) => {
    expect(totals(healed(apart(known, steps)))).toEqual([1, 1])
  })
})

describe('an extension does not undo', () => {
  it.each<readonly [string, readonly Step[], number]>([
    ['an earlier delete', [b(add()), b(DELETE), EXTEND, WINDOW], 0],
    ['a later delete', [EXTEND, b(add()), b(DELETE), WINDOW], 0],
    ['a delete whose node has begun another window', [b(DELETE), EXTEND, WINDOW, b(add())], 1],
    ['a reset', [b(add()), b(set(WINDOW_MS)), EXTEND, WINDOW], 1],
    ['a shorter expiry that was requested later', [EXTEND, b(add(), touch(WINDOW_MS)), WINDOW], 0],
  ])('%s', (_, steps, total) => {
    expect(totals(healed(apart(SHARED, steps)))).toEqual([total, total])
  })

  it('the delete of increments that had already expired on their side', () => {
    const nodes = apart([b(add('', WINDOW_MS))], [EXTEND, b(add()), WINDOW, b(DELETE)])
    expect(totals(healed(nodes))).toEqual([0, 0])
  })
})
