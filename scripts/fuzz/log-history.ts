/**
 * Generates the records that a long-running node writes to its log: its own writes and replicated ones, deletes,
 * expiring values, pulls in pieces, reconciliations, members with their silences and memory limits, forgotten runs,
 * stable and early collection floors, new runs, a clock that was set back, and entries from the future. Every record type
 * occurs. The same seed gives the same records.
 */

import { seededRng } from '../../sim/seeded-rng.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import { birthOf, formatOrigin, type OriginId } from '../../src/core/model/origin.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'

/** Time at which the log is read, Unix ms. It is after all records but those from the future. */
export const HISTORY_END_MS: number = Date.UTC(2024, 5, 1)
/** Time that the history covers, ms. */
const HISTORY_MS = 24 * 60 * 60 * 1_000
const HOUR_MS = 60 * 60 * 1_000
const PEERS = ['p1', 'p2', 'Other-node_2.x'] as const

interface LogHistoryOptions {
  readonly seed: number
  readonly name: string
  readonly keys: number
  readonly valueBytesMax: number
}

export class LogHistory {
  readonly #options: LogHistoryOptions
  readonly #rng: Rng
  readonly #written = new Map<OriginId, number>()
  /** The times up to which the vector has risen without a write. */
  readonly #closed = new Map<OriginId, number>()
  #run: OriginId
  #peers: readonly OriginId[]
  #runs = 0
  #exchange = 0
  #time = hlcFromUnixMs(HISTORY_END_MS - HISTORY_MS)
  #mayReset = true
  #queued: LogRecord[] = []

  constructor(options: LogHistoryOptions) {
    this.#options = options
    this.#rng = seededRng(options.seed)
    this.#peers = PEERS.map((name) => this.#draw(name))
    this.#run = this.#draw(options.name)
    this.#queued.push({ kind: 'origin', origin: this.#run })
    for (const origin of this.#peers)
      this.#queued.push({ kind: 'member', origin, address: `ws://${this.#below(9)}:7070` })
  }

  next(): LogRecord {
    const record = this.#queued.shift() ?? this.#make()
    // Each record advances the time by up to a second.
    this.#time += 1 + this.#below(4_096_000)
    return record
  }

  #make(): LogRecord {
    const draw = this.#rng()
    if (draw < 0.45) return this.#write(this.#run, 1 + this.#below(2))
    if (draw < 0.64) return this.#write(this.#peer(), this.#below(4))
    if (draw < 0.67) return this.#earlyFloor()
    if (draw < 0.7) return this.#memberNotes()
    if (draw < 0.78) return this.#pull()
    if (draw < 0.82) return this.#reconciliation()
    if (draw < 0.87) return this.#vector()
    if (draw < 0.9) return { kind: 'floor', floor: this.#time - this.#below(HOUR_MS) * 4_096 }
    if (draw < 0.93) return this.#newRunOf(this.#below(PEERS.length))
    if (draw < 0.95) return { kind: 'forgottenRuns', runs: [this.#draw('lost'), this.#draw(`lost-${this.#runs}`)] }
    if (draw < 0.97) return this.#ahead()
    return this.#restart()
  }

  #write(origin: OriginId, count: number): LogRecord {
    const entries = Array.from({ length: count }, () => this.#entry(origin))
    const upTo = this.#written.get(origin) ?? this.#time
    return { kind: 'write', origin, upTo: count === 0 ? Math.max(upTo, ++this.#time) : upTo, entries }
  }

  #pull(): LogRecord {
    const exchange = ++this.#exchange
    const origin = this.#peer()
    const stages = this.#below(3)
    for (let i = 0; i < stages; i++) this.#queued.push({ kind: 'stage', exchange, entries: this.#some(origin, 5) })
    this.#queued.push({ kind: 'commit', exchange, entries: this.#some(origin, 3), ...this.#state(origin), floor: 0 })
    return this.next()
  }

  #reconciliation(): LogRecord {
    const exchange = ++this.#exchange
    const origin = this.#peer()
    const removed = Array.from({ length: this.#below(3) }, () => this.#key())
    const entries = this.#some(origin, 3)
    // Earlier versions logged a reconciliation as one record.
    if (this.#rng() < 0.5) return { kind: 'reconciled', exchange, entries, removed, ...this.#state(origin), floor: 0 }
    this.#queued.push(
      { kind: 'reconciled', exchange: 0, entries: [], removed, versionVector: [], latestWrites: [], floor: 0 },
      { kind: 'commit', exchange, entries: [], ...this.#state(origin), floor: 0 },
    )
    return { kind: 'stage', exchange, entries }
  }

  #vector(): LogRecord {
    const origin = this.#peer()
    this.#closed.set(origin, this.#time)
    return { kind: 'vector', versionVector: [[origin, this.#time], ...this.#own()] }
  }

  #earlyFloor(): LogRecord {
    const floor = this.#time - this.#below(30_000) * 4_096
    // As on a real node, a cut is not below the vector's entry of its member. Checkpoints rely on that.
    const cutOf = (run: OriginId): number =>
      Math.max(this.#written.get(run) ?? 0, this.#closed.get(run) ?? birthOf(run))
    const cuts = this.#peers.slice(this.#below(PEERS.length + 1)).map(cutOf)
    return { kind: 'earlyFloor', floor, cuts, slack: 5_000 * 4_096 }
  }

  #memberNotes(): LogRecord {
    const notes = PEERS.slice(this.#below(PEERS.length)).map((name) => [name, this.#below(2 ** 33)] as const)
    return { kind: 'memberNotes', topic: this.#rng() < 0.5 ? 'silenceMs' : 'memoryBytesMax', notes }
  }

  #newRunOf(index: number): LogRecord {
    const former = this.#peers[index] ?? ''
    const origin = this.#draw(PEERS[index] ?? '')
    this.#peers = this.#peers.with(index, origin)
    if (this.#rng() < 0.5) this.#queued.push({ kind: 'forgottenRuns', runs: [former] })
    return { kind: 'member', origin, address: '' }
  }

  /** The clock of a member is far ahead. */
  #ahead(): LogRecord {
    const origin = this.#draw('p-ahead')
    const time = hlcFromUnixMs(HISTORY_END_MS + 48 * HOUR_MS) + this.#below(1_000_000)
    return { kind: 'write', origin, upTo: time, entries: [liveEntry(this.#key(), time, origin, this.#value())] }
  }

  /** Starts a new run. One of the runs has a clock that was set back. */
  #restart(): LogRecord {
    this.#run = this.#draw(this.#options.name)
    const drawn: LogRecord = { kind: 'origin', origin: this.#run }
    if (!this.#mayReset) return drawn
    this.#mayReset = false
    const wild = this.#draw(this.#options.name)
    const time = hlcFromUnixMs(HISTORY_END_MS + 24 * HOUR_MS)
    const entries = [liveEntry(this.#key(), time, wild, this.#value())]
    this.#queued.push({ kind: 'write', origin: wild, upTo: time, entries }, { kind: 'clock', to: this.#time }, drawn)
    return { kind: 'origin', origin: wild }
  }

  #state(origin: OriginId): { versionVector: [OriginId, number][]; latestWrites: [OriginId, number][] } {
    const time = this.#written.get(origin) ?? this.#time
    this.#closed.set(origin, Math.max(time, this.#closed.get(origin) ?? 0))
    return { versionVector: [[origin, time], ...this.#own()], latestWrites: [[origin, time]] }
  }

  #own(): [OriginId, number][] {
    const time = this.#written.get(this.#run)
    return time === undefined ? [] : [[this.#run, time]]
  }

  #some(origin: OriginId, max: number): Entry[] {
    return Array.from({ length: 1 + this.#below(max) }, () => this.#entry(origin))
  }

  #entry(origin: OriginId): Entry {
    const time = ++this.#time
    this.#written.set(origin, time)
    const key = this.#key()
    const draw = this.#rng()
    const prior = draw < 0.3 ? time - 1 - this.#below(1_000_000) : 0
    if (draw > 0.8) return tombstone(key, time, origin, prior)
    // Some of these values have expired when the log is read.
    const expiresAt = draw > 0.3 ? undefined : HISTORY_END_MS + (this.#rng() - 0.3) * 10 * HOUR_MS
    return liveEntry(
      key,
      time,
      origin,
      this.#value(),
      prior,
      expiresAt === undefined ? undefined : Math.floor(expiresAt),
    )
  }

  #key(): string {
    const number = this.#below(this.#options.keys)
    return number % 7 === 0 ? `schlüssel/漢/${number}` : `key-${number}`
  }

  #value(): Uint8Array {
    const most = this.#rng() < 0.02 ? 20 * this.#options.valueBytesMax : this.#options.valueBytesMax
    const first = this.#below(256)
    return Uint8Array.from({ length: this.#below(most) }, (_, i) => first + i * 7)
  }

  #peer(): OriginId {
    return this.#peers[this.#below(this.#peers.length)] ?? ''
  }

  #draw(name: string): OriginId {
    const random = this.#below(2 ** 31)
      .toString(36)
      .padStart(10, '0')
    return formatOrigin({ name, run: ++this.#runs, birth: this.#time, random })
  }

  #below(max: number): number {
    return Math.floor(this.#rng() * max)
  }
}
