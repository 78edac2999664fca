/** I32 accepts a second version of an agreed value, and its effect on conditions, only where the protocol needs one. */

import { describe, expect, it } from 'vitest'
import { AgreedHistory, type Call, type CallEnd } from '../../sim/checkers/values/agreed-history.ts'
import { MissedWrites } from '../../sim/checkers/values/missed-writes.ts'
import { WriteBacks } from '../../sim/checkers/values/write-backs.ts'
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

  let ledger: Ledger

  function newWriteBacks(): WriteBacks {
    ledger = new Ledger()
    ledger.voters.add('n2')
    return new WriteBacks({ ledger } as Scene)
  }

  /** Requests one range of each key after the other. Only the first is never released. */
  function afterRanges(keys: readonly string[]): WriteBacks {
    const writeBacks = newWriteBacks()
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

  /** Returns the counted checks that have a finding. */
  function check(writeBacks: WriteBacks): readonly string[] {
    writeBacks.check({ id: 'I32', rule: '' }, coordinator, WRITE_BACK, [VALUE])
    return ledger.counted.findings.map(({ check }) => check)
  }

  function afterMessages(kinds: readonly ('ask' | 'release')[]): WriteBacks {
    const writeBacks = newWriteBacks()
    const range = { key: KEY, attempt: 0, begin: RANGE_LENGTH }
    writeBacks.sent('n1', 'n2', { kind: 'ask', ...range })
    for (const kind of kinds) writeBacks.received('n2', { kind, ...range })
    writeBacks.sent('n1', 'n2', { kind: 'ask', key: KEY, attempt: 1, begin: WRITE_BACK.time })
    return writeBacks
  }

  it('may follow an interrupted range of its key', () => {
    expect(check(afterRanges([KEY, KEY]))).toEqual([])
  })

  it('may follow a range whose release has overtaken its request', () => {
    expect(check(afterMessages(['release', 'ask']))).toEqual([])
  })

  it('must not follow a range that was released', () => {
    expect(() => check(afterMessages(['ask', 'release']))).toThrow(/under a new version/)
  })

  it('is counted after an interrupted range of another key', () => {
    expect(check(afterRanges(['other', 'second', KEY]))).toEqual(['I32 versions'])
  })

  it('may follow the restart of a voter', () => {
    expect(check(afterRestartOf('n2'))).toEqual([])
  })

  it('must not follow the restart of another node', () => {
    expect(() => check(afterRestartOf('n4'))).toThrow(/under a new version/)
  })
})

describe('a failed condition on a value that was written back', () => {
  function isChecked(ifVersion: Entry, facts: Pick<CallEnd, 'writeCount' | 'lacksExpected'>): boolean {
    const ledger = new Ledger()
    const record = { kind: 'write', origin: ORIGIN, upTo: WRITE_BACK.time, entries: [VALUE, WRITE_BACK] } as const
    ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
    const end: CallEnd = { at: 2, atMs: 0, outcome: 'changed', found: '', nodeUnixMs: 0, fastestUnixMs: 0, ...facts }
    const call: Call = { node: 'n1', change: { kind: 'delete', key: KEY, ifVersion }, begin: 1, beginMs: 0, end }
    return new AgreedHistory(KEY, [call], ledger, [end]).registerCalls('trueTime').length > 0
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

describe('an agreed write that arrives after a read has returned a plain one', () => {
  const AGREED_PUT: Call = { node: 'n1', change: { kind: 'put', key: KEY, value: VALUE.value }, begin: 1, beginMs: 0 }
  const PLAIN_PUT: Call = { ...AGREED_PUT, isPlain: true }

  function isExcused(coveredUpTo: number, call: Call = PLAIN_PUT, isAcknowledged = false): boolean {
    const ledger = new Ledger()
    const record = { kind: 'write', origin: ORIGIN, upTo: VALUE.time, entries: [VALUE] } as const
    ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
    const replica = { coverage: { versionVector: new VersionVector([[ORIGIN, coveredUpTo]]) } }
    const missedWrites = new MissedWrites({ ledger } as Scene)
    const agreed = liveEntry(KEY, 20, 'n2/1/0/aaaaaaaaaa', Buffer.from('w'))
    missedWrites.written({ host: { replica } } as SimNode, agreed, [call])
    if (isAcknowledged) missedWrites.acknowledged(agreed)
    return missedWrites.lateWritesOf(KEY).some(({ fits }) => fits('v'))
  }

  it('is excused if its coordinator had missed that write', () => {
    expect(isExcused(VALUE.time - 1)).toBe(true)
  })

  it('is checked if the missed write lacks the flag, but its call was agreed', () => {
    expect(isExcused(VALUE.time - 1, AGREED_PUT)).toBe(false)
  })

  it('is checked if it was acknowledged', () => {
    expect(isExcused(VALUE.time - 1, PLAIN_PUT, true)).toBe(false)
  })

  it('is checked if its coordinator had seen that write', () => {
    expect(isExcused(VALUE.time)).toBe(false)
  })
})
