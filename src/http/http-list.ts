/**
 * `/kv/`: lists entries as lines of JSON, in the format of `hearsay ls --values --json`. Each page is read only when
 * the connection budget has capacity for it, and is released as soon as it is written.
 */

import { mayReadRange, notAllowed } from '../access/rights.ts'
import { KeyPrefix } from '../client/calls/key-prefix.ts'
import { entryLine, jsonLine, valueMember } from '../client/store/entry-json.ts'
import { HearsayError } from '../core/errors.ts'
import type { Entry } from '../core/model/entry.ts'
import { prefixRange } from '../core/model/key-range.ts'
import { isOversized, oversizedError } from '../core/model/oversized-value.ts'
import type { Timers } from '../core/ports.ts'
import type { GuardedReads, HostReads, Scan } from '../host/host-api.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import type { Admitted } from './http-access.ts'
import { errorLine, READ_METHODS, SAFE_HEADERS, wrongMethod } from './http-error.ts'
import { checkQuery } from './http-keys.ts'

/** A page ends with the entry that exceeds one of these. */
const PAGE_BYTES = 64 * 1024
const PAGE_ENTRIES = 200

export function answerList(
  request: HttpRequest,
  client: Pick<Admitted, 'rights'>,
  { reads }: { readonly reads: GuardedReads },
  timers: Pick<Timers, 'afterTurn'>,
): HttpAnswer {
  const { method, query, connection } = request
  checkQuery(query, ['prefix', 'limit', 'after'])
  if (method !== 'GET' && method !== 'HEAD')
    return wrongMethod(request, READ_METHODS, ': a write needs a key, as in /kv/KEY')
  const prefix = query.get('prefix') ?? ''
  const after = query.get('after')
  let left = toLimit(query.get('limit'))
  const checkRights = (): void => {
    if (!mayReadRange(client.rights, prefixRange(prefix))) throw notAllowed('reading all keys with this prefix')
  }
  checkRights()
  const range = new KeyPrefix().range({ prefix, ...(after !== null && { gt: after }) })
  // The status can report this only before the first page.
  reads.check(range)
  let scan: Scan | undefined
  let failure: HearsayError | undefined

  const readPage = (): string => {
    let lines = ''
    try {
      // The token of the client may have expired since the last page.
      checkRights()
      const checked = reads.checkNow(scan?.rest ?? range)
      scan ??= checked.scan(range, { reverse: false, tombstones: false })
      const { entries, more } = scan.next({ limit: Math.min(left, PAGE_ENTRIES), bytesMax: PAGE_BYTES })
      left = more ? left - entries.length : 0
      for (const entry of entries) lines += lineOf(entry, checked)
      return lines
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      // The status has already been sent, so the last line gives the error, and then the response is aborted.
      failure = error
      return lines + errorLine(error)
    }
  }
  const awaitPage = (deliver: (result: IteratorResult<string>) => void): void => {
    connection.onRoom = undefined
    if (left === 0) deliver({ done: true, value: undefined })
    else if (!reads.isReadable(range)) reads.whenReadable(range, () => awaitPage(deliver))
    else if (!connection.account.mayReply(PAGE_BYTES)) connection.onRoom = () => awaitPage(deliver)
    else {
      const value = readPage()
      connection.preparedBytes = value.length
      deliver({ done: false, value })
    }
  }
  connection.onWritten = () => {
    connection.preparedBytes = 0
  }
  // One page a turn, so that a long list does not block other clients.
  const pages: AsyncIterator<string> = {
    next: () => {
      if (failure !== undefined) return Promise.reject(failure)
      return new Promise((resolve) => timers.afterTurn(() => awaitPage(resolve)))
    },
  }
  return {
    status: 200,
    contentType: 'application/x-ndjson; charset=utf-8',
    headers: SAFE_HEADERS,
    body: { [Symbol.asyncIterator]: () => pages },
    closed: () => {
      left = 0
      scan?.close()
    },
  }
}

function toLimit(typed: string | null): number {
  if (typed === null) return Number.POSITIVE_INFINITY
  if (/^[1-9]\d{0,14}$/.test(typed)) return Number(typed)
  throw new HearsayError('ERR_USAGE', `limit must be a positive integer, not ${JSON.stringify(typed)}`)
}

function lineOf(entry: Entry, reads: HostReads): string {
  const { key, value, time, origin, expiresAt } = entry
  if (isOversized(entry)) throw oversizedError(key)
  if (value === undefined) return ''
  const type = reads.mergedType(key)
  const shown = { key, value, version: { time, origin }, ...(expiresAt !== undefined && { expiresAt }) }
  return `${entryLine(shown, valueMember(value, jsonLine(value)), type)}\n`
}
