/**
 * Keeps a node's latest log lines of level `info` and above as events. The dashboard and the command line can thus show
 * past events in the same words as the log, and no component has to report an event twice.
 */

import type { Clock, Logger } from '../../core/ports.ts'
import type { EventReport } from '../../core/protocol/report.ts'

const EVENTS_MAX = 1_000
/** An event is a flood once it has this many entries among the latest `FLOOD_AMONG`. */
const FLOOD_ENTRIES = 10
const FLOOD_AMONG = 200
const REPEATED_WITHIN_MS = 600_000
const FACTS_MAX = 8
const FACT_CHARS_MAX = 200

type Event = { -readonly [K in keyof EventReport]: EventReport[K] }

export class EventJournal implements Logger {
  readonly #logger: Logger
  readonly #clock: Pick<Clock, 'wallMs'>
  readonly #events: Event[] = []

  constructor(logger: Logger, clock: Pick<Clock, 'wallMs'>) {
    this.#logger = logger
    this.#clock = clock
  }

  readonly debug: Logger['debug'] = (fields, text) => this.#logger.debug(fields, text)
  readonly info: Logger['info'] = (fields, text) => this.#log('info', fields, text)
  readonly warn: Logger['warn'] = (fields, text) => this.#log('warn', fields, text)
  readonly error: Logger['error'] = (fields, text) => this.#log('error', fields, text)

  #log(level: Event['level'], fields: object, text: string): void {
    this.note(level, fields, text)
    this.#logger[level](fields, text)
  }

  /** Remembers an event that is not worth a line in the log. */
  note(level: Event['level'], fields: object, text: string, lostVersions?: readonly string[]): void {
    const atMs = Math.round(this.#clock.wallMs())
    const event: Event = { atMs, level, text, about: factsOf(fields), times: 1, latestMs: atMs }
    if (lostVersions !== undefined) event.lostVersions = lostVersions
    const repeated = this.#entryRepeatedBy(event)
    if (repeated !== undefined) {
      Object.assign(repeated, event, { atMs: repeated.atMs, times: repeated.times + 1 })
      return
    }
    this.#events.push(event)
    if (this.#events.length > EVENTS_MAX) this.#events.shift()
  }

  /**
   * A count hides the order of events, as in "dead, alive, dead". So a repetition is only counted if nothing happened in
   * between, or if it is a flood that would displace all other events.
   */
  #entryRepeatedBy({ atMs, text, about, lostVersions }: Event): Event | undefined {
    const equal = this.#events
      .slice(-FLOOD_AMONG)
      .filter((entry) => entry.text === text && areEqual(entry.about, about))
    const latest = equal.at(-1)
    if (latest === undefined || atMs - latest.latestMs >= REPEATED_WITHIN_MS) return undefined
    // Two reports of lost updates are about different writes.
    const isInARow = latest === this.#events.at(-1) && lostVersions === undefined
    return isInARow || equal.length >= FLOOD_ENTRIES ? latest : undefined
  }

  /** The events since this Unix time. */
  since(ms: number): readonly EventReport[] {
    return this.#events.filter(({ latestMs }) => latestMs > ms)
  }
}

function areEqual(one: Event['about'], other: Event['about']): boolean {
  const names = Object.keys(one)
  return names.length === Object.keys(other).length && names.every((name) => one[name] === other[name])
}

/** Keeps the scalar fields of a log line, joins its lists, and omits objects such as errors. */
function factsOf(fields: object): Event['about'] {
  const facts: Record<string, string | number | boolean> = {}
  for (const [name, value] of Object.entries(fields).slice(0, FACTS_MAX)) {
    const fact: unknown = Array.isArray(value) ? value.join(', ') : value
    if (typeof fact === 'string') facts[name] = fact.slice(0, FACT_CHARS_MAX)
    else if (typeof fact === 'number' || typeof fact === 'boolean') facts[name] = fact
  }
  return facts
}
