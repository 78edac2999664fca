/**
 * Revocations are stored as ordinary keys, so they replicate to every node. `hearsay/revoked/NAME` contains a time in
 * Unix seconds. It revokes all tokens issued up to that time for NAME and for the names under it.
 */

import { REVOKED_PREFIX } from '../core/model/key.ts'
import type { Token } from './token.ts'
import { AHEAD_SECONDS_MAX, TOKEN_SECONDS_MAX } from './token-limits.ts'

export { REVOKED_PREFIX }

/** How long a revocation is kept after the last affected token has expired, to allow for clock skew. */
const MARGIN_SECONDS = 86_400

/** Returns the value of a key. */
type Read = (key: string) => Uint8Array | undefined

export function isRevoked({ name, issuedAt, firstIssuedAt }: Token, read: Read): boolean {
  // A node that had not yet received a revocation may have derived this token from a revoked one.
  return (
    issuedAt <= revocationTimeOf(name, read) ||
    ancestorsOf(name).some((level) => firstIssuedAt <= revocationTimeOf(level, read))
  )
}

/** Tokens of this name that were issued up to the returned time, in Unix seconds, are revoked. */
export function revokedUntil(name: string, read: Read): number {
  return Math.max(...[name, ...ancestorsOf(name)].map((level) => revocationTimeOf(level, read)))
}

/**
 * Returns the value and the `ttl`, in ms, of the key that revokes all existing tokens of a name. `earlier` is the key's
 * current value. `latestMs` is the Unix time of the clock that is furthest ahead, and `nodeMs` that of the node that
 * accepts the write.
 */
export function revocationOf(
  earlier: Uint8Array | undefined,
  latestMs: number,
  nodeMs: number,
): { readonly until: number; readonly value: Uint8Array; readonly ttl: number | undefined } {
  // Nodes accept tokens from clocks that are ahead, so those must be covered too. An earlier revocation is never
  // shortened.
  const until = Math.max(latestMs / 1_000 + AHEAD_SECONDS_MAX, toSeconds(earlier))
  const value = new TextEncoder().encode(JSON.stringify(until))
  const endMs = (until + TOKEN_SECONDS_MAX + MARGIN_SECONDS) * 1_000
  return { until, value, ttl: Number.isFinite(until) ? Math.ceil(endMs - nodeMs) : undefined }
}

/** Whether replacing the current value of a revocation would make some tokens valid again. */
export function shortensRevocation(value: Uint8Array, current: Uint8Array | undefined): boolean {
  return toSeconds(value) < toSeconds(current)
}

function revocationTimeOf(name: string, read: Read): number {
  return toSeconds(read(REVOKED_PREFIX + name))
}

/** Returns `shop` and `shop/ada` for `shop/ada/phone`. */
function ancestorsOf(name: string): readonly string[] {
  return [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index))
}

/** A value that is not a number revokes all tokens. */
function toSeconds(value: Uint8Array | undefined): number {
  if (value === undefined) return Number.NEGATIVE_INFINITY
  const text = new TextDecoder().decode(value).trim()
  const seconds = text === '' ? Number.NaN : Number(text)
  return Number.isNaN(seconds) ? Number.POSITIVE_INFINITY : seconds
}
