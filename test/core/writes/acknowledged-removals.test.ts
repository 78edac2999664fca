/** The rule `earlier`: a removal that relies on earlier ones is acknowledged only by members that have those too. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const ALL = { ack: 'all', withinMs: 60_000 } as const
const add = (name: string): Change => ({ kind: 'putElement', key: 's', element: `m${name}`, value: new Uint8Array(0) })
const remove = (name: string): Change => ({ kind: 'removeElement', key: 's', element: `m${name}` })
const DELETE: Change = { kind: 'delete', key: 's' }
const PUT: Change = { kind: 'put', key: 'other', value: new Uint8Array(1) }

function acksOf(node: ReplicaBench, op: number): number | undefined {
  return node.replies.find((reply) => reply.op === op)?.acks
}

/** Delivers only pushes, queries and their replies, so that no node pulls what it has missed. */
function settle(...nodes: readonly ReplicaBench[]): void {
  for (let round = 0; round < 4; round++) {
    for (const node of nodes) {
      node.sync()
      node.sent = node.sent.filter(({ message }) => /^(push|durability)/.test(message.body.kind))
    }
    deliverOnce(...nodes)
  }
}

/** A set with x and y on three nodes. The changes that b then makes reach only a. */
function afterMissedChanges(changes: readonly Change[]): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  a.change(add('x'), add('y'))
  a.write('plain', 'v')
  runHeartbeats(1, a, b, c)
  b.change(...changes)
  deliverAll(a, b)
  for (const node of [a, b]) node.sent = []
  return [a, b, c]
}

describe.each<[string, earlier: readonly Change[], later: readonly Change[]]>([
  ['the removal of a missing member', [remove('x')], [remove('x')]],
  ['a removal of members of which one is missing', [remove('x')], [remove('x'), remove('y')]],
  ['the delete of a set that has lost a member', [remove('x')], [DELETE]],
  ['the delete of a deleted set', [DELETE], [DELETE]],
  ['a batch with a put, and the delete of a deleted set', [DELETE], [DELETE, PUT]],
  ['a write without changes', [remove('x')], []],
])('%s', (_, earlier, later) => {
  it('waits while a member lacks the earlier removal', () => {
    const [a, b, c] = afterMissedChanges(earlier)
    const op = a.writeAll(later, ALL)
    settle(a, b, c)
    expect(acksOf(a, op)).toBeUndefined()
  })

  it('is acknowledged once all have it', () => {
    const [a, b, c] = afterMissedChanges(earlier)
    const op = a.writeAll(later, ALL)
    runHeartbeats(3, a, b, c)
    expect(acksOf(a, op)).toBe(3)
  })
})

it.each<[string, Change]>([
  ['an existing member', remove('y')],
  ['a plain value', { kind: 'delete', key: 'plain' }],
])('the removal of %s does not wait for the writes of other nodes', (_, change) => {
  const [a, b, c] = afterMissedChanges([PUT])
  const op = a.writeAll([change], ALL)
  settle(a, b, c)
  expect(acksOf(a, op)).toBe(3)
})

it('a repeated removal waits for the first one', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  a.change(add('x'))
  runHeartbeats(1, a, b)
  unlinkAll(a, b)
  a.change(remove('x'))
  const op = a.writeAll([remove('x')], ALL)
  runHeartbeats(2, a, b)
  expect(acksOf(a, op)).toBeUndefined()
  linkAll(a, b)
  runHeartbeats(3, a, b)
  expect(acksOf(a, op)).toBe(2)
})

it('a node counts itself only once the earlier removal is on its own disk', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  a.change(add('x'))
  runHeartbeats(1, a, b)
  b.change(remove('x'))
  b.sync()
  deliverAll(a, b)
  const op = a.writeAll([remove('x')], ALL)
  deliverAll(a, b)
  expect(acksOf(a, op)).toBeUndefined()
})
