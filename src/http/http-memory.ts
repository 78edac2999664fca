/** `/memory`: which key prefixes use the memory of this node, as JSON. */

import { mayReadRange, notAllowed, type Rights } from '../access/rights.ts'
import { toPrefixQuery } from '../client/admin.ts'
import { toPromise } from '../client/calls/call-promise.ts'
import { prefixRange } from '../core/model/key-range.ts'
import type { PrefixMemoryReport } from '../core/protocol/report.ts'
import type { HostApi } from '../host/host-api.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { SAFE_HEADERS } from './http-error.ts'
import { checkQuery } from './http-keys.ts'

export const MEMORY_PATH = '/memory'

export async function answerMemory(
  { query }: HttpRequest,
  rights: Rights,
  api: Pick<HostApi, 'memoryByPrefix'>,
): Promise<HttpAnswer> {
  checkQuery(query, ['prefix', 'limit'])
  const limit = query.get('limit')
  const asked = toPrefixQuery({ prefix: query.get('prefix') ?? '', limit: limit === null ? undefined : Number(limit) })
  if (!mayReadRange(rights, prefixRange(asked.prefix))) throw notAllowed('reading these keys')
  const report = await toPromise<PrefixMemoryReport>((done) => api.memoryByPrefix(asked, done))
  return { status: 200, contentType: 'application/json', headers: SAFE_HEADERS, body: `${JSON.stringify(report)}\n` }
}
