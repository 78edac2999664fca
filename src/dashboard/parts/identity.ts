/** Who is signed in, and which keys they may read. The page only adapts to the claims of a token: nodes enforce them. */

import { ALL_RIGHTS, type Rights } from '../../access/rights.ts'
import { readClaims } from '../../client/connection/token-claims.ts'
import { compareKeys } from '../../core/model/key.ts'

export interface Identity {
  /** `undefined` in a cluster without a secret, and before the sign-in. */
  readonly token: string | undefined
  readonly rights: Rights
  /** Unix ms by the clock of the cluster. */
  readonly expiresAtMs: number
}

export const ANONYMOUS: Identity = { token: undefined, rights: ALL_RIGHTS, expiresAtMs: Number.POSITIVE_INFINITY }

/** Returns `undefined` if the text is no token. */
export function identityOf(token: string): Identity | undefined {
  const { sub, exp, read, write, status, admin }: Record<string, unknown> = { ...readClaims(token) }
  if (typeof sub !== 'string' || typeof exp !== 'number') return undefined
  const limited = { read: prefixesOf(read), write: prefixesOf(write), status: status === true, admin: false }
  return { token, rights: { ...(admin === true ? ALL_RIGHTS : limited), name: sub }, expiresAtMs: exp * 1_000 }
}

function prefixesOf(claim: unknown): readonly string[] {
  return Array.isArray(claim) ? claim.filter((prefix) => typeof prefix === 'string') : []
}

/** The fewest prefixes that cover the readable keys below `prefix`. If all of them are readable, that is `prefix`. */
export function readablePrefixes({ read, write }: Rights, prefix: string): readonly string[] {
  const granted = [...new Set([...read, ...write])]
  if (granted.some((one) => prefix.startsWith(one))) return [prefix]
  const below = granted.filter((one) => one.startsWith(prefix))
  return below.filter((one) => !below.some((wider) => wider !== one && one.startsWith(wider))).sort(compareKeys)
}
