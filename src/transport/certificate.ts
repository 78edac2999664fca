/** The certificate that a node shows to browsers, and to other clients without the secret of the cluster. */

import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { HearsayError } from '../core/errors.ts'

export interface Certificate {
  /** The chain and the private key, the node's own certificate first. */
  readonly pem: string
  /** When the certificate expires, as Unix time. */
  readonly endMs: number
}

/** Throws `ERR_INVALID_ARGUMENT` if the text lacks a certificate or its key. */
export function readCertificate(pem: string): Certificate {
  try {
    createSecureContext({ cert: pem, key: pem })
    return { pem, endMs: Date.parse(new X509Certificate(pem).validTo) }
  } catch (error) {
    const { code = '' } = error as { readonly code?: string }
    const why = code === 'ERR_OSSL_X509_KEY_VALUES_MISMATCH' ? 'the key belongs to another certificate' : WRONG
    throw new HearsayError('ERR_INVALID_ARGUMENT', `tlsCert, tlsKey: ${why}`, { cause: error })
  }
}

const WRONG = 'the files must hold a certificate chain and its unencrypted key, in PEM format'
