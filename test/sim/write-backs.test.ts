/** I32 accepts a second version of an agreed value, and its effect on conditions, only where the protocol needs one. */

import { describe, expect, it } from 'vitest'
import { AgreedHistory, type Call, type CallEnd } from '../../sim/checkers/values/agreed-history.ts'
import { WriteBacks } from '../../sim/checkers/values/write-backs.ts'
import { SMALL_LIMITS } from '../../sim/cluster/sim-limits.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { RANGE_LENGTH } from '../../src/core/agreement/granted-ranges.ts'
import { type Entry, liveEntry } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
const KEY = 'agreed/0'
const VALUE = liveEntry(KEY, 10, ORIGIN, Buffer.from('v'))
const WRITE_BACK = liveEntry(KEY, 10 * RANGE_LENGTH, ORIGIN, VALUE.value)

describe('a write-back', () => {
  const replica = { coverage: { versionVector: new VersionVector([[ORIGIN, VALUE.time]]) } }
  const coordinator = { name: 'n1', host: { replica } } as SimNode

  function newWriteBacks(aheadMostMs = 0): WriteBacks {
    const ledger = new Ledger()
    ledger.voters.add('n2')
    ledger.exemptions.wasWrongClockBelieved = () => aheadMostMs > 0
    const machines: readonly SimNode[] = [{ clock: { aheadMostMs, machineBehindMostMs: 0 } } as SimNode]
    return new WriteBacks({ ledger, machines, limits: SMALL_LIMITS } as Scene)
  }

  /** Requests one range of each key after the other. Only the first is never released. */
  function afterRanges(keys: readonly string[], aheadMostMs = 0): WriteBacks {
    const writeBacks = newWriteBacks(aheadMostMs)
    for (const [attempt, key] of keys.entries()) {
      writeBacks.sent('n1', 'n2', { kind: 'ask', key, attempt, begin: (attempt + 1) * RANGE_LENGTH })
      if (attempt > 0) writeBacks.received('n2', { kind: 'release', key, attempt })
    }
    return writeBacks
  }

  function afterRestartOf(node: string): WriteBacks {
    const writeBacks = newWriteBacks()
    writeBacks.forgot(node, Date.UTC(2026, 0, 1))
    return writeBacks
  }

  function isAccepted(writeBacks: WriteBacks): boolean {
    return writeBacks.findingOf(coordinator, WRITE_BACK, [VALUE]) === undefined
  }

  it('may follow an interrupted range of its key', () => {
    expect(isAccepted(afterRanges([KEY, KEY]))).toBe(true)
  })

  it.each([
    [true, ['release', 'ask']],
    [false, ['ask', 'release']],
  ] as const)('is accepted (%s) after a range whose messages have arrived in the order %j', (isExpected, kinds) => {
    const writeBacks = newWriteBacks()
    const range = { key: KEY, attempt: 0, begin: RANGE_LENGTH }
    writeBacks.sent('n1', 'n2', { kind: 'ask', ...range })
    for (const kind of kinds) writeBacks.received('n2', { kind, ...range })
    writeBacks.sent('n1', 'n2', { kind: 'ask', key: KEY, attempt: 1, begin: WRITE_BACK.time })
    expect(isAccepted(writeBacks)).toBe(isExpected)
  })

  it('must not follow an interrupted range of another key', () => {
    expect(isAccepted(afterRanges(['other', 'second', KEY]))).toBe(false)
  })

  it('may follow one once the voter can have forgotten its key', () => {
    expect(isAccepted(afterRanges(['other', 'second', 'third', KEY]))).toBe(true)
  })

  it.each([
    [true, 120_000],
    [false, 3_000],
  ])('may follow one (%s) if a clock was ahead by %i ms', (mayFollow, aheadMs) => {
    expect(isAccepted(afterRanges(['other', 'second', KEY], aheadMs))).toBe(mayFollow)
  })

  it('may follow the restart of a voter', () => {
    expect(isAccepted(afterRestartOf('n2'))).toBe(true)
  })

  it('must not follow the restart of another node', () => {
    expect(isAccepted(afterRestartOf('n4'))).toBe(false)
  })
})

describe('a failed condition on a value that was written back', () => {
  function isChecked(ifVersion: Entry, facts: Pick<CallEnd, 'writeCount' | 'lacksExpected'>): boolean {
    const ledger = new Ledger()
    const record = { kind: 'write', origin: ORIGIN, upTo: WRITE_BACK.time, entries: [VALUE, WRITE_BACK] } as const
    ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
    const end: CallEnd = { at: 2, atMs: 0, outcome: 'changed', found: '', nodeUnixMs: 0, fastestUnixMs: 0, ...facts }
    const call: Call = { node: 'n1', change: { kind: 'delete', key: KEY, ifVersion }, begin: 1, beginMs: 0, end }
    return new AgreedHistory(KEY, [call], ledger).registerCalls('trueTime').length > 0
  }

  it('is excused if it names the replaced version', () => {
    expect(isChecked(VALUE, { writeCount: 2, lacksExpected: false })).toBe(false)
  })

  it('is checked if the call had ended before the write-back', () => {
    expect(isChecked(VALUE, { writeCount: 1, lacksExpected: false })).toBe(true)
  })

  it('is checked if it names the latest version', () => {
    expect(isChecked(WRITE_BACK, { writeCount: 2, lacksExpected: false })).toBe(true)
  })

  it('is excused if its node lacks that version', () => {
    expect(isChecked(WRITE_BACK, { writeCount: 2, lacksExpected: true })).toBe(false)
  })
})
