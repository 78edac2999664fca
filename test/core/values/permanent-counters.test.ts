/** An expiry that has passed during a partition must not end a counter that was made anew or permanent. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { cluster, runAlone } from '../clusters.ts'
import { linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const KEY = 'hits'
const ADD_ONE: Change = { kind: 'add', key: KEY, element: '', by: 1 }
const ADD_TEN: Change = { kind: 'add', key: KEY, element: '', by: 10 }

type Pair = readonly [requester: ReplicaBench, other: ReplicaBench]

/** Both nodes know a counter of 1. They are then separated, and the first requests an expiry in 3 seconds. */
function afterUnseenRequest(): Pair {
  const [requester, other] = cluster(['a', 'b'] as const)
  requester.change(ADD_ONE)
  runHeartbeats(1, requester, other)
  unlinkAll(requester, other)
  requester.change({ kind: 'touch', key: KEY, ttlMs: 3_000 })
  runAlone(1, requester, other)
  return [requester, other]
}

/** The totals of both nodes, several lifetimes after the expiry has passed and the partition has healed. */
function finalTotals(nodes: Pair): readonly unknown[] {
  runAlone(4, ...nodes)
  linkAll(...nodes)
  runHeartbeats(20, ...nodes)
  return nodes.map((node) => contentOf(node.value(KEY).element('')))
}

it('a counter that the requester has made anew after the expiry stays', () => {
  const [requester, other] = afterUnseenRequest()
  runAlone(3, requester, other)
  requester.change(ADD_TEN)
  expect(finalTotals([requester, other])).toEqual([10, 10])
})

it('a counter that the other side has deleted and made anew stays', () => {
  const [requester, other] = afterUnseenRequest()
  other.change({ kind: 'delete', key: KEY })
  other.change(ADD_TEN)
  expect(finalTotals([requester, other])).toEqual([10, 10])
})

it('a counter that the other side has made permanent stays', () => {
  const [requester, other] = afterUnseenRequest()
  other.change({ kind: 'touch', key: KEY, ttlMs: undefined })
  other.change(ADD_TEN)
  expect(finalTotals([requester, other])).toEqual([11, 11])
})

it('a counter that the other side has set without a ttl stays', () => {
  const [requester, other] = afterUnseenRequest()
  other.change({ kind: 'put', key: KEY, value: Buffer.from('100') })
  other.change(ADD_TEN)
  expect(finalTotals([requester, other])).toEqual([110, 110])
})
