/** I10: a cursor may cover a value that its watch has never received, if the node has copied an early removal of it. */

import { describe, expect, it } from 'vitest'
import { Watches } from '../../sim/checkers/clients/watches.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { ValueLedger } from '../../sim/oracle/value-ledger.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'

const ORIGIN = 'n4/1/0/aaaaaaaaaa'
const VALUE = liveEntry('cache/1', 10, ORIGIN, new Uint8Array(1))
const EVICTION = tombstone(VALUE.key, 20, ORIGIN)

interface Facts {
  /** The responder and the requester of each exchange. Only n2 has removed the key early. */
  readonly exchanges?: readonly (readonly [string, string])[]
  /** What each requester covers and stores after its commit. */
  readonly coveredUpTo?: number
  readonly held?: Entry
  readonly writes?: readonly Entry[]
  readonly events?: readonly Entry[]
}

/** A watch on n1 receives its events, and then a cursor that covers the value but not its eviction. */
function receiveCursor(facts: Facts): void {
  const { exchanges = [['n2', 'n1']], coveredUpTo = VALUE.time, held, writes = [VALUE, EVICTION], events = [] } = facts
  const ledger = new Ledger()
  const record = { kind: 'write', origin: ORIGIN, upTo: EVICTION.time, entries: writes } as const
  ledger.stepped({ name: 'n4' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  ledger.shortages.removers.set(VALUE.key, new Set(['n2']))
  const step = (name: string, input: object, ...effects: object[]): void => {
    const memory = { limits: { smallest: { bytes: Number.POSITIVE_INFINITY } } }
    const coverage = { versionVector: new VersionVector([[ORIGIN, coveredUpTo]]) }
    const replica = { options: { name }, memory, coverage, store: { heldWithoutValue: () => held } }
    ledger.shortages.stepped(replica as unknown as Replica, input as Input, effects as Effect[])
  }
  for (const [index, [responder, requester]] of exchanges.entries()) {
    const exchange = index + 1
    step(responder, { kind: 'message', message: { body: { kind: 'cellsRequest', exchange, from: 0 } } })
    step(requester, { kind: 'turn' }, { kind: 'append', record: { kind: 'commit', exchange } })
  }
  const scene = { ledger, valueLedger: new ValueLedger(), nodes: [], world: { nowMs: 0 } }
  const checker = new Watches(scene as unknown as Scene)
  const watch = { client: 'c1', connection: 1, watch: 1, node: 'n1', prefix: '', isResumed: false }
  checker.watched({ ...watch, entries: events, ready: true, reset: false })
  checker.cursorReceived('c1', { latestWrites: [[ORIGIN, VALUE.time]], restHash: undefined, at: EVICTION.time })
}

describe('a cursor that covers a value which the watch has not received', () => {
  it('is excused if the node has caught up with one that removed the value early', () => {
    expect(() => receiveCursor({})).not.toThrow()
  })

  it('is excused if the removal has passed through a third node', () => {
    const exchanges = [
      ['n2', 'n3'],
      ['n3', 'n1'],
    ] as const
    expect(() => receiveCursor({ exchanges })).not.toThrow()
  })

  it.each<[string, Facts]>([
    ['the node has committed no exchange', { exchanges: [] }],
    ['its responder has not removed the key', { exchanges: [['n3', 'n1']] }],
    [
      'its responder copied the removal only later',
      {
        exchanges: [
          ['n3', 'n1'],
          ['n2', 'n3'],
        ],
      },
    ],
    ['the commit did not cover the value', { coveredUpTo: VALUE.time - 1 }],
    ['the commit delivered the value', { held: VALUE }],
    ['no write has replaced the value', { writes: [VALUE] }],
    ['the watch still shows an older value', { events: [{ ...VALUE, time: VALUE.time - 1 }] }],
  ])('is not excused if %s', (_, facts) => {
    expect(() => receiveCursor(facts)).toThrow(/and then a cursor that covers live/)
  })
})
