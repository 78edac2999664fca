/** What both ends of a link with a pre-shared key agree on. */

import type { Socket } from 'node:net'
import { getCiphers, type TLSSocket } from 'node:tls'

export const TLS12_SUITE = 'ECDHE-PSK-CHACHA20-POLY1305'
/** OpenSSL binds a pre-shared key to SHA-256, and ignores it under any other suite. */
export const TLS13_SUITES: readonly string[] = ['TLS_AES_128_GCM_SHA256', 'TLS_CHACHA20_POLY1305_SHA256']
/** Precedes the id of a secret in TLS 1.3. With the bare id, 0.9.0 would complete the handshake but ignore the secret. */
export const TLS13_PREFIX = 'tls13:'

/** Deno lacks all suites with a pre-shared key. */
export const HAS_KEYED_LINKS: boolean = getCiphers().some((suite) => suite.includes('psk'))
export const NO_KEYED_LINKS: string = `${'deno' in process.versions ? 'Deno' : 'This build of Node.js'} cannot authenticate with a secret on ws:// links (TLS-PSK).`

/**
 * Whether a completed handshake has used a pre-shared key. TLS 1.3 reports that as a resumed session, and neither end
 * resumes real ones.
 */
export function isKeyed(socket: Socket): boolean {
  if (!('encrypted' in socket)) return false
  const secure = socket as TLSSocket
  const suite = secure.getCipher()?.name
  return suite === TLS12_SUITE || (TLS13_SUITES.includes(suite) && secure.isSessionReused())
}
