/**
 * Ends the replay of a log whose entries outgrow the container, before the system kills the process. The rest of the log
 * is only measured, so that the error can say how much memory the node needs.
 */

import { HearsayError } from '../../core/errors.ts'
import { size } from '../../core/model/byte-size.ts'
import type { ContainerMemory } from '../../core/ports.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import type { LoggedValues } from '../../core/protocol/logged-values.ts'
import type { Replica } from '../../core/replica.ts'

/** An upper bound on the memory overhead of an entry, excluding its key and value. */
const ENTRY_BYTES = 110

export class ReplayGuard {
  readonly #replica: Replica
  readonly #memory: ContainerMemory | undefined
  #hasEnded = false
  /** The memory that the skipped entries would need, assuming that none overwrites another. */
  #skippedBytes = 0

  constructor(replica: Replica, memory: ContainerMemory | undefined) {
    this.#replica = replica
    this.#memory = memory
  }

  /** Whether the record may be replayed. Records with memory limits always are, because the limit caps the estimate. */
  admits(record: LogRecord): boolean {
    if (this.#hasRoom() || record.kind === 'memberNotes') return true
    for (const entry of 'entries' in record ? record.entries : [])
      if (entry.kind === 'live') this.#skippedBytes += ENTRY_BYTES + entry.key.length + entry.value.length
    return false
  }

  admitsValues(values: LoggedValues): boolean {
    if (this.#hasRoom()) return true
    for (let at = 0; at < values.length; at++) {
      values.move(at)
      this.#skippedBytes += ENTRY_BYTES + (values.keyTo - values.keyFrom) + (values.to - values.from)
    }
    return false
  }

  /** Why the node cannot start; `undefined` if the whole log was replayed. */
  get error(): HearsayError | undefined {
    if (!this.#hasEnded || this.#memory === undefined) return undefined
    const dataBytes = this.#neededBytes
    const problem = `the data does not fit in the ${size(this.#memory.availableBytes)} of this container or machine`
    const need = `it takes up to ${size(dataBytes)}, so give the node ${size(this.#memory.neededFor(dataBytes))} of memory`
    return new HearsayError('ERR_MEMORY_FULL', `${problem}: ${need}. No data was lost`)
  }

  get #neededBytes(): number {
    const sumBytes = this.#usedBytes + this.#skippedBytes
    // Salvaged entries stay in memory until the store has them all.
    if (this.#replica.salvagedEntries.count > 0) return 2 * sumBytes
    const formerLimitBytes = this.#replica.memory.limits.loggedOwn.bytes
    return formerLimitBytes > this.#usedBytes ? Math.min(sumBytes, formerLimitBytes) : sumBytes
  }

  get #usedBytes(): number {
    return this.#replica.state.replayedBytes + this.#replica.salvagedEntries.buffer.memoryBytes
  }

  #hasRoom(): boolean {
    this.#hasEnded ||= this.#memory?.isOutgrownBy(this.#usedBytes) === true
    return !this.#hasEnded
  }
}
