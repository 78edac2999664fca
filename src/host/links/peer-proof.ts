/**
 * Authenticates peers on `wss://` links. Their TLS uses a certificate or ends at a proxy, so it does not prove
 * knowledge of the cluster's secret. The dialling node therefore sends a single-use token that is valid for a minute.
 */

import type { Access, Secret } from '../../access/secret.ts'
import { checkToken, EXPIRED, NOT_YET_VALID, signToken, UNKNOWN_SIGNER } from '../../access/token.ts'
import { CLOCK_AHEAD, CLOCK_BEHIND, INVALID_PROOF, OTHER_SECRET } from '../../core/membership/dial-reasons.ts'
import type { Clock } from '../../core/ports.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'
import type { DialFailure } from '../../core/protocol/step.ts'

const TOKEN_SECONDS = 60
const RIGHTS = { read: [], write: [], status: false, admin: false, peer: true }

/** What the refusal of a token means if it was made a moment ago. */
const CAUSES: ReadonlyMap<string, string> = new Map([
  [UNKNOWN_SIGNER, OTHER_SECRET],
  [EXPIRED, CLOCK_BEHIND],
  [NOT_YET_VALID, CLOCK_AHEAD],
])

interface PeerProofOptions {
  readonly cluster: string
  readonly access: Access
  readonly clock: Clock
  readonly heartbeat: () => Heartbeat
}

export class PeerProof {
  readonly #options: PeerProofOptions
  #made = 0
  /**
   * The names of used tokens, with their expiry in Unix seconds. Only somebody who knows the secret can make this grow.
   */
  readonly #used = new Map<string, number>()

  constructor(options: PeerProofOptions) {
    this.#options = options
  }

  /** Returns a token for a dial to this address; `undefined` if the transport proves the secret, or there is none. */
  tokenFor(address: string): string | undefined {
    const { cluster, clock, heartbeat } = this.#options
    const secret = this.#secretFor(address)
    if (secret === undefined) return undefined
    const issuedAt = Math.floor(clock.wallMs() / 1_000)
    const times = { issuedAt, firstIssuedAt: issuedAt, expiresAt: issuedAt + TOKEN_SECONDS }
    // Each token has a unique name, which begins with the name of the node.
    const name = `${heartbeat().origin}/${++this.#made}`
    return signToken({ name, ...RIGHTS, ...times }, cluster, secret)
  }

  /** Corrects the cause of a dial that has sent a token, so that it means the same as over `ws://`. */
  explain(address: string, failure: DialFailure): DialFailure {
    if (failure.kind !== 'refused' || this.#secretFor(address) === undefined) return failure
    // Over `ws://`, this node would have tried again without a secret.
    const isOpen = this.#options.access.secrets().acceptsNone
    return failure.refusal === 'otherSecret' && isOpen ? { ...failure, refusal: 'lacksSecret' } : failure
  }

  #secretFor(address: string): Secret | undefined {
    return address.startsWith('wss:') ? this.#options.access.secrets().all[0] : undefined
  }

  /** Validates and consumes a token of this peer. Returns the id of the secret that signed it, or why it is refused. */
  check(text: string, peer: string): { readonly secretId: string } | { readonly refused: string } {
    const { cluster, access, clock } = this.#options
    const checked = checkToken(text, cluster, access.secrets(), clock.wallMs())
    if ('refused' in checked) return { refused: CAUSES.get(checked.refused) ?? `${INVALID_PROOF}: ${checked.refused}` }
    const { name, peer: isForPeers, issuedAt, expiresAt } = checked.token
    const nowS = clock.wallMs() / 1_000
    for (const [used, endS] of this.#used) if (endS <= nowS) this.#used.delete(used)
    const isOfPeer = isForPeers && name.startsWith(`${peer}/`) && expiresAt - issuedAt <= TOKEN_SECONDS
    if (!isOfPeer) return { refused: `${INVALID_PROOF}: it was not made for a link of that node` }
    if (this.#used.has(name)) return { refused: `${INVALID_PROOF}: it was used before` }
    this.#used.set(name, expiresAt)
    return { secretId: checked.secretId }
  }
}
