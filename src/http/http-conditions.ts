/**
 * The conditional headers of a request. Only a whole key has a validator, its `ETag`. A condition that the node cannot
 * check is refused, unless ignoring it only makes a response longer.
 */

import { HearsayError } from '../core/errors.ts'
import type { HttpRequest } from '../transport/http-requests.ts'

const CONDITION = /^if(-|$)/
const OF_VERSIONS: readonly string[] = ['if-match', 'if-none-match']
/**
 * With these, a reader asks to be spared what it has already, so the whole response is always right. Dates are never
 * compared, because a write may reach this node long after its timestamp.
 */
const OF_CACHES: readonly string[] = ['if-none-match', 'if-modified-since', 'if-range']
/** HTTP tells a server to ignore each of these dates if the request has the more exact header too. */
const SUPERSEDED_BY: Readonly<Record<string, string>> = {
  'if-unmodified-since': 'if-match',
  'if-modified-since': 'if-none-match',
}

/** Throws `ERR_USAGE`. `hasEtag`: whether the request addresses a key. */
export function refuseUnsupportedConditions({ method, headers }: HttpRequest, hasEtag: boolean): void {
  const isWrite = method === 'PUT' || method === 'DELETE'
  for (const name in headers) {
    if (!CONDITION.test(name)) continue
    const isChecked = hasEtag && OF_VERSIONS.includes(name)
    const isHarmless = !isWrite && OF_CACHES.includes(name)
    const isSuperseded = hasEtag && (SUPERSEDED_BY[name] ?? '') in headers
    if (isChecked || isHarmless || isSuperseded) continue
    const advice = hasEtag ? 'send the ETag of the key in If-Match' : 'only /kv/KEY takes conditions'
    throw new HearsayError('ERR_USAGE', `the condition ${name} is not supported: ${advice}`)
  }
}
