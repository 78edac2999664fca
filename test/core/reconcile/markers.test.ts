/** A node returns with a deleted map and its marker, after the other node has swept both. */

import { expect, it } from 'vitest'
import { isRemoval } from '../../../src/core/model/entry.ts'
import { isMarker } from '../../../src/core/model/hidden-key.ts'
import { cluster, runAlone } from '../clusters.ts'
import { keysOf, restarted } from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const FIELDS = keysOf('f', 40)
/** Each answer has one entry. */
const OPTIONS = { smallValueEntriesMax: 4, pieceBytesMax: 1, pieceWindow: 2 }

function markersAt({ replica }: ReplicaBench) {
  return replica.store.all().filter(({ key }) => isMarker(key))
}

const STAGES = {
  removed: (node: ReplicaBench) => markersAt(node).every(isRemoval),
  collected: (node: ReplicaBench) => markersAt(node).length === 0,
}

function sweptApart(stage: keyof typeof STAGES): readonly [responder: ReplicaBench, requester: ReplicaBench] {
  const [a, b] = cluster(['a', 'b'] as const, { replica: OPTIONS })
  a.change(...FIELDS.map((element) => ({ kind: 'putElement', key: 'map', element, value: Buffer.from('x') }) as const))
  runHeartbeats(2, a, b)
  a.change({ kind: 'delete', key: 'map' })
  deliverAll(a, b)
  b.sync()
  unlinkAll(a, b)
  a.command({ kind: 'forget', name: 'b' })
  // Its tombstone raises the floor, so a pull is not enough.
  a.write('gone')
  for (let left = 400; left > 0 && !STAGES[stage](a); left--) runAlone(1, a)
  expect(STAGES[stage](a)).toBe(true)
  a.sent = []
  return [a, restarted(b, b.records, a.wallMs - b.wallMs)]
}

it.each([
  { stage: 'removed', isFull: false },
  { stage: 'removed', isFull: true },
  { stage: 'collected', isFull: false },
  { stage: 'collected', isFull: true },
] as const)('shows no deleted field while it reconciles (marker $stage, full: $isFull)', ({ stage, isFull }) => {
  const [responder, requester] = sweptApart(stage)
  const { replica } = requester
  if (isFull) requester.step({ kind: 'setMemoryLimit', bytes: Math.floor(0.95 * replica.store.memoryBytes) })
  linkAll(responder, requester)
  do {
    // Only the requester reconciles.
    responder.sent = responder.sent.filter(({ message }) => message.body.kind !== 'pull')
    while (replica.store.isApplying) requester.step({ kind: 'mergeSlice' })
    expect(requester.value('map').count('map')).toBe(0)
  } while (deliverOnce(responder, requester))
  expect(replica.counters.deepPullsCommitted).toBeGreaterThan(0)
  expect(markersAt(requester).every(isRemoval)).toBe(true)
})
