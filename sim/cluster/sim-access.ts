/**
 * The secrets of the simulated cluster and the tokens of its clients. There are none until a fault introduces a secret.
 * The cluster then also accepts `none`, so nodes link as before and clients can still connect without a token. A
 * session that uses a token ends when the token expires. A user's program can also require a secret of its own.
 */

import { type Access, OPEN, readSecrets, Secret, type Secrets } from '../../src/access/secret.ts'
import { claimsOf, signToken } from '../../src/access/token.ts'
import { SIM_EPOCH_MS, type World } from '../time/world.ts'

export const CLUSTER = 'sim'
const SECRET_LENGTH = 32
/** Nodes accept the current secret and the previous one. */
const SECRETS_MAX = 2

/** What checkers know about the token of a session. */
export interface PresentedToken {
  readonly name: string
  /** In Unix ms. A token signed by a retired secret has already expired. */
  readonly endMs: number
}

export class SimAccess implements Access {
  readonly #world: World
  #secrets: Secrets = OPEN
  /** The secrets that a user's program has set. No fault retires them. */
  #required: Secrets = OPEN
  /** The secrets of faults, newest first. */
  #rotating: readonly Secret[] = []
  /** Client → the id of its own secret, or `undefined` if it has none. Other machines have that of the cluster. */
  readonly #credentials = new Map<string, string | undefined>()
  #count = 0
  /** The token lifetimes of all active faults. */
  readonly #lifetimes = new Set<{ readonly ms: number; readonly admin: string | undefined }>()
  /** Token → its name, its expiry and the id of the secret that signed it. */
  readonly #issued = new Map<string, PresentedToken & { readonly secretId: string }>()

  constructor(world: World) {
    this.#world = world
  }

  secrets(): Secrets {
    return this.#secrets
  }

  /** Whether the program has set a secret. */
  get isRequired(): boolean {
    return this.#required.all.length > 0
  }

  /** Call it before the nodes start. */
  require(secret: string): void {
    this.#required = readSecrets(secret, 'secret')
    this.#secrets = this.#required
  }

  /** This client does not use the secret of the cluster. Throws `ERR_INVALID_ARGUMENT` for an invalid secret. */
  setCredentials(client: string, secret: string | undefined): void {
    const own = secret === undefined ? [] : readSecrets(secret, 'secret').all
    const shared = own.find(({ id }) => this.#required.all.some((one) => one.id === id))
    this.#credentials.set(client, (shared ?? own[0])?.id)
  }

  /** The secret that a link from this machine has proved, in place of a TLS handshake. */
  secretIdOf(place: string): string | undefined {
    return this.#credentials.has(place) ? this.#credentials.get(place) : this.#required.all[0]?.id
  }

  /** Rotates the secret. */
  renew(): void {
    const secret = new Secret(`${++this.#count}`.padStart(SECRET_LENGTH, 's'))
    this.#rotating = [secret, ...this.#rotating].slice(0, SECRETS_MAX)
    this.#secrets = { ...this.#required, all: [...this.#required.all, ...this.#rotating] }
  }

  /** Issues tokens with this lifetime until the returned function is called. */
  issue(lifeMs: number, admin?: string): () => void {
    const life = { ms: lifeMs, admin }
    this.#lifetimes.add(life)
    return () => this.#lifetimes.delete(life)
  }

  /** Returns a new token for a connection, or `undefined` if the client connects without one. */
  tokenFor(client: string): string | undefined {
    const [secret] = this.#rotating
    const [life] = this.#lifetimes
    if (secret === undefined || life === undefined) return undefined
    const nowMs = SIM_EPOCH_MS + this.#world.nowMs
    const [issuedAt, endMs] = [nowMs / 1_000, nowMs + life.ms]
    const rights = { read: [], write: [''], status: false, admin: client === life.admin, peer: false }
    const times = { issuedAt, firstIssuedAt: issuedAt, expiresAt: endMs / 1_000 }
    const token = signToken({ name: client, ...rights, ...times }, CLUSTER, secret)
    this.#issued.set(token, { name: client, endMs, secretId: secret.id })
    return token
  }

  /** Describes a token that is presented now. */
  presented(token: string): PresentedToken {
    const issued = this.#issued.get(token)
    if (issued !== undefined && this.#secrets.all.some(({ id }) => id === issued.secretId)) return issued
    const isOfProgram = issued === undefined && this.isRequired
    const claims = isOfProgram ? claimsOf(token) : undefined
    return { name: issued?.name ?? '', endMs: claims?.endMs ?? Number.NEGATIVE_INFINITY }
  }
}
