/** Converts errors to HTTP responses: a status for generic clients, and the stable error code as JSON. */

import { type ErrorCode, HearsayError } from '../core/errors.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'

/** All other codes are 500. */
const STATUSES: { readonly [K in ErrorCode]?: number } = {
  ERR_INVALID_KEY: 400,
  ERR_INVALID_VALUE: 400,
  ERR_INVALID_ARGUMENT: 400,
  ERR_USAGE: 400,
  ERR_PROTOCOL: 400,
  ERR_NOT_ALLOWED: 403,
  ERR_NO_SUCH_KEY: 404,
  ERR_VERSION_CHANGED: 412,
  ERR_VALUE_TOO_LARGE: 413,
  ERR_CLOCK_SKEW: 503,
  ERR_CLOSED: 503,
  ERR_NO_MAJORITY: 503,
  ERR_NO_VOTERS: 503,
  ERR_NOT_READY: 503,
  ERR_OVERLOADED: 503,
  ERR_UNREACHABLE: 503,
  ERR_VIEW_LOST: 503,
  ERR_WATCH_OVERFLOW: 503,
  ERR_NOT_ACKNOWLEDGED: 504,
  ERR_TIMEOUT: 504,
  ERR_DISK_FULL: 507,
  ERR_MEMORY_FULL: 507,
}

/** These headers keep browsers from sniffing the content type, and from embedding the response in another page. */
export const SAFE_HEADERS = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  'content-security-policy': "default-src 'none'; sandbox",
} as const

/** The methods of a read-only path. */
export const READ_METHODS = 'GET, HEAD, OPTIONS'

/**
 * Responds with the allowed methods: as 204 to `OPTIONS`, and otherwise as 405, with `hint` appended to the message.
 */
export function wrongMethod({ method, path }: HttpRequest, allow: string, hint = ''): HttpAnswer {
  if (method === 'OPTIONS') return { ...NO_BODY, headers: { ...SAFE_HEADERS, allow } }
  const answer = errorAnswer(new HearsayError('ERR_USAGE', `${path} takes ${allow}, not ${method}${hint}`), 405)
  return { ...answer, headers: { ...answer.headers, allow } }
}

export const NO_BODY = { status: 204, contentType: 'application/octet-stream', body: '' } as const

/** `key` is for an error that concerns only one key of a stream. */
export function errorLine({ code, message, retryable, maybeApplied, acks }: HearsayError, key?: string): string {
  return `${JSON.stringify({ error: { code, message, retryable, maybeApplied, acks, key } })}\n`
}

/** `status` overrides the default for the error code. Anything other than a `HearsayError` is rethrown. */
export function errorAnswer(error: unknown, status?: number): HttpAnswer {
  if (!(error instanceof HearsayError)) throw error
  return {
    status: status ?? STATUSES[error.code] ?? 500,
    contentType: 'application/json',
    headers: status === 401 ? { ...SAFE_HEADERS, 'www-authenticate': 'Bearer' } : SAFE_HEADERS,
    body: errorLine(error),
  }
}
