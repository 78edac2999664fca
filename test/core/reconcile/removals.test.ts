/** A forgotten node returns after one batch has replaced all of its keys by others, and the tombstones are gone. */

import { describe, expect, it } from 'vitest'
import { isHiddenKey } from '../../../src/core/model/hidden-key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster, runAlone } from '../clusters.ts'
import { checkpointOf, heldKeysOf, keysOf, put, restarted } from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, deliverSent, linkAll, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const OLD = keysOf('old', 8)
const NEW = keysOf('new', 8)

function returning(more: readonly Change[] = []) {
  const [a, away] = cluster(['a', 'b'] as const, { replica: { pieceBytesMax: 1, pieceWindow: 2, sliceEntriesMax: 2 } })
  a.writeAll([...OLD.map((key) => put(key, 1)), ...more])
  runHeartbeats(2, a, away)
  unlinkAll(a, away)
  a.command({ kind: 'forget', name: 'b' })
  a.writeAll([...OLD.map((key) => ({ kind: 'delete', key }) as const), ...NEW.map((key) => put(key, 1))])
  runAlone(5, a)
  expect(heldKeysOf(a).filter((key) => !isHiddenKey(key))).toEqual(NEW)
  a.sent = []
  const b = restarted(away, away.records, a.wallMs - away.wallMs)
  linkAll(a, b)
  return [a, b] as const
}

/** Stops when the first removal is staged, and returns its key. */
function halfway() {
  const [a, b] = returning()
  const firstKey = () => b.records.find((record) => record.kind === 'stageRemovals')?.removals[0]?.key
  while (firstKey() === undefined) expect(deliverOnce(a, b)).toBe(true)
  return { a, b, key: firstKey() ?? '' }
}

describe('a reconciliation that removes values', () => {
  it('shows either the old keys or the new ones', () => {
    const [a, b] = returning()
    while (deliverOnce(a, b)) expect([OLD, NEW]).toContainEqual(heldKeysOf(b))
    expect(heldKeysOf(b)).toEqual(NEW)
  })

  it('leaves either the old keys or the new ones in each prefix of the log, even after a checkpoint', () => {
    const { a, b } = halfway()
    const log = checkpointOf(b)
    const loggedCount = b.records.length
    deliverAll(a, b)
    for (const record of b.records.slice(loggedCount)) {
      log.push(record)
      expect([OLD, NEW]).toContainEqual(heldKeysOf(restarted(b, [...log])))
    }
    expect(heldKeysOf(restarted(b, log))).toEqual(NEW)
  })

  it('hides all elements of a removed merged value from its commit on', () => {
    const key = OLD[0] ?? ''
    const fields = NEW.map(
      (name): Change => ({ kind: 'putElement', key, element: `f${name}`, value: Uint8Array.of(1) }),
    )
    const [a, b] = returning([{ kind: 'delete', key }, ...fields])
    for (let round = 0; round < 1_000 && !b.replica.store.isApplying; round++)
      if (!deliverSent(a, b)) for (const node of [a, b]) node.step({ kind: 'backgroundWork' })
    b.step({ kind: 'completeValues', keys: [key] })
    expect(b.replica.store.isApplying).toBe(true)
    expect(b.value(key).type).toBeUndefined()
  })

  it('keeps a key that is written again before the commit', () => {
    const { a, b, key } = halfway()
    b.write(key, 'again')
    deliverAll(a, b)
    expect(heldKeysOf(b)).toEqual([...NEW, key])
  })

  it('removes a value that is only touched before the commit', () => {
    const { a, b, key } = halfway()
    b.writeAll([{ kind: 'touch', key, ttlMs: 60_000 }])
    deliverAll(a, b)
    expect(heldKeysOf(b)).toEqual(NEW)
  })
})
