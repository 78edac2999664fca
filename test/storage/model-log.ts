/** A log with a `ModelState`, as a node has one with a replica, and its lives from crash to crash. */

import { expect } from 'vitest'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { fileName } from '../../src/storage/format/segment.ts'
import type { Log, LogOptions } from '../../src/storage/log/log-options.ts'
import { logFiles, ModelState, stateAfter, story } from './checkpoint/model-state.ts'
import { withSlowDrafts } from './checkpoint/slow-drafts.ts'
import { appender, type Bench, beginOpen, bench, type Opened, openWell, repeatUntil } from './log-fixture.ts'

export interface ModelLog extends Opened {
  readonly on: Bench
  readonly log: Log
  readonly state: ModelState
  /** The records of this process. */
  readonly appended: readonly LogRecord[]
  /** Applies the record and appends it, without waiting for the disk. */
  append(record: LogRecord): void
  /** Appends each record after the one before is written. */
  appendEach(...records: readonly LogRecord[]): void
}

/** Opens the log, which must succeed, and reads it into a new state. */
export function openModel(on: Bench, options: Partial<LogOptions> = {}): ModelLog {
  const state = new ModelState()
  const opened = openWell(on, { state, onRecord: (record) => state.apply(record), ...options })
  const appendToLog = appender(opened.log)
  const appended: LogRecord[] = []
  const append = (record: LogRecord): void => {
    state.apply(record)
    appended.push(record)
    appendToLog(record)
  }
  const appendEach = (...records: readonly LogRecord[]): void => {
    for (const record of records) {
      append(record)
      on.time.runUntilIdle()
    }
  }
  return { ...opened, on, state, appended, append, appendEach }
}

/**
 * Returns the files of a log at the moment at which its first checkpoint gets its name. All replaced files still exist
 * then.
 */
export function justCheckpointed(seed: number): { image: Map<string, Uint8Array>; records: readonly LogRecord[] } {
  const on = bench(seed)
  const mount = on.disk.mount.bind(on.disk)
  on.disk.mount = () => withSlowDrafts(mount(), on.time)
  const { append, appended } = openModel(on, { segmentBytesMax: 4000 })
  const all = story(seed, { keys: 30, valueBytesMax: 60 })
  let image: Map<string, Uint8Array> | undefined
  on.disk.onOperation((verb, name) => {
    if (verb === 'remove' && name === fileName('segment', 1)) image ??= logFiles(on.disk)
    return undefined
  })
  repeatUntil(
    on,
    () => image !== undefined,
    (step) => step % 2 === 0 && append(all.next().value),
  )
  return { image: image ?? new Map(), records: appended }
}

/** One log over several processes. Each start must find a prefix of the appended records, with all durable ones. */
export class Lives {
  readonly on: Bench
  /** The situations that any life has met, to notice a test without effect. */
  readonly met = new Set<string>()
  readonly #story: Iterator<LogRecord, never>
  readonly #options: Partial<LogOptions>
  #history: LogRecord[] = []
  /** Number of records that must survive. */
  #kept = 0

  constructor(on: Bench, records: Iterator<LogRecord, never>, options: Partial<LogOptions>) {
    this.on = on
    this.#story = records
    this.#options = options
  }

  /** Opens the log and appends a record every `appendEvery` steps, for `steps` steps of time. The caller then crashes. */
  live(steps: number, appendEvery: number): Opened {
    const { time, disk } = this.on
    const names = disk.names()
    if (names.includes('checkpoint.tmp')) this.met.add('a draft')
    const state = new ModelState()
    const onRecord = (record: LogRecord): void => {
      if (record.kind === 'base') this.met.add('a checkpoint read')
      state.apply(record)
    }
    const opened = beginOpen(this.on, { ...this.#options, state, onRecord })
    let left = steps
    while (opened.log === undefined && opened.error === undefined && left-- > 0) time.step()
    if (opened.log === undefined) return opened
    const found = this.#judge(opened, state)
    if (names.filter((name) => name.endsWith('.checkpoint')).length > 1) this.met.add('leftovers')
    const append = appender(opened.log)
    while (left-- > 0) {
      if (left % appendEvery === 0) {
        const record = this.#story.next().value
        this.#history.push(record)
        state.apply(record)
        append(record)
      }
      time.step()
    }
    if (opened.log.counters.checkpointsWritten > 0) this.met.add('a checkpoint written')
    const survives = this.#options.fsync !== 'never' || disk.loseTail === 'none'
    this.#kept = found + (survives ? (opened.durable.at(-1) ?? 0) : 0)
    return opened
  }

  #judge({ report }: Opened, state: ModelState): number {
    const found = report?.records ?? -1
    expect(found).toBeGreaterThanOrEqual(this.#kept)
    expect(found).toBeLessThanOrEqual(this.#history.length)
    if ((report?.tornBytes ?? 0) > 0) this.met.add('a torn tail')
    if (found < this.#history.length) this.met.add('lost records')
    this.#history = this.#history.slice(0, found)
    expect(state.facts()).toBe(stateAfter(this.#history).facts())
    return found
  }
}
