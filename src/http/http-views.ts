/**
 * The routes that query all nodes of the cluster and respond with JSON. The control server of the demo serves them too.
 */

import { mayRead, mayReadRange, notAllowed, type Rights } from '../access/rights.ts'
import { BUDGET_BYTES_MIN } from '../budget/budget-size.ts'
import { toConflicts, toWithinMs } from '../client/admin.ts'
import { entryLine, jsonLine, valueMember } from '../client/store/entry-json.ts'
import { prefixRange } from '../core/model/key-range.ts'
import type { ClusterViews } from '../diagnosis/cluster-views.ts'
import { diagnose } from '../diagnosis/diagnosis.ts'
import { timelineOf } from '../diagnosis/timeline.ts'
import type { HostApi } from '../host/host-api.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { checkStatusRight } from './http-access.ts'
import { SAFE_HEADERS } from './http-error.ts'
import { checkQuery } from './http-keys.ts'

export const VIEW_PATHS = ['/nodes', '/history', '/conflicts'] as const
export type ViewPath = (typeof VIEW_PATHS)[number]
export type Views = Pick<ClusterViews, 'look' | 'histories' | 'conflicts'>

/** By default, the events of a day. */
const WITHIN_MS = 86_400_000
const MERGED_VALUE_BYTES = 256 * 1024
/** A larger reservation could displace other clients. */
const RESERVED_BYTES_MAX = BUDGET_BYTES_MIN / 4

export async function answerView(
  path: ViewPath,
  { query }: HttpRequest,
  rights: Rights,
  views: Views,
): Promise<HttpAnswer> {
  const jsonOf = { '/nodes': nodesJson, '/history': historyJson, '/conflicts': conflictsJson }[path]
  const body = `${await jsonOf(query, rights, views)}\n`
  return { status: 200, contentType: 'application/json', headers: SAFE_HEADERS, body }
}

/** Estimates the memory of the values that `/nodes` gathers from all members, as bytes and as text, from the local one. */
export function gatheredBytesOf(
  { query }: HttpRequest,
  rights: Rights,
  api: Pick<HostApi, 'reads' | 'members'>,
): number {
  const key = query.get('key')
  if (key === null || !mayRead(rights, key)) return 0
  // The size of a merged value is unknown without reading all of it.
  const isPlain = api.reads.isReadable([key]) && api.reads.type(key) === 'plain'
  const valueBytes = isPlain ? (api.reads.get(key)?.value?.length ?? 0) : MERGED_VALUE_BYTES
  return Math.min(2 * valueBytes * api.members().length, RESERVED_BYTES_MAX)
}

/** The reports of each node about itself and its peers, and the faults that they show. */
async function nodesJson(query: URLSearchParams, rights: Rights, views: Views): Promise<string> {
  checkQuery(query, ['key'])
  const key = query.get('key') ?? undefined
  checkStatusRight(rights)
  if (key !== undefined && !mayRead(rights, key)) throw notAllowed('reading this key')
  const all = await views.look(key)
  const nodes = all.map((view) => {
    const { name, url } = view
    if ('error' in view) return JSON.stringify({ name, url, error: view.error })
    const { status, members, roundTripMs, aheadMs } = view.inspection
    const head = JSON.stringify({ name, url, roundTripMs, aheadMs, status, members })
    if (key === undefined) return head
    const { entry } = view
    const shown = entry === undefined ? 'null' : entryLine(entry, valueMember(entry.value, jsonLine(entry.value)))
    return `${head.slice(0, -1)},"entry":${shown}}`
  })
  const findings = diagnose(all.flatMap((view) => ('error' in view ? [] : [view.inspection])))
  return `{"nodes":[${nodes.join(',')}],"findings":${JSON.stringify(findings)}}`
}

/** The events of all nodes, and their recent metric samples. */
async function historyJson(query: URLSearchParams, rights: Rights, views: Views): Promise<string> {
  checkQuery(query, ['withinMs'])
  checkStatusRight(rights)
  const withinMs = toWithinMs({ withinMs: Number(query.get('withinMs') ?? WITHIN_MS) })
  const histories = await views.histories(withinMs)
  const nodes = histories.map(({ name, samples }) => ({ name, samples }))
  return JSON.stringify({ nodes, events: timelineOf(histories) })
}

/** The lost updates that any node has detected. Often only a single node detects a given conflict. */
async function conflictsJson(query: URLSearchParams, rights: Rights, views: Views): Promise<string> {
  checkQuery(query, ['prefix', 'limit'])
  const limit = query.get('limit')
  const asked = toConflicts({ prefix: query.get('prefix') ?? '', ...(limit !== null && { limit: Number(limit) }) })
  if (!mayReadRange(rights, prefixRange(asked.prefix))) throw notAllowed('reading these keys')
  return JSON.stringify(await views.conflicts(asked))
}
