/** The certificate that a node shows to browsers, and to other clients without the secret of the cluster. */

import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { HearsayError } from '../core/errors.ts'

export interface Certificate {
  /** The chain and the private key, the node's own certificate first. */
  readonly pem: string
  /** The earliest expiry in the chain, as Unix time. Clients also reject an expired intermediate certificate. */
  readonly endMs: number
}

const PEM_CERTIFICATES = /^-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/gm

/** Throws `ERR_INVALID_ARGUMENT` if the text lacks a certificate or its key. */
export function readCertificate(pem: string): Certificate {
  try {
    createSecureContext({ cert: pem, key: pem })
    const chain = pem.match(PEM_CERTIFICATES) ?? [pem]
    const endsMs = chain.map((certificate) => Date.parse(new X509Certificate(certificate).validTo))
    return { pem, endMs: Math.min(...endsMs) }
  } catch (error) {
    const { code = '' } = error as { readonly code?: string }
    const why = code === 'ERR_OSSL_X509_KEY_VALUES_MISMATCH' ? 'the key belongs to another certificate' : WRONG
    throw new HearsayError('ERR_INVALID_ARGUMENT', `tlsCert, tlsKey: ${why}`, { cause: error })
  }
}

const WRONG = 'the files must hold a certificate chain and its unencrypted key, in PEM format'
