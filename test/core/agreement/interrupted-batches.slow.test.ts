/** An agreed batch is whole or absent, whenever its coordinator is cut off. */

import { describe, expect, it } from 'vitest'
import { run } from '../election/run-nodes.ts'
import { linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import {
  ANSWERED,
  agreedPair,
  CLAIMED,
  COMMITTED,
  DECIDED,
  finish,
  interrupt,
  livingEntriesAt,
  NEW,
  OLD,
  pairAt,
  put,
  rejoin,
  restart,
  STORED,
  setUp,
  versionAt,
  WRITTEN,
} from './batch-bench.ts'

describe.each([
  ['claimed its keys', CLAIMED, OLD],
  ['written a decision that nobody has', DECIDED, OLD],
  ['sent its decision', COMMITTED, NEW],
  ['written values that nobody has', WRITTEN, NEW],
  ['sent its values', STORED, NEW],
  ['answered', ANSWERED, NEW],
])('a batch whose coordinator is cut off after it has %s', (_, hops, expected) => {
  it('frees its keys within two seconds, and is whole or absent for good', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    interrupt(hops, nodes)
    expect(agreedPair(a, b, c)).toBe(expected)
    rejoin(6_000, nodes)
    expect(nodes.map(pairAt)).toEqual([expected, expected, expected, expected])
    expect(nodes.flatMap(livingEntriesAt)).toEqual([])
    const hasShownIt = d.shown.some(({ key }) => key === 'y')
    expect(hasShownIt).toBe(expected === NEW)
  })

  it('cannot be torn by a write of one key', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    const ifVersion = versionAt(a, 'x')
    interrupt(hops, nodes)
    const result = finish(a.agree('x', put('x', 'rival', { ifVersion })), [a, b, c])
    linkAll(...nodes)
    run(3_000, ...nodes)
    expect(`${result}: ${pairAt(a)}`).toBe(expected === NEW ? `ERR_VERSION_CHANGED: ${NEW}` : 'rival: rival undefined')
  })

  it('is settled by voters that have all restarted', () => {
    const nodes = setUp()
    interrupt(hops, nodes)
    const voters = restart(...nodes.slice(0, 3))
    expect(agreedPair(...voters)).toBe(expected)
    expect(voters.flatMap(livingEntriesAt)).toEqual([])
  })

  it('is settled in a cluster that is restored from the backup of a voter', () => {
    const nodes = setUp()
    const [a] = nodes
    interrupt(hops, nodes)
    const backup = [...{ [Symbol.iterator]: () => a.replica.snapshot('backup') }]
    // A restore into another cluster leaves these out.
    const log = backup.filter(
      ({ kind }) => !['origin', 'election', 'member', 'founders', 'memberNotes', 'establishment'].includes(kind),
    )
    const restored = ReplicaBench.ready('e', { log, wallMs: a.wallMs + 60_000 })
    restored.command({ kind: 'nameVoters', nodes: ['e'], isAgain: false })
    runHeartbeats(8, restored)
    expect(agreedPair(restored)).toBe(expected)
    expect(livingEntriesAt(restored)).toEqual([])
  })

  it('stays whole or absent if the others collect early before the coordinator returns', () => {
    const nodes = setUp({ replica: { memoryBytesMax: 64 * 2 ** 20, backlogBytesMax: 1, backlogKeepMs: 2_000 } })
    const [a, b, c] = nodes
    interrupt(hops, nodes)
    // The repair comes too late for the rule `spare`.
    runHeartbeats(6, a, b, c)
    agreedPair(a, b, c)
    a.write('garbage')
    runHeartbeats(15, a, b, c)
    expect(a.replica.counters.floorsRaisedEarly).toBeGreaterThan(0)
    rejoin(28_000, nodes)
    expect(nodes.map(pairAt)).toEqual([expected, expected, expected, expected])
    expect(nodes.flatMap(livingEntriesAt)).toEqual([])
  })

  it('stays whole or absent if the coordinator is forgotten, and returns after the garbage is collected', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    interrupt(hops, nodes)
    agreedPair(a, b, c)
    runHeartbeats(10, a, b, c)
    a.command({ kind: 'forget', name: 'd' })
    runHeartbeats(10, a, b, c)
    rejoin(24_000, nodes)
    expect(nodes.map(pairAt)).toEqual([expected, expected, expected, expected])
    expect(nodes.flatMap(livingEntriesAt)).toEqual([])
  })
})
