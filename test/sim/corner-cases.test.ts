/** The exemptions for deletes that were lost or collected early cover only the writes that such a delete can affect. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
const VALUE = new Uint8Array(1)

/** A ledger in which n1 has made the writes `before`, lost the last of them with its disk, and made the writes `later`. */
function ledgerOf(before: readonly Entry[], later: readonly Entry[]): Ledger {
  const ledger = new Ledger()
  const log = (entry: Entry): void => {
    const record = { kind: 'write', origin: ORIGIN, upTo: entry.time, entries: [entry] } as const
    ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  }
  before.forEach(log)
  const kept = ledger.recordsOf('n1').slice(0, -1)
  ledger.diskReplaced('n1', { logged: kept, durable: kept.length })
  later.forEach(log)
  return ledger
}

describe('a lost disk', () => {
  const first = liveEntry('k', 10, ORIGIN, VALUE)
  const deletion = tombstone('k', 20, ORIGIN)

  it('allows a value to reappear if its delete was lost with the disk', () => {
    expect(ledgerOf([first, deletion], []).isCornerCase('k', first)).toBe(true)
  })

  it('grants no exemption for a write that is newer than the lost delete', () => {
    const newer = liveEntry('k', 30, ORIGIN, VALUE)
    expect(ledgerOf([first, deletion], [newer]).isCornerCase('k', newer)).toBe(false)
  })

  it('grants no exemption for other writes of a key if only a put was lost', () => {
    expect(ledgerOf([first, liveEntry('k', 20, ORIGIN, VALUE)], []).isCornerCase('k', first)).toBe(false)
  })
})
