/**
 * Derives the cause of a failed link from error codes and HTTP statuses. The texts of errors differ between runtimes and
 * their versions, so they decide nothing.
 */

import type { DialCause } from '../core/ports.ts'
import { firstCause } from './close-reasons.ts'

/** A proxy's 404 or 5xx is not among these, since it may only mean that the node behind it is down. */
const DENYING_STATUSES: ReadonlySet<number | undefined> = new Set([400, 401, 403, 421, 426])
/** Node.js passes on the names of OpenSSL's verification results. Most of them have one of these parts. */
const CERTIFICATE_CODE_PARTS = /CERT|CRL|ISSUER|SIGNATURE/
/** `UNSPECIFIED` stands for every result without a name, such as a violated name constraint. */
const OTHER_CERTIFICATE_CODES = [
  'HOSTNAME_MISMATCH',
  'INVALID_CA',
  'INVALID_PURPOSE',
  'PATH_LENGTH_EXCEEDED',
  'UNSPECIFIED',
]

/** `status`: the answer of a server that has not upgraded the connection. `undefined` if nothing identifies the cause. */
export function causeOfError(error: Error, status: number | undefined): DialCause | undefined {
  const code = String(firstCause(error).code)
  if (code === 'ECONNREFUSED') return { kind: 'notListening' }
  const isMismatch = isTlsError(error) || code.startsWith('WS_ERR_') || DENYING_STATUSES.has(status)
  return isMismatch ? { kind: 'mismatch' } : undefined
}

/** Whether a TLS handshake has failed, or its certificate was rejected. */
export function isTlsError(error: Error): boolean {
  const code = String(firstCause(error).code)
  return code === 'EPROTO' || code.startsWith('ERR_SSL_') || isCertificateError(code)
}

function isCertificateError(code: string): boolean {
  return CERTIFICATE_CODE_PARTS.test(code) || OTHER_CERTIFICATE_CODES.includes(code)
}
