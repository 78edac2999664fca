/**
 * Issues tokens on request. A caller with the secret can obtain any token. A caller with a token can obtain only a
 * narrower one, which has a name under the caller's own, no additional rights, and no later expiry.
 */

import { HearsayError, invalidArgument } from '../core/errors.ts'
import { isWithin, notAllowed } from './rights.ts'
import type { Secrets } from './secret.ts'
import { AHEAD_SECONDS_MAX, checkToken, signToken, type Token } from './token.ts'

/** The default lifetime of a token is one hour. */
const TTL_MS_DEFAULT = 3_600_000

interface Issuer {
  readonly cluster: string
  readonly secrets: Secrets
  /** Unix ms. */
  readonly nowMs: number
  /**
   * Tokens of this name that were issued up to the returned time, in Unix seconds, are revoked. Only nodes supply this.
   */
  readonly revokedUntil?: (name: string) => number
}

/** The smallest difference between two issue times. */
const STEP_SECONDS = 0.001

/**
 * `requestedClaims` is JSON with `name`, and any of `read`, `write`, `status`, `admin`, and `ttl` in ms. `holder` is
 * the caller's own token, or `undefined` if it authenticated with the secret. Throws `ERR_INVALID_ARGUMENT` or
 * `ERR_NOT_ALLOWED`.
 */
export function issueToken(
  requestedClaims: string,
  holder: Token | undefined,
  { cluster, secrets, nowMs, revokedUntil }: Issuer,
): string {
  const [secret] = secrets.all
  if (secret === undefined) throw new HearsayError('ERR_NOT_ALLOWED', 'a cluster without a secret has no tokens')
  const { name, read, write, status, admin, ttl, ...others } = parseClaims(requestedClaims)
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw invalidArgument(`there is no option ${unknown} of a token`)
  if (ttl !== undefined && !(typeof ttl === 'number' && ttl > 0))
    throw invalidArgument('ttl must be a number of ms above 0')
  const endMs = nowMs + (ttl ?? TTL_MS_DEFAULT)
  // A revocation extends slightly into the future, so the new token must be dated after it.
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
  // Verifying the token as a node would also detects options of the wrong type.
  const checked = checkToken(text, cluster, secrets, nowMs)
  if ('refused' in checked) throw invalidArgument(`no node would accept this token: ${checked.refused}`)
  const { token } = checked
  if (holder === undefined) return text
  if (!token.name.startsWith(`${holder.name}/`)) throw notAllowed(`other names than ${holder.name}/…`)
  if (!isWithin(token, holder)) throw notAllowed('a token with more rights')
  return text
}

function parseClaims(requestedClaims: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(requestedClaims) }
  } catch {
    throw invalidArgument('the rights of a token must be JSON')
  }
}
