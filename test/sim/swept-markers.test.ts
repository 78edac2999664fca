/** I30: once the removals of a deleted value are collected, its marker may stay for two more visits of the upkeep. */

import { expect, it, vi } from 'vitest'
import { SweptMarkers } from '../../sim/checkers/values/swept-markers.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

/** Late enough that the marker has no other reason to stay. */
const LAST_REMOVAL_MS = 45_000

function findingAfter(sinceLastRemovalMs: number): string | undefined {
  const bench = ReplicaBench.ready('a', { replica: { smallValueEntriesMax: 0 } })
  bench.change({ kind: 'add', key: 'map', element: 'fa', by: 1 })
  bench.change({ kind: 'delete', key: 'map' })
  const world = { nowMs: 0 }
  const readMs = (): number => bench.wallMs + world.nowMs
  const nodes = [{ name: 'a', isServing: true, host: bench, clock: { aheadMostMs: 0 }, readMs }]
  const valueLedger = { keys: new Set(['map']) }
  const markers = new SweptMarkers({ world, nodes, valueLedger, ledger: new Ledger() } as unknown as Scene)
  markers.settled()
  world.nowMs = LAST_REMOVAL_MS
  markers.finish()
  vi.spyOn(bench.replica.values.families, 'endedRowOf').mockReturnValueOnce(0)
  markers.sample()
  world.nowMs += sinceLastRemovalMs
  return markers.sample()
}

it('accepts a marker until the second visit', () => {
  expect(findingAfter(5_900)).toBeUndefined()
})

it('reports a marker that stays longer', () => {
  expect(findingAfter(6_100)).toMatch(/a still has a marker/)
})
