/** A value may outlive a tombstone that a full responder collects during a reconciliation, but only until the next one. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'

const ORIGIN = 'n3/1/0/aaaaaaaaaa'
const VALUE = liveEntry('cache/1', 10, ORIGIN, new Uint8Array(1))
const DELETION = tombstone(VALUE.key, 20, ORIGIN)
const KEY_HASH = 7
const LIMIT_BYTES = 80_000

function fullReplica(name: string): Replica {
  const store = { memoryBytes: 2 * LIMIT_BYTES, summary: { kOf: () => KEY_HASH } }
  const memory = { limits: { smallest: { bytes: LIMIT_BYTES } }, transfers: { usedBytes: 0 } }
  const coverage = { versionVector: new VersionVector([]) }
  return { store, memory, coverage, options: { name, evictPrefixes: ['cache/'] } } as unknown as Replica
}

/** The responder takes its snapshot, receives the writes up to `receivedUpTo`, and then reports the key as absent. */
function afterReconciliation(receivedUpTo: number = DELETION.time) {
  const ledger = new Ledger()
  const { shortages } = ledger
  const writes = { kind: 'write', origin: ORIGIN, upTo: DELETION.time, entries: [VALUE, DELETION] } as const
  ledger.stepped({ name: 'n3' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record: writes }], 0)
  const responder = fullReplica('n1')
  const requester = fullReplica('n2')
  const request = (body: object, ...effects: object[]): void =>
    shortages.stepped(responder, { kind: 'message', message: { body } } as Input, effects as Effect[])
  const commit = (exchange: number): void => {
    const record = { kind: 'commit', exchange, entries: [] }
    shortages.stepped(requester, { kind: 'turn' }, [{ kind: 'append', record }] as unknown as Effect[])
  }
  request({ kind: 'cellsRequest', exchange: 1, from: 0 })
  Object.assign(responder.coverage, { versionVector: new VersionVector([[ORIGIN, receivedUpTo]]) })
  request({ kind: 'push' }, { kind: 'append', record: { kind: 'write', entries: [VALUE] } })
  const body = { kind: 'successorsReply', exchange: 1, entries: [], answered: 1, floor: DELETION.time }
  request({ kind: 'entriesRequest', keyHashes: [KEY_HASH] }, { kind: 'send', to: ['n2'], message: { body } })
  commit(1)
  const mayHold = (holder: Replica): boolean => ledger.isCornerCase(VALUE.key, VALUE, holder)
  return { responder, requester, request, commit, mayHold }
}

describe('a value whose tombstone was collected during a reconciliation', () => {
  it('may stay at the requester', () => {
    const { requester, mayHold } = afterReconciliation()
    expect(mayHold(requester)).toBe(true)
  })

  it('may stay after a later pull', () => {
    const { requester, request, commit, mayHold } = afterReconciliation()
    request({ kind: 'pull', exchange: 2, nextPiece: 0 })
    commit(2)
    expect(mayHold(requester)).toBe(true)
  })

  it('must be gone after the next reconciliation', () => {
    const { requester, request, commit, mayHold } = afterReconciliation()
    request({ kind: 'cellsRequest', exchange: 2, from: 0 })
    commit(2)
    expect(mayHold(requester)).toBe(false)
  })

  it('must not return to the responder', () => {
    const { responder, mayHold } = afterReconciliation()
    expect(mayHold(responder)).toBe(false)
  })

  it('is not excused if the responder has never received the delete', () => {
    const { requester, mayHold } = afterReconciliation(VALUE.time)
    expect(mayHold(requester)).toBe(false)
  })
})
