/**
 * Decides whether a dialled link may be used, from the socket that carries it and from the answer to its upgrade. No frame
 * has been sent or read by then. How the connection was meant to be made proves nothing, since a library may have made it.
 */

import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import type { Secrets } from '../access/secret.ts'
import {
  INTERCEPTED,
  NODE_TLS_POLICY,
  OPEN_NODE,
  OTHER_SECRET,
  OWN_TLS_POLICY,
  UNVERIFIED,
} from '../core/membership/dial-reasons.ts'
import type { KeyedDial } from './keyed-dial.ts'

/** In this header a node lists its secrets: their ids, and `none` if it needs no credentials. 0.9.0 does not send it. */
const SECRETS_HEADER = 'hearsay-secrets'
const NONE = 'none'

export type LinkProof =
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'keyed'; readonly secretId: string }
  /** The other side has no secret of this one, which `none` permits. */
  | { readonly kind: 'unkeyed' }
  /** Nothing needs proof, or a token will provide it. */
  | { readonly kind: 'accepted' }

/** The line that a node adds to its answer to an upgrade. */
export function secretsHeader({ all, acceptsNone }: Secrets): string {
  const words = all.map(({ id }) => id)
  if (acceptsNone) words.push(NONE)
  return `${SECRETS_HEADER}: ${words.join(' ')}`
}

/** For a `ws://` address that is dialled with a secret. */
export function proofOfKey(response: IncomingMessage, secrets: Secrets, dial: KeyedDial): LinkProof {
  const result = dial.resultOn(response.socket)
  if (result === undefined) return { kind: 'refused', reason: INTERCEPTED }
  if (result !== 'plain') return { kind: 'keyed', secretId: result.id }
  // `none` is no way around a minimum version of TLS. It does permit a gateway, or a node under Deno, that has no pre-shared keys.
  const { refusal } = dial
  const isByPolicy = refusal === OWN_TLS_POLICY || refusal === NODE_TLS_POLICY
  if (isByPolicy && hasCommonSecret(secrets, secretsIn(response))) return { kind: 'refused', reason: refusal }
  return { kind: 'unkeyed' }
}

/** For a `wss://` address, which may be reached through the proxy of a library. */
export function proofOfCertificate(response: IncomingMessage, secrets: Secrets, hasToken: boolean): LinkProof {
  const hasSecret = secrets.all.length > 0
  if (!hasSecret && !hasToken) return { kind: 'accepted' }
  const { encrypted, authorized } = response.socket as TLSSocket
  const isWaived = encrypted && process.env.NODE_TLS_REJECT_UNAUTHORIZED === '0'
  if (!authorized && !isWaived) return { kind: 'refused', reason: UNVERIFIED }
  const listed = secretsIn(response)
  // Without `none`, the node checks the token itself.
  if (!hasSecret || !listed.includes(NONE) || hasCommonSecret(secrets, listed)) return { kind: 'accepted' }
  if (secrets.acceptsNone) return { kind: 'unkeyed' }
  return { kind: 'refused', reason: listed.length > 1 ? OTHER_SECRET : OPEN_NODE }
}

function secretsIn({ headers }: IncomingMessage): string[] {
  return headers[SECRETS_HEADER]?.toString().split(' ') ?? []
}

function hasCommonSecret({ all }: Secrets, listed: readonly string[]): boolean {
  return all.some(({ id }) => listed.includes(id))
}
