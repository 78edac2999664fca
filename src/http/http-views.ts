/**
 * The routes that query all nodes of the cluster and respond with JSON. The control server of the demo serves them too.
 */

import { mayRead, mayReadRange, notAllowed, type Rights } from '../access/rights.ts'
import { SMALL_BYTES } from '../budget/budget-size.ts'
import { toConflicts, toWithinMs } from '../client/admin.ts'
import { entryLine, jsonLine, valueMember } from '../client/store/entry-json.ts'
import { prefixRange } from '../core/model/key-range.ts'
import { PLACEHOLDER } from '../core/model/oversized-value.ts'
import type { Timers } from '../core/ports.ts'
import type { ClusterViews } from '../diagnosis/cluster-views.ts'
import { diagnose } from '../diagnosis/diagnosis.ts'
import { timelineOf } from '../diagnosis/timeline.ts'
import type { HostReads } from '../host/host-api.ts'
import { CONFLICTS_BYTES_MAX } from '../server/admin-requests.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { checkStatusRight } from './http-access.ts'
import { SAFE_HEADERS } from './http-error.ts'
import { checkQuery } from './http-keys.ts'
import { type Gathering, ViewQueue } from './view-queue.ts'

export const VIEW_PATHS = ['/nodes', '/history', '/conflicts'] as const
export type ViewPath = (typeof VIEW_PATHS)[number]
type Views = Pick<ClusterViews, 'look' | 'histories' | 'conflicts'>

/** By default, the events of a day. */
const WITHIN_MS = 86_400_000
/** Generous estimates for the report of one member. */
const STATUS_BYTES = 128 * 1024
const HISTORY_BYTES = 256 * 1024
const CONFLICT_BYTES = 4 * 1024
const MERGED_VALUE_BYTES = 1024 * 1024

export class HttpViews {
  readonly #queue: ViewQueue
  readonly #views: Views
  readonly #timers: Pick<Timers, 'afterTurn'>
  readonly #reads: HostReads | undefined

  /** `reads`: the local store, if the server has one. */
  constructor(views: Views, timers: Pick<Timers, 'after' | 'afterTurn'>, reads?: HostReads) {
    this.#queue = new ViewQueue(timers)
    this.#views = views
    this.#timers = timers
    this.#reads = reads
  }

  /** Many clients may share the body, so it is charged once, as a backlog, and sent in small pieces. */
  async answer(path: ViewPath, { query, connection }: HttpRequest, rights: Rights): Promise<HttpAnswer> {
    const { account } = connection
    const { body, release } = await this.#queue.gather(this.#gatheringOf(path, query, rights), account)
    account.backlog.add(body, body.length)
    // The budget measures how fast a client reads only while it has unsent bytes.
    connection.preparedBytes = Math.min(body.length, SMALL_BYTES)
    account.update()
    return {
      status: 200,
      contentType: 'application/json',
      headers: { ...SAFE_HEADERS, 'content-length': String(body.length) },
      body: this.#piecesOf(body),
      closed: () => {
        release()
        account.backlog.remove(body, body.length)
        account.update()
      },
    }
  }

  /** One piece a turn, so that a large response does not block other clients. */
  async *#piecesOf(body: Uint8Array): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < body.length; at += SMALL_BYTES) {
      if (at > 0) await new Promise<void>((resolve) => this.#timers.afterTurn(resolve))
      yield body.subarray(at, at + SMALL_BYTES)
    }
  }

  #gatheringOf(path: ViewPath, query: URLSearchParams, rights: Rights): Gathering {
    if (path === '/nodes') return this.#nodes(query, rights)
    return path === '/history' ? this.#history(query, rights) : this.#conflicts(query, rights)
  }

  #nodes(query: URLSearchParams, rights: Rights): Gathering {
    checkQuery(query, ['key', 'base64'])
    const wantsBytes = query.has('base64')
    const key = query.get('key') ?? undefined
    checkStatusRight(rights)
    if (key !== undefined && !mayRead(rights, key)) throw notAllowed('reading this key')
    return {
      id: JSON.stringify(['nodes', key, wantsBytes]),
      memberBytes: STATUS_BYTES + this.#valueBytesOf(key),
      json: () => nodesJson(this.#views, key, wantsBytes),
    }
  }

  #history(query: URLSearchParams, rights: Rights): Gathering {
    checkQuery(query, ['withinMs'])
    checkStatusRight(rights)
    const withinMs = toWithinMs({ withinMs: Number(query.get('withinMs') ?? WITHIN_MS) })
    return {
      id: JSON.stringify(['history', withinMs]),
      memberBytes: HISTORY_BYTES,
      json: () => historyJson(this.#views, withinMs),
    }
  }

  #conflicts(query: URLSearchParams, rights: Rights): Gathering {
    checkQuery(query, ['prefix', 'limit'])
    const limit = query.get('limit')
    const asked = toConflicts({ prefix: query.get('prefix') ?? '', ...(limit !== null && { limit: Number(limit) }) })
    if (!mayReadRange(rights, prefixRange(asked.prefix))) throw notAllowed('reading these keys')
    return {
      id: JSON.stringify(['conflicts', asked]),
      memberBytes: Math.min(STATUS_BYTES + CONFLICT_BYTES * asked.limit, CONFLICTS_BYTES_MAX),
      json: async () => JSON.stringify(await this.#views.conflicts(asked)),
    }
  }

  /** Estimates the value of a member from the local one. */
  #valueBytesOf(key: string | undefined): number {
    const reads = this.#reads
    if (key === undefined || reads === undefined) return 0
    // The size of a merged value is unknown without reading all of it.
    if (!reads.isReadable([key]) || reads.isMerged(key)) return MERGED_VALUE_BYTES
    return reads.borrow(key)?.value?.length ?? 0
  }
}

/** The reports of each node about itself and its peers, and the faults that they show. */
async function nodesJson(views: Views, key: string | undefined, wantsBytes: boolean): Promise<string> {
  const all = await views.look(key)
  const nodes = all.map((view) => {
    const { name, url } = view
    if ('error' in view) return JSON.stringify({ name, url, error: view.error })
    const { status, members, roundTripMs, aheadMs } = view.inspection
    const head = JSON.stringify({ name, url, roundTripMs, aheadMs, status, members })
    if (key === undefined) return head
    const { entry } = view
    const shown = entry === undefined ? 'null' : entryLine(entry, valueUnlessOversized(entry.value, wantsBytes))
    return `${head.slice(0, -1)},"entry":${shown}}`
  })
  const findings = diagnose(all.flatMap((view) => ('error' in view ? [] : [view.inspection])))
  return `{"nodes":[${nodes.join(',')}],"findings":${JSON.stringify(findings)}}`
}

function valueUnlessOversized(value: Uint8Array, wantsBytes: boolean): string | undefined {
  return value === PLACEHOLDER ? undefined : valueMember(value, wantsBytes ? undefined : jsonLine(value))
}

/** The events of all nodes, and their recent metric samples. */
async function historyJson(views: Views, withinMs: number): Promise<string> {
  const histories = await views.histories(withinMs)
  const nodes = histories.map(({ name, samples }) => ({ name, samples }))
  return JSON.stringify({ nodes, events: timelineOf(histories) })
}
