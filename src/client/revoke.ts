/** Revokes tokens, for clients, embedded nodes and the command. `access/revocation.ts` describes the key that it writes. */

import { REVOKED_PREFIX, revocationOf } from '../access/revocation.ts'
import { isTokenName } from '../access/token-limits.ts'
import { invalidArgument } from '../core/errors.ts'
import type { StatusReport } from '../core/protocol/report.ts'
import type { Flexible } from './calls/flexible.ts'
import { warnOnce } from './calls/warnings.ts'
import type { Store, WriteOptions } from './store/store.ts'

const TOKEN_TEXT = /^eyJ[\w-]+\.[\w-]+\.[\w-]+$/

/** The result of `revoke`. */
export interface Revocation {
  /**
   * The Unix time in ms from which tokens that are signed elsewhere, as by `hearsay token`, are valid for this name again.
   * `undefined` if the name has been revoked permanently.
   */
  readonly validFromMs: number | undefined
  /** The number of members that have confirmed the revocation. */
  readonly acks: number
}

/** The time of the fastest clock among the nodes, any of which may have just issued a token. */
export function latestMsOf({ nowMs, offsetsMs }: StatusReport): number {
  return nowMs + Math.max(0, ...Object.values(offsetsMs))
}

/** Throws `ERR_INVALID_ARGUMENT`. A name is never corrected: `shop/` with a missing user must not revoke all users. */
export function checkTokenName(name: unknown): void {
  if (!isTokenName(name)) throw invalidArgument('the name of a token has 1 to 256 characters')
}

/**
 * Whether the caller has most likely passed a pattern, a prefix or a token, so that the intended tokens stay valid. The
 * call must then fail, but only after it has revoked the literal name: a user who chooses such a name must not escape.
 */
export function missesItsAim(name: string): boolean {
  return /[*/]$/.test(name) || TOKEN_TEXT.test(name)
}

/** Called after the revocation. Throws `ERR_INVALID_ARGUMENT` if it `missesItsAim`, and warns about other odd names. */
export function checkAim(name: string): void {
  if (TOKEN_TEXT.test(name))
    throw invalidArgument('revoke got a token, which stays valid: pass the name that it was created with')
  const rule = 'revoke takes one literal name, not a prefix, a pattern or a list: shop also revokes shop/ada'
  if (missesItsAim(name))
    throw invalidArgument(`only tokens named ${JSON.stringify(name)} are revoked, because ${rule}`)
  if (/^[\s/]|\s$|[*,]/.test(name)) warnOnce(rule)
}

/**
 * `status` must be recent. This machine's clock is ignored: if it were hours ahead, new tokens of the name would be
 * refused for hours.
 */
export async function revokeTokens(
  store: Pick<Store<Uint8Array>, 'get' | 'put'>,
  name: string,
  status: StatusReport,
  { ack, signal, timeout }: Flexible<WriteOptions> = {},
): Promise<Revocation> {
  const key = REVOKED_PREFIX + name
  const earlier = await store.get(key, { signal, timeout })
  const nodeMs = status.nowMs - (status.clockIgnoredMs ?? 0)
  const { until, value, ttl } = revocationOf(earlier, latestMsOf(status), nodeMs)
  const { acks } = await store.put(key, value, { ack, signal, timeout, ttl })
  return { validFromMs: Number.isFinite(until) ? Math.ceil(until * 1_000) : undefined, acks }
}
