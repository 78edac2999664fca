/** The snapshot for a checkpoint shares a renewed value with the store, and still returns the entries of its instant. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { liveEntry, REMOVED, tombstone, valueVersionOf } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Store } from '../../../src/core/store/store.ts'
import type { HeldEntry } from '../../../src/core/store/table/saved-heads.ts'
import type { TableSnapshot } from '../../../src/core/store/table/table-snapshot.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { BEGIN_MS, hlcAt, KEYS, newStore } from './stepped-store.ts'

const [AUTHOR = '', RENEWER = ''] = ORIGINS
const VALUE_BYTES = 400

/** `forgedTouch` renews the stored version with other bytes, as the touch of a cloned node can. */
const CHANGES = ['put', 'touch', 'forgedTouch', 'remove', 'delete', 'clear'] as const
type Change = (typeof CHANGES)[number]

/** Each change is a second later than the previous one, since `heldSince` counts whole seconds. */
class ChangingStore {
  readonly store: Store = newStore()
  #seconds = 0

  change(change: Change, key: string): void {
    const { store } = this
    const moment = 1_000 * ++this.#seconds
    const time = hlcAt(moment)
    const bytes = new Uint8Array(VALUE_BYTES).fill(this.#seconds)
    const held = store.held(key)
    if (change === 'put') store.apply(liveEntry(key, time, AUTHOR, bytes))
    else if (change === 'delete') store.apply(tombstone(key, time, AUTHOR))
    else if (change === 'clear') store.clear(key)
    else if (held?.kind === 'live') {
      const value = change === 'forgedTouch' ? bytes : held.value
      const expiresAt = change === 'remove' ? REMOVED : BEGIN_MS + moment + 60_000
      store.apply(liveEntry(key, time, RENEWER, value, held.prior, expiresAt, valueVersionOf(held)))
    }
  }

  changeAll(change: Change): void {
    for (const key of KEYS) this.change(change, key)
  }

  get held(): HeldEntry[] {
    const entries = KEYS.flatMap((key) => this.store.held(key) ?? [])
    return entries.map((entry) => ({ entry, heldSince: this.store.heldSince(entry.key) }))
  }
}

function restOf(snapshot: TableSnapshot): HeldEntry[] {
  const rest: (HeldEntry | undefined)[] = []
  while (!snapshot.isRead) rest.push(snapshot.next())
  return rest.filter((held) => held !== undefined)
}

describe('a snapshot of values that are renewed before they are read', () => {
  function renewed() {
    const bench = new ChangingStore()
    bench.changeAll('put')
    const snapshot = bench.store.takeTableSnapshot()
    bench.changeAll('touch')
    bench.changeAll('touch')
    return { bench, snapshot }
  }

  it('copies none of them', () => {
    expect(renewed().snapshot.memoryBytes).toBeLessThan(VALUE_BYTES)
  })

  it('counts the heads that it saves instead', () => {
    expect(renewed().snapshot.memoryBytes).toBeGreaterThan(0)
  })

  it.each(['touch', 'put'] as const)('frees all its memory as it is read after a further %s', (change) => {
    const { bench, snapshot } = renewed()
    bench.changeAll(change)
    restOf(snapshot)
    expect(snapshot.memoryBytes).toBe(0)
  })

  it('returns the entries of its instant, however reads and changes interleave', async () => {
    const aKind = fc.oneof(fc.constantFrom<Change>('put', 'touch'), fc.constantFrom(...CHANGES))
    const aChange = fc.tuple(aKind, fc.constantFrom(...KEYS))
    const aStep = fc.oneof({ weight: 8, arbitrary: aChange }, { weight: 1, arbitrary: fc.constant('read' as const) })
    const someSteps = fc.array(aStep, { maxLength: 40, size: 'max' })
    await fc.assert(
      fc.property(fc.array(aChange), someSteps, (before, after) => {
        const bench = new ChangingStore()
        bench.changeAll('put')
        for (const change of before) bench.change(...change)
        const expected = bench.held
        const snapshot = bench.store.takeTableSnapshot()
        const read: (HeldEntry | undefined)[] = []
        for (const step of after) {
          if (step === 'read') read.push(snapshot.next())
          else bench.change(...step)
        }
        const all = [...read.filter((held) => held !== undefined), ...restOf(snapshot)]
        expect(all.sort((a, b) => compareKeys(a.entry.key, b.entry.key))).toEqual(expected)
      }),
      { numRuns: depth(100, 1_000) },
    )
  })
})
