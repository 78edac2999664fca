/**
 * Authenticates peers on `wss://` links. Their TLS uses a certificate or ends at a proxy, so it does not prove
 * knowledge of the cluster's secret. The dialling node therefore sends a single-use token that is valid for a minute.
 */

import type { Access } from '../../access/secret.ts'
import { checkToken, signToken } from '../../access/token.ts'
import type { Clock } from '../../core/ports.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'

const TOKEN_SECONDS = 60
const RIGHTS = { read: [], write: [], status: false, admin: false, peer: true }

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
    const { cluster, access, clock, heartbeat } = this.#options
    const [secret] = access.secrets().all
    if (secret === undefined || !address.startsWith('wss:')) return undefined
    const issuedAt = Math.floor(clock.wallMs() / 1_000)
    const times = { issuedAt, firstIssuedAt: issuedAt, expiresAt: issuedAt + TOKEN_SECONDS }
    // Each token has a unique name, which begins with the name of the node.
    const name = `${heartbeat().origin}/${++this.#made}`
    return signToken({ name, ...RIGHTS, ...times }, cluster, secret)
  }

  /**
   * Validates and consumes a token of this peer. Returns the id of the secret that signed it; `undefined` if it is
   * invalid.
   */
  secretIdOf(text: string, peer: string): string | undefined {
    const { cluster, access, clock } = this.#options
    const checked = checkToken(text, cluster, access.secrets(), clock.wallMs())
    if ('refused' in checked) return undefined
    const { name, peer: isForPeers, issuedAt, expiresAt } = checked.token
    const nowS = clock.wallMs() / 1_000
    for (const [used, endS] of this.#used) if (endS <= nowS) this.#used.delete(used)
    const isOfPeer = isForPeers && name.startsWith(`${peer}/`) && expiresAt - issuedAt <= TOKEN_SECONDS
    if (!isOfPeer || this.#used.has(name)) return undefined
    this.#used.set(name, expiresAt)
    return checked.secretId
  }
}
