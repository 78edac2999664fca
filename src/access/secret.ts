/**
 * The secrets of a cluster. A holder of one may do everything. No secret travels: each use has a key of its own, derived
 * from the secret. The id of a secret is public.
 */

import { createHmac, randomBytes } from 'node:crypto'
import { invalidArgument } from '../core/errors.ts'

const SECRET = /^[A-Za-z0-9_-]{32,1024}$/
/** Stands for everybody, as without secrets, while a cluster gets its first one. */
const NONE = 'none'
const SECRET_BYTES = 32
const ID_BYTES = 4
/** The ids of all secrets fit into the hint of a TLS handshake, which has at most 128 bytes. */
const SECRETS_MAX = 8

export class Secret {
  readonly #text: string
  /** Eight hex digits. */
  readonly id: string

  constructor(text: string) {
    this.#text = text
    this.id = this.#keyFor('hearsay id').toString('hex', 0, ID_BYTES)
  }

  /** The pre-shared key of TLS links. */
  get linkKey(): Buffer {
    return this.#keyFor('hearsay link')
  }

  get tokenKey(): Buffer {
    return this.#keyFor('hearsay token')
  }

  /** Logs and errors may print an object that holds a secret. */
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
  /** The first one is in use. Links and tokens of the others are accepted. Empty: no secret is set. */
  readonly all: readonly Secret[]
  /** Links and clients without a secret are accepted too. */
  readonly acceptsNone: boolean
}

/** No secret is set, so everybody may do everything. */
export const OPEN: Secrets = { all: [], acceptsNone: true }

/** Supplies the secrets of a node, which may change while the node runs. */
export interface Access {
  secrets(): Secrets
  /** Calls `changed` after each change of the secrets, until the returned function is called. */
  subscribe?(changed: () => void): () => void
  readonly certificateEndMs?: number | undefined
}

export const OPEN_ACCESS: Access = { secrets: () => OPEN }

/** Draws a new secret. */
export function drawSecret(): string {
  return randomBytes(SECRET_BYTES).toString('base64url')
}

/** Whether a link may open that has proved the secret with this id; `undefined`: none. */
export function accepts({ all, acceptsNone }: Secrets, secretId: string | undefined): boolean {
  return secretId === undefined ? acceptsNone : all.some(({ id }) => id === secretId)
}

/**
 * Reads secrets that stand one a line, or between commas or spaces. `option` names where they come from in the
 * `ERR_INVALID_ARGUMENT` for a text that is no secret. The error never quotes the text.
 */
export function readSecrets(text: string, option: string): Secrets {
  const words = text.split(/[\s,]+/).filter((word) => word !== '')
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
