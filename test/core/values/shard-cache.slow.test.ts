/** The rule `decoded` changes nothing that readers see. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { freshIndex } from '../../../sim/oracle/fresh-index.ts'
import { liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { encodeShard } from '../../../src/core/values/counter-shard.ts'
import { readParts } from '../../../src/core/values/reading.ts'
import type { Value } from '../../../src/core/values/value.ts'
import { depth } from '../../support/depth.ts'
import { ReplicaBench } from '../replica-bench.ts'

const key = 'n'
const value = Uint8Array.of(55)

/** A range of pods adds to the element, or their shards are deleted. */
interface Arrival {
  readonly from: number
  readonly pods: number
  readonly count: number | undefined
  readonly ttlMs: number | undefined
}

const anArrival: fc.Arbitrary<Arrival> = fc.record({
  from: fc.nat(80),
  pods: fc.constantFrom(1, 3, 70),
  count: fc.constantFrom(1, 0.1, 1e15, undefined),
  ttlMs: fc.constantFrom(undefined, undefined, 100),
})

function arrive({ replica, wallMs }: ReplicaBench, element: string, { from, pods, count, ttlMs }: Arrival): void {
  const time = replica.state.clock.last
  for (let pod = from; pod < from + pods; pod++) {
    const run = `${pod}`.padStart(10, 'p')
    const origin = `pod${pod}/1/3/${run}`
    const shardKey = shardPrefixOf(key, element) + run
    const bytes = encodeShard({ since: 5, at: time, count: count ?? 0 })
    const entry = liveEntry(shardKey, time, origin, bytes, 0, ttlMs && wallMs + ttlMs)
    replica.store.apply(count === undefined ? tombstone(shardKey, time, origin) : entry)
    replica.coverage.noteWrite(origin, time)
  }
}

it.each(['', 'fvisits', 'zada'])('the element "%s" reads as it does from the store', async (element) => {
  const aChange = fc.constantFrom<Change>(
    { kind: 'add', key, element, by: 0.3 },
    { kind: 'delete', key },
    { kind: 'touch', key, ttlMs: 150 },
    element === '' ? { kind: 'put', key, value } : { kind: 'putElement', key, element, value },
  )
  const shown = (one: Value): unknown => {
    const { total, isThere, shards } = readCounter(one.element(element))
    return { total, isThere, shards: JSON.stringify(shards), elements: readParts(one, { limit: 9 }, 999).elements }
  }
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(anArrival, aChange), { minLength: 10 }),
      fc.constantFrom(32, 256),
      (steps, smallValueEntriesMax) => {
        const node = ReplicaBench.ready('a', { replica: { smallValueEntriesMax } })
        for (const step of [{ from: 0, pods: 70, count: 0.7, ttlMs: undefined }, ...steps]) {
          node.advance(40)
          node.step({ kind: 'observeTime', time: 0 })
          if ('kind' in step) node.change(step)
          else arrive(node, element, step)
          const cached = shown(node.value(key))
          expect(cached).toEqual(shown(freshIndex(node.replica, key, unixMsFromHlc(node.replica.state.clock.last))))
        }
      },
    ),
    { numRuns: depth(6, 60) },
  )
})
