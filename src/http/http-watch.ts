/**
 * `/watch`: changes as server-sent events, in the format of `hearsay watch --json`. The id of an event is a cursor, so
 * a client can resume on any node by sending its last id in the header `Last-Event-ID`.
 *
 * An `EventSource` stops reconnecting after any status but 200, and some libraries also stop when a response ends
 * normally. A transient failure, such as a node that is still starting, is therefore sent as status 200 with an `error`
 * event, after which the connection is aborted.
 */

import { mayReadRange, notAllowed } from '../access/rights.ts'
import { withPlaceholders } from '../client/calls/placeholders.ts'
import { eventLine, jsonLine, valueMember } from '../client/store/entry-json.ts'
import type { Store, Watch, WatchEvent } from '../client/store/store.ts'
import { HearsayError } from '../core/errors.ts'
import { prefixRange } from '../core/model/key-range.ts'
import { oversizedError, PLACEHOLDER } from '../core/model/oversized-value.ts'
import type { Timers } from '../core/ports.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { type CursorReads, eventIds, readableResumePoint, resumePointOf } from './event-ids.ts'
import type { Admitted } from './http-access.ts'
import { errorLine, SAFE_HEADERS } from './http-error.ts'
import { checkQuery, isSwitchedOn } from './http-keys.ts'

/** These headers keep nginx and compressing proxies from buffering the events. */
const HEADERS = { ...SAFE_HEADERS, 'cache-control': 'no-store, no-transform', 'x-accel-buffering': 'no' }
export const WATCH_PATH = '/watch'
/** The keep-alive interval, because proxies close idle connections. */
const SILENCE_MS = 15_000
const ANSWER = {
  status: 200,
  contentType: 'text/event-stream; charset=utf-8',
  headers: HEADERS,
  isEndless: true,
} as const
/** The query parameter used by `EventSource` polyfills, which cannot send the header. */
const LAST_ID = /^last[-_]?event[-_]?id$/i
/** With this parameter, polyfills request an initial comment for browsers that buffer the first bytes of a response. */
const PADDING = 'padding'
const PADDING_CHARS = 2_048

export async function answerWatch(
  { query, headers }: HttpRequest,
  client: Admitted,
  store: Pick<Store<Uint8Array>, 'watch'>,
  reads: CursorReads,
  timers: Pick<Timers, 'after'>,
): Promise<HttpAnswer> {
  const idParameter = [...query.keys()].find((name) => LAST_ID.test(name)) ?? 'lastEventId'
  checkQuery(query, ['prefix', 'from', 'changesOnly', idParameter, PADDING])
  const prefix = query.get('prefix') ?? ''
  const changesOnly = isSwitchedOn(query, 'changesOnly')
  const lastId = headers['last-event-id']?.toString() ?? query.get(idParameter)
  const id = lastId ?? query.get('from')
  const from = id === null ? undefined : await resumePointOf(id, reads, timers)
  // Check only now, because the token may have been revoked during that wait.
  if (!mayReadRange(client.rights, prefixRange(prefix))) throw notAllowed('watching all keys with this prefix')
  const watch = store.watch(
    withPlaceholders({
      prefix,
      changesOnly,
      ...(from !== undefined && { from: lastId === null ? from : readableResumePoint(from) }),
    }),
  )
  const closed = (): void => void watch.return()
  client.follow(closed)
  const padding = query.has(PADDING) ? `:${' '.repeat(PADDING_CHARS)}\n` : ''
  return { ...ANSWER, body: events(watch, eventIds(reads), timers, padding), closed }
}

/** The response to a transient failure, after which the client reconnects. */
export function brokenWatch(error: unknown): HttpAnswer {
  return { ...ANSWER, body: brokenBy(error) }
}

async function* events(
  watch: Watch<Uint8Array>,
  idOf: (cursor: string) => string,
  timers: Pick<Timers, 'after'>,
  padding: string,
): AsyncGenerator<string> {
  try {
    if (padding !== '') yield padding
    const arrived: string[] = []
    // A suspended generator retains its variables. Events are never assigned to one, or an idle watch would retain its
    // last value.
    const arrive = ({ done, value }: IteratorResult<WatchEvent<Uint8Array>>): void => {
      if (done !== true) arrived.push(eventText(value, idOf('cursor' in value ? value.cursor : watch.cursor)))
    }
    const awaitEvent = (): Promise<void> => watch.next().then(arrive)
    while (true) {
      const next = awaitEvent()
      const isSilent = silenceBefore(next, timers)
      // The keep-alive has data, because some libraries ignore an id without data, and others emit an empty event.
      while (await isSilent()) yield `id: ${idOf(watch.cursor)}\nevent: cursor\ndata: {"type":"cursor"}\n\n`
      await next
      if (arrived.length === 0) return
      yield arrived.pop() ?? ''
    }
  } catch (error) {
    yield* brokenBy(error)
  }
}

function eventText(event: WatchEvent<Uint8Array>, id: string): string {
  if (event.type === 'put' && event.value === PLACEHOLDER)
    return `id: ${id}\nevent: error\ndata: ${errorLine(oversizedError(event.key), event.key)}\n`
  const line = eventLine(event, (value) => valueMember(value, jsonLine(value)))
  return `id: ${id}\nevent: ${event.type}\ndata: ${line}\n\n`
}

async function* brokenBy(error: unknown): AsyncGenerator<string> {
  if (error instanceof HearsayError) yield `event: error\ndata: ${errorLine(error)}\n`
  throw error
}

/**
 * Returns a function that waits for `next`, but resolves with true if `SILENCE_MS` passes first. An idle watch may wait
 * for the same promise for days, so only one callback is attached to it. Adding one per keep-alive would leak memory.
 */
function silenceBefore(next: Promise<unknown>, timers: Pick<Timers, 'after'>): () => Promise<boolean> {
  let hasSettled = false
  let wake = (): void => {}
  const settled = (): void => {
    hasSettled = true
    wake()
  }
  next.then(settled, settled)
  return async () => {
    if (hasSettled) return false
    const cancel = timers.after(SILENCE_MS, () => wake())
    await new Promise<void>((resolve) => {
      wake = resolve
    })
    cancel()
    return !hasSettled
  }
}
