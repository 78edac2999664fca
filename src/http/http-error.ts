/** Errors as HTTP answers: a status for programs that know no hearsay, and the stable code as JSON. */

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

/** Browsers neither guess a type for these answers nor show them within another page. */
export const SAFE_HEADERS = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  'content-security-policy': "default-src 'none'; sandbox",
} as const

/** The methods of a path that only shows something. */
export const READ_METHODS = 'GET, HEAD, OPTIONS'

/** `allow`: the methods that this path takes. `OPTIONS` asks for nothing but them. `hint`: ends the sentence. */
export function wrongMethod({ method, path }: HttpRequest, allow: string, hint = ''): HttpAnswer {
  if (method === 'OPTIONS') return { ...NO_BODY, headers: { ...SAFE_HEADERS, allow } }
  const answer = errorAnswer(new HearsayError('ERR_USAGE', `${path} takes ${allow}, not ${method}${hint}`), 405)
  return { ...answer, headers: { ...answer.headers, allow } }
}

export const NO_BODY = { status: 204, contentType: 'application/octet-stream', body: '' } as const

export function errorLine({ code, message, retryable, maybeApplied, acks }: HearsayError): string {
  return `${JSON.stringify({ error: { code, message, retryable, maybeApplied, acks } })}\n`
}

/** `status`: instead of that of the code. Other errors than `HearsayError` are thrown again. */
export function errorAnswer(error: unknown, status?: number): HttpAnswer {
  if (!(error instanceof HearsayError)) throw error
  return {
    status: status ?? STATUSES[error.code] ?? 500,
    contentType: 'application/json',
    headers: status === 401 ? { ...SAFE_HEADERS, 'www-authenticate': 'Bearer' } : SAFE_HEADERS,
    body: errorLine(error),
  }
}
