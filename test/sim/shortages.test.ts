/** A node may apply and collect an entry before its version vector covers it, but only after a memory shortage. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { fateOfWrite } from '../../sim/oracle/write-fate.ts'
import { liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
const KEY = 'cache/1'
const LIMIT_BYTES = 80_000
const VALUE = liveEntry(KEY, 10, ORIGIN, new Uint8Array(600))
const EVICTION = tombstone(KEY, 20, ORIGIN)
const coverage = { versionVector: new VersionVector([[ORIGIN, VALUE.time]]) }

/** A responder that uses this much memory evicts the value during a pull, and sends the tombstone in its place. */
function ledgerAfterPull(memoryBytes: number): Ledger {
  const ledger = new Ledger()
  const store = { memoryBytes, summary: { kOf: () => 0 } }
  const memory = { limits: { smallest: { bytes: LIMIT_BYTES } }, transfers: { usedBytes: 0 } }
  const replica = { store, memory, coverage, options: { evictPrefixes: ['cache/'] } } as unknown as Replica
  const step = (input: object, ...effects: object[]): void =>
    ledger.shortages.stepped(replica, input as Input, effects as Effect[])
  const record = { kind: 'write', origin: ORIGIN, upTo: EVICTION.time, entries: [VALUE, EVICTION] } as const
  ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  step({ kind: 'message', message: { body: { kind: 'pull', exchange: 1, nextPiece: 0 } } })
  store.memoryBytes -= VALUE.value.length
  step({ kind: 'turn' }, { kind: 'notify', entries: [EVICTION] })
  const piece = { kind: 'piece', exchange: 1, entries: [EVICTION] }
  step({ kind: 'turn' }, { kind: 'send', to: ['n2'], message: { body: piece } })
  return ledger
}

function emptyRequester(floor: number): Replica {
  return { floor, coverage, store: { held: () => undefined } } as unknown as Replica
}

describe.each([
  ['an evicted value', VALUE],
  ['a tombstone that the requester does not cover', EVICTION],
])('%s', (_, write) => {
  it('may be collected after a shortage that began and ended within one step', () => {
    expect(fateOfWrite(ledgerAfterPull(LIMIT_BYTES - 2), emptyRequester(EVICTION.time), KEY, write)).toBe('collected')
  })

  it('is missing if memory was ample', () => {
    expect(fateOfWrite(ledgerAfterPull(LIMIT_BYTES - 1_000), emptyRequester(EVICTION.time), KEY, write)).toBe('missing')
  })

  it('is missing above the collection floor', () => {
    expect(fateOfWrite(ledgerAfterPull(LIMIT_BYTES - 2), emptyRequester(write.time - 1), KEY, write)).toBe('missing')
  })
})

it.each([
  ['declines another reconciliation', [], true],
  [
    'begins another reconciliation',
    [{ kind: 'send', message: { body: { kind: 'cellsRequest', from: 0, exchange: 2 } } }],
    false,
  ],
])('excuses entries of a once exhausted node only in the same comparison: it %s', (_, effects, mayApplyAhead) => {
  const { shortages } = new Ledger()
  const memory = { isExhausted: true, limits: { smallest: { bytes: LIMIT_BYTES } }, transfers: { usedBytes: 0 } }
  const replica = { store: { memoryBytes: 0 }, memory, coverage, options: { evictPrefixes: [] } } as unknown as Replica
  const step = (input: object, ...made: object[]): void => shortages.stepped(replica, input as Input, made as Effect[])
  step({ kind: 'turn' })
  memory.isExhausted = false
  step({ kind: 'message', message: { body: { kind: 'reconcileRequest' } } }, ...effects)
  step({ kind: 'turn' }, { kind: 'append', record: { kind: 'commit', exchange: 0, entries: [VALUE] } })
  expect(shortages.excuses(VALUE)).toBe(mayApplyAhead)
})
