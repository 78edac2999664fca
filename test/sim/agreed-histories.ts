/** A short notation for histories of agreed calls, and their check by I32. */

import type { Call, CallEnd } from '../../sim/checkers/values/agreed-history.ts'
import { checkOrder, keyGroupsOf } from '../../sim/checkers/values/agreed-order.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Invariant } from '../../sim/history/violation.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import type { Change } from '../../src/core/model/write-request.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
export const I32: Invariant = { id: 'I32', rule: '' }

/** An empty text stands for a missing key. */
interface Part {
  readonly reads?: string
  /** The condition. Without `writes`, the part is a check. */
  readonly expects?: string
  readonly writes?: string
  readonly ttlMs?: number
  /** The call has failed, and has named this key. */
  readonly isChanged?: true
  /** The coordinator has not made this write. */
  readonly isUnwritten?: true
}

/** Times are both event numbers and ms. A call without an end has an unknown outcome. */
export type Line = readonly [times: readonly [begin: number, end?: number], parts: Readonly<Record<string, Part>>]

interface CheckOptions {
  readonly detoursMax?: number
  /** How far the fastest clock is ahead of true time. */
  readonly aheadMs?: number
  readonly wasWrongClockBelieved?: boolean
}

export function check(lines: readonly Line[], options: CheckOptions = {}): void {
  const { detoursMax = 1_000, aheadMs = 0, wasWrongClockBelieved = false } = options
  const entries: Entry[] = []
  const byKey = new Map<string, Call[]>()
  const changeOf = (key: string, { expects, writes, ttlMs }: Part): Change => {
    const expected = entries.find((entry) => entry.key === key && String(entry.value) === expects)
    const ifVersion = expects === '' ? null : expected
    if (writes === undefined) return { kind: 'check', key, ifVersion }
    return writes === ''
      ? { kind: 'delete', key, ifVersion }
      : { kind: 'put', key, ifVersion, ttlMs, value: Buffer.from(writes) }
  }
  for (const [[begin, at], parts] of lines) {
    const hasFailed = Object.values(parts).some(({ isChanged }) => isChanged)
    const batch = Object.keys(parts).length > 1 ? begin : undefined
    for (const [key, part] of Object.entries(parts)) {
      const change = part.reads === undefined ? changeOf(key, part) : undefined
      const outcome = part.isChanged ? 'changed' : hasFailed ? 'failed' : 'done'
      const call: Call = { node: 'n1', change, batch, begin, beginMs: begin }
      if (at !== undefined) call.end = endAt(at, outcome, part.reads ?? '', aheadMs)
      byKey.getOrInsert(key, []).push(call)
      if (part.writes === undefined || hasFailed || part.isUnwritten) continue
      const time = entries.length + 1
      const expiresAt = part.ttlMs === undefined ? undefined : SIM_EPOCH_MS + begin + part.ttlMs
      const value = Buffer.from(part.writes)
      entries.push(
        part.writes === '' ? tombstone(key, time, ORIGIN) : liveEntry(key, time, ORIGIN, value, 0, expiresAt),
      )
    }
  }
  const ledger = new Ledger()
  ledger.exemptions.wasWrongClockBelieved = () => wasWrongClockBelieved
  const record = { kind: 'write', origin: ORIGIN, upTo: entries.length, entries } as const
  ledger.stepped({ name: 'n1' } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  checkOrder(keyGroupsOf(byKey), { checker: I32, ledger, detoursMax, lateWritesOf: () => [] })
}

function endAt(at: number, outcome: CallEnd['outcome'], found: string, aheadMs: number): CallEnd {
  const unixMs = SIM_EPOCH_MS + at
  return {
    at,
    atMs: at,
    outcome,
    found,
    nodeUnixMs: unixMs,
    fastestUnixMs: unixMs + aheadMs,
    writeCount: 0,
    lacksExpected: false,
  }
}

export function read(begin: number, key: string, reads: string): Line {
  return [[begin, begin + 1], { [key]: { reads } }]
}
