/**
 * The secrets of a cluster. Anyone who knows one has all rights. A secret is never sent over the network: a separate
 * key is derived from it for each purpose. The id of a secret is public.
 */

import { createHmac, randomBytes } from 'node:crypto'
import { invalidArgument } from '../core/errors.ts'
import type { AccessReport } from '../core/protocol/report.ts'

const SECRET = /^[A-Za-z0-9_-]{32,1024}$/
/** This word in the list admits connections without a secret, while a cluster is migrating to its first one. */
const NONE = 'none'
/** A `#` within a word begins no comment, because that would silently shorten a password. */
const COMMENT = /(?<![^\s,])#[^\n]*/g
const SECRET_BYTES = 32
const ID_BYTES = 4
/** The ids of all secrets must fit into the hint of a TLS handshake, which has at most 128 bytes. */
const SECRETS_MAX = 8

export class Secret {
  readonly #text: string
  /** Eight hex digits. */
  readonly id: string

  constructor(text: string) {
    this.#text = text
    this.id = this.#keyFor('hearsay id').toString('hex', 0, ID_BYTES)
  }

  /** The pre-shared key of TLS 1.2 links. */
  get linkKey(): Buffer {
    return this.#keyFor('hearsay link')
  }

  /** TLS 1.3 must not share a key with earlier versions (RFC 8446, E.7). */
  get tls13LinkKey(): Buffer {
    return this.#keyFor('hearsay link tls13')
  }

  get tokenKey(): Buffer {
    return this.#keyFor('hearsay token')
  }

  /** Hides the secret in case a log line or an error prints an object that contains it. */
  toString(): string {
    return '[secret]'
  }

  toJSON(): string {
    return '[secret]'
  }

  #keyFor(use: string): Buffer {
    return createHmac('sha256', this.#text).update(use).digest()
  }
}

export interface Secrets {
  /** The node uses the first secret, and also accepts links and tokens of the others. Empty if no secret is set. */
  readonly all: readonly Secret[]
  /** Links and clients without a secret are accepted too. */
  readonly acceptsNone: boolean
}

/** No secret is set, not even `none`, so everybody may do everything. Such a node listens only on loopback. */
export const OPEN: Secrets = { all: [], acceptsNone: true }

/** Ends the message of a node that refuses to start without any secret setting. */
export const OPEN_ON_PURPOSE = "To admit everybody on purpose, set HEARSAY_SECRET=none, or secret: 'none' in createNode"

/** Supplies the secrets of a node, which may change while the node runs. */
export interface Access {
  secrets(): Secrets
  /** Calls `changed` after each change of the secrets, until the returned function is called. */
  subscribe?(changed: () => void): () => void
  readonly certificateEndMs?: number | undefined
  readonly rejectedFiles?: AccessReport['rejectedFiles']
}

export const OPEN_ACCESS: Access = { secrets: () => OPEN }

/** Generates a random secret. */
export function drawSecret(): string {
  return randomBytes(SECRET_BYTES).toString('base64url')
}

/** Whether to accept a link that authenticated with the given secret, or with none if `secretId` is `undefined`. */
export function accepts({ all, acceptsNone }: Secrets, secretId: string | undefined): boolean {
  return secretId === undefined ? acceptsNone : all.some(({ id }) => id === secretId)
}

/**
 * Parses secrets separated by whitespace or commas, and skips comments from `#` to the end of the line. Invalid text
 * causes an `ERR_INVALID_ARGUMENT` that mentions `option` as its source. The error never quotes the text.
 */
export function readSecrets(text: string, option: string): Secrets {
  const words = text
    .replace(COMMENT, '')
    .split(/[\s,]+/)
    .filter((word) => word !== '')
  const all: Secret[] = []
  for (const [at, word] of words.entries()) {
    if (word === NONE) continue
    if (!SECRET.test(word))
      throw invalidArgument(
        `${option}: secret ${at + 1} must have 32 to 1,024 letters, digits, dashes or underscores; \`hearsay secret\` makes one`,
      )
    all.push(new Secret(word))
  }
  if (words.length === 0) throw invalidArgument(`${option} holds no secret`)
  if (all.length > SECRETS_MAX) throw invalidArgument(`${option} holds more than ${SECRETS_MAX} secrets`)
  return { all, acceptsNone: words.includes(NONE) }
}
