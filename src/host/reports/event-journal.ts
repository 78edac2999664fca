/**
 * Keeps a node's latest log lines of level `info` and above as events. The dashboard and the command line can thus show
 * past events in the same words as the log, and no component has to report an event twice.
 */

import type { Clock, Logger } from '../../core/ports.ts'
import type { EventReport } from '../../core/protocol/report.ts'

const EVENTS_MAX = 1_000
/** If an event repeats one of this many latest events, it only increments the count of that one. */
const REPEATED_AMONG = 20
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
  note(level: Event['level'], fields: object, text: string): void {
    const atMs = Math.round(this.#clock.wallMs())
    const about = factsOf(fields)
    const subject = JSON.stringify(about)
    const same = this.#events
      .slice(-REPEATED_AMONG)
      .find((event) => event.text === text && JSON.stringify(event.about) === subject)
    if (same !== undefined && atMs - same.latestMs < REPEATED_WITHIN_MS) {
      same.times++
      same.latestMs = atMs
      return
    }
    this.#events.push({ atMs, level, text, about, times: 1, latestMs: atMs })
    if (this.#events.length > EVENTS_MAX) this.#events.shift()
  }

  /** The events since this Unix time. */
  since(ms: number): readonly EventReport[] {
    return this.#events.filter(({ latestMs }) => latestMs > ms)
  }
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
