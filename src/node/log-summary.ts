/**
 * Finds the number of keys and the members in a stream of log records, as a node with that log would. Whether a merged
 * value exists depends on all its hidden entries, so a replica replays the records. Long values are stripped first, so
 * its memory grows only with the number of entries.
 */

import type { WrittenEntry } from '../core/model/entry.ts'
import { isHiddenKey, isShardKey } from '../core/model/hidden-key.ts'
import { nameOf } from '../core/model/origin.ts'
import type { LogRecord } from '../core/protocol/log-record.ts'
import type { Now } from '../core/protocol/step.ts'
import type { Replica } from '../core/replica.ts'
import { systemClock } from '../platform/clock.ts'
import type { Owner } from '../storage/format/segment.ts'
import { emptyReplica, keyCountOf } from './log-tools.ts'

/** Counters and scores are shorter than this, and must stay numbers. */
const KEPT_BYTES_MAX = 32
const NO_BYTES = new Uint8Array(0)

export class LogSummary {
  readonly #now: Now = { wallMs: systemClock.wallMs(), monoMs: systemClock.monoMs() }
  readonly #replica: Replica

  constructor(owner: Owner) {
    this.#replica = emptyReplica(owner, this.#now)
  }

  add(record: LogRecord): void {
    const lean = 'entries' in record ? { ...record, entries: record.entries.map(withoutLongValue) } : record
    this.#replica.recover(lean as LogRecord, this.#now)
  }

  /** To be called once, after the last record. `members`: the names of the other members. */
  finish(): { readonly keys: number; readonly members: readonly string[] } {
    this.#replica.start(this.#now)
    const members = [...this.#replica.members.values()].map(({ heartbeat }) => nameOf(heartbeat.origin))
    return { keys: keyCountOf(this.#replica), members: members.sort() }
  }
}

/** Shards and markers keep their values, which say what is left of a merged value. */
function withoutLongValue(entry: WrittenEntry): WrittenEntry {
  if (entry.kind !== 'live' || entry.value.length <= KEPT_BYTES_MAX) return entry
  return isHiddenKey(entry.key) && isShardKey(entry.key) ? entry : { ...entry, value: NO_BYTES }
}
