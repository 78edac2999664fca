/**
 * Revocations stand in the store as ordinary keys, so every node learns of them: `hearsay/revoked/NAME` holds a time in
 * Unix seconds. It ends the tokens of that name, and of all names below it, that were issued up to then.
 */

import { RESERVED_PREFIX } from '../core/model/key.ts'
import { AHEAD_SECONDS_MAX, TOKEN_SECONDS_MAX, type Token } from './token.ts'

export const REVOKED_PREFIX: string = `${RESERVED_PREFIX}revoked/`
/** A revocation outlives the last token that it ends by so much, because clocks differ, s. */
const MARGIN_SECONDS = 86_400

/** Returns the value of a key. */
type Read = (key: string) => Uint8Array | undefined

export function isRevoked({ name, issuedAt, firstIssuedAt }: Token, read: Read): boolean {
  // A node that had not heard of a revocation may have derived this token from a revoked one since.
  return issuedAt <= ownEnd(name, read) || levelsAbove(name).some((level) => firstIssuedAt <= ownEnd(level, read))
}

/** Tokens of this name that were issued up to the returned time, Unix s, are revoked. */
export function revokedUntil(name: string, read: Read): number {
  return Math.max(...[name, ...levelsAbove(name)].map((level) => ownEnd(level, read)))
}

/**
 * Returns the value and the life, ms, of a key that ends all present tokens of its name. `earlier`: the present value of
 * the key. `latestMs`: the clock that is furthest ahead, Unix ms. `nodeMs`: the clock of the node that takes the key.
 */
export function revocationOf(
  earlier: Uint8Array | undefined,
  latestMs: number,
  nodeMs: number,
): { readonly until: number; readonly value: Uint8Array; readonly ttl: number | undefined } {
  // Nodes accept tokens from clocks that are ahead. The earlier revocation may reach further than this one.
  const until = Math.max(latestMs / 1_000 + AHEAD_SECONDS_MAX, toSeconds(earlier))
  const value = new TextEncoder().encode(JSON.stringify(until))
  const endMs = (until + TOKEN_SECONDS_MAX + MARGIN_SECONDS) * 1_000
  return { until, value, ttl: Number.isFinite(until) ? Math.ceil(endMs - nodeMs) : undefined }
}

function ownEnd(name: string, read: Read): number {
  return toSeconds(read(REVOKED_PREFIX + name))
}

/** Returns `shop` and `shop/ada` for `shop/ada/phone`. */
function levelsAbove(name: string): readonly string[] {
  return [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index))
}

/** Any other value than a number revokes all tokens. */
function toSeconds(value: Uint8Array | undefined): number {
  if (value === undefined) return Number.NEGATIVE_INFINITY
  const seconds = Number.parseFloat(new TextDecoder().decode(value))
  return Number.isNaN(seconds) ? Number.POSITIVE_INFINITY : seconds
}
