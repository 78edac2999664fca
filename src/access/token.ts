/**
 * Tokens are JSON Web Tokens (RFC 7519), signed with HS256 using a key derived from the cluster's secret. Each node
 * verifies them independently, against its own clock. Any JWT library can create one.
 */

import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import { bareClusterName } from '../core/model/cluster-name.ts'
import { parseJson } from '../core/model/json-text.ts'
import { utf8Length } from '../core/model/key.ts'
import type { Rights } from './rights.ts'
import type { Secret, Secrets } from './secret.ts'
import { AHEAD_SECONDS_MAX, isTokenName, TOKEN_SECONDS_MAX } from './token-limits.ts'

export { AHEAD_SECONDS_MAX, isTokenName, TOKEN_SECONDS_MAX }

/** Reasons of `checkToken`. It judges the times only if the signature is valid. */
export const UNKNOWN_SIGNER = 'it was not signed with a secret of this node'
export const EXPIRED = 'it has expired, according to the clock of this node'
export const NOT_YET_VALID = 'it is not valid yet, according to the clock of this node'
const TOKEN_LETTERS_MAX = 4_096
const PREFIXES_MAX = 64
/** 84 bits. */
const SHORT_NAME_LETTERS = 14

export interface Token extends Rights {
  /** Identifies the holder. Slashes form a hierarchy: revoking `shop` also revokes `shop/ada`. */
  readonly name: string
  /** Grants access to `/peer` only. */
  readonly peer: boolean
  /** In Unix seconds. It is 0 if the token has no such claim, so that any revocation of its name applies to it. */
  readonly issuedAt: number
  /** The time from which the token is invalid, in Unix seconds. */
  readonly expiresAt: number
  /**
   * When the first token in the chain of delegation was issued, in Unix seconds. Without delegation it equals
   * `issuedAt`.
   */
  readonly firstIssuedAt: number
}

type TokenCheck = { readonly token: Token; readonly secretId: string } | { readonly refused: string }

export function signToken(token: Token, cluster: string, secret: Secret): string {
  const { name, read, write, status, admin, peer, issuedAt, expiresAt, firstIssuedAt } = token
  const claims = {
    sub: name,
    aud: cluster,
    iat: issuedAt,
    exp: expiresAt,
    ...(firstIssuedAt !== issuedAt && { auth_time: firstIssuedAt }),
    ...(read.length > 0 && { read }),
    ...(write.length > 0 && { write }),
    ...(status && { status }),
    ...(admin && { admin }),
    ...(peer && { peer }),
  }
  const signed = `${encoded({ alg: 'HS256', typ: 'JWT', kid: secret.id })}.${encoded(claims)}`
  return `${signed}.${signatureOf(signed, secret)}`
}

/** Checks everything except revocation. `nowMs` is a Unix time. */
export function checkToken(text: string, cluster: string, { all }: Secrets, nowMs: number): TokenCheck {
  if (text.length > TOKEN_LETTERS_MAX) return { refused: 'it is too long' }
  const [head = '', body = '', signature = '', ...more] = text.split('.')
  if (more.length > 0 || signature === '') return { refused: 'it does not consist of three parts' }
  const header = decoded(head)
  if (header?.alg !== 'HS256') return { refused: 'its algorithm is not HS256' }
  // An extension that is marked as critical may restrict the token in ways that we do not understand.
  if (header.crit !== undefined) return { refused: 'its header has critical extensions' }
  const given = Buffer.from(signature)
  // Try all secrets, because other issuers may omit `kid`.
  const secret = all.find((one) => isSame(given, Buffer.from(signatureOf(`${head}.${body}`, one))))
  if (secret === undefined) return { refused: UNKNOWN_SIGNER }
  const token = tokenOf(decoded(body), cluster, nowMs / 1_000)
  return typeof token === 'string' ? { refused: token } : { token, secretId: secret.id }
}

/** Reads the cluster and validity period of a token without verifying it. Returns `undefined` if it is malformed. */
export function claimsOf(
  text: string,
): { readonly cluster: string; readonly beginMs: number; readonly endMs: number } | undefined {
  const { aud, iat = 0, exp } = decoded(text.split('.')[1] ?? '') ?? {}
  if (!isSeconds(iat) || !isSeconds(exp)) return undefined
  return { cluster: String(aud), beginMs: iat * 1_000, endMs: exp * 1_000 }
}

/**
 * A client of 0.9.0 with a `wss://` address signs such a token itself, and also sends it on links that prove the secret.
 * Only its form is checked, because that client may have a wrong clock, another first secret, or no cluster name.
 */
export function isSignedInPlaceOfSecret(text: string): boolean {
  const { sub, admin, iat, exp } = decoded(text.split('.')[1] ?? '') ?? {}
  const lastsAnHour = isSeconds(iat) && isSeconds(exp) && Math.round(exp - iat) === 3_600
  return sub === 'secret' && admin === true && lastsAnHour
}

/** Returns the token, or the reason why the claims are invalid. `now` is in Unix seconds. */
function tokenOf(claims: Readonly<Record<string, unknown>> | undefined, cluster: string, now: number): Token | string {
  if (claims === undefined) return 'its claims are not a JSON object'
  const {
    sub,
    aud,
    iat = 0,
    exp,
    nbf = iat,
    auth_time: first = iat,
    read = [],
    write = [],
    status = false,
    admin = false,
    peer = false,
  } = claims
  if (!isTokenName(sub)) return 'its claim sub must name the holder'
  if (![aud].flat().some((one) => typeof one === 'string' && bareClusterName(one) === bareClusterName(cluster)))
    return `it was issued for another cluster: its claim aud must name the cluster ${cluster}`
  if (!isSeconds(exp)) return 'its claim exp must be its expiry time in Unix seconds'
  if (!isSeconds(iat) || !isSeconds(nbf) || !isSeconds(first)) return 'its times must be in Unix seconds'
  if (exp <= now) return EXPIRED
  if (Math.max(iat, nbf) > now + AHEAD_SECONDS_MAX) return NOT_YET_VALID
  // Allow for rounding errors in fractional times.
  if (exp - (iat || now) > TOKEN_SECONDS_MAX + 0.001) return 'it is valid for more than 400 days'
  if (!isPrefixes(read) || !isPrefixes(write)) return 'its claims read and write must be arrays of at most 64 prefixes'
  if (typeof status !== 'boolean' || typeof admin !== 'boolean' || typeof peer !== 'boolean')
    return 'its claims status, admin and peer must be true or false'
  return { name: sub, read, write, status, admin, peer, issuedAt: iat, expiresAt: exp, firstIssuedAt: first }
}

function isSeconds(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value < Number.MAX_SAFE_INTEGER
}

function isPrefixes(value: unknown): value is readonly string[] {
  return (
    Array.isArray(value) &&
    value.length <= PREFIXES_MAX &&
    value.every((prefix) => typeof prefix === 'string' && utf8Length(prefix) >= 0)
  )
}

/** A collision-resistant hash of the holder's name, for use in identifiers of limited length. */
export function shortNameOf({ name }: Token): string {
  return createHash('sha256').update(name).digest('base64url').slice(0, SHORT_NAME_LETTERS)
}

function signatureOf(signed: string, secret: Secret): string {
  return createHmac('sha256', secret.tokenKey).update(signed).digest('base64url')
}

function isSame(one: Buffer, other: Buffer): boolean {
  return one.length === other.length && timingSafeEqual(one, other)
}

function encoded(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

function decoded(part: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(Buffer.from(part, 'base64url').toString())
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Readonly<Record<string, unknown>>)
    : undefined
}
