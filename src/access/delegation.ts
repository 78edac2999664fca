/**
 * Makes tokens on request. With the secret a caller gets any token. The holder of a token gets only narrower ones: a name
 * below its own, no more rights, and no longer life.
 */

import { HearsayError, invalidArgument } from '../core/errors.ts'
import { isWithin, notAllowed } from './rights.ts'
import type { Secrets } from './secret.ts'
import { AHEAD_SECONDS_MAX, checkToken, signToken, type Token } from './token.ts'

/** The life of a token unless the caller says otherwise, ms: an hour. */
const TTL_MS_DEFAULT = 3_600_000

interface Issuer {
  readonly cluster: string
  readonly secrets: Secrets
  /** Unix ms. */
  readonly nowMs: number
  /** Unix s: tokens of this name that were issued up to then are revoked. Only nodes know it. */
  readonly revokedUntil?: (name: string) => number
}

/** The step between the times of two tokens, s. */
const STEP_SECONDS = 0.001

/**
 * `wish`: JSON with `name`, and any of `read`, `write`, `status`, `admin`, and `ttl` in ms. `holder`: the caller's own
 * token; `undefined` if it has proved the secret. Throws `ERR_INVALID_ARGUMENT` or `ERR_NOT_ALLOWED`.
 */
export function issueToken(
  wish: string,
  holder: Token | undefined,
  { cluster, secrets, nowMs, revokedUntil }: Issuer,
): string {
  const [secret] = secrets.all
  if (secret === undefined) throw new HearsayError('ERR_NOT_ALLOWED', 'a cluster without a secret has no tokens')
  const { name, read, write, status, admin, ttl, ...others } = parsed(wish)
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw invalidArgument(`there is no option ${unknown} of a token`)
  if (ttl !== undefined && !(typeof ttl === 'number' && ttl > 0))
    throw invalidArgument('ttl must be a number of ms above 0')
  const endMs = nowMs + (ttl ?? TTL_MS_DEFAULT)
  // A revocation reaches into the future, and this token is newer.
  const issuedAt = Math.max(nowMs / 1_000, (revokedUntil?.(`${name}`) ?? 0) + STEP_SECONDS)
  if (issuedAt > nowMs / 1_000 + AHEAD_SECONDS_MAX) throw new HearsayError('ERR_NOT_ALLOWED', 'this name is revoked')
  const wanted = {
    name,
    read: read ?? [],
    write: write ?? [],
    status: status ?? false,
    admin: admin ?? false,
    peer: false,
    issuedAt,
    expiresAt: Math.min(endMs / 1_000, holder?.expiresAt ?? Number.POSITIVE_INFINITY),
    firstIssuedAt: holder?.firstIssuedAt ?? issuedAt,
  }
  const text = signToken(wanted as Token, cluster, secret)
  // The check of every node also finds options of a wrong type.
  const checked = checkToken(text, cluster, secrets, nowMs)
  if ('refused' in checked) throw invalidArgument(`no node would accept this token: ${checked.refused}`)
  const { token } = checked
  if (holder === undefined) return text
  if (!token.name.startsWith(`${holder.name}/`)) throw notAllowed(`other names than ${holder.name}/…`)
  if (!isWithin(token, holder)) throw notAllowed('a token with more rights')
  return text
}

function parsed(wish: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(wish) }
  } catch {
    throw invalidArgument('the rights of a token must be JSON')
  }
}
