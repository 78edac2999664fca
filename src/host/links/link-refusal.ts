/**
 * The rules by which a node refuses a link. Both nodes need a secret in common if the cluster has one. Two nodes link
 * only if their clusters have one name and a common founder, or if a seed address led from one to the other.
 */

import { type Access, accepts } from '../../access/secret.ts'
import { hasCommon } from '../../core/lifecycle/cluster-identity.ts'
import { nameOf, type OriginId } from '../../core/model/origin.ts'
import { type Link, REFUSED } from '../../core/ports.ts'
import { STRICT_FEATURES, type StrictFeature } from '../../core/protocol/features.ts'
import type { Heartbeat } from '../../core/protocol/message.ts'
import type { PeerHello } from '../../wire/peer/codec.ts'
import { parseFeatures } from '../../wire/peer/hello-features.ts'

/** Why this node dials an address, and which node should answer there. */
export interface DialPurpose {
  /** The address is a configured seed. Only such a link may connect two clusters. */
  readonly isSeed: boolean
  /** The member that announced the address. Another node may have it by now, so the link waits for its hello. */
  readonly member?: string | undefined
  /** The link waits for the hello, and closes without one of its own if this returns false for the peer. */
  readonly isWanted?: ((peer: string, run: OriginId) => boolean) | undefined
}

/** The state of this node that decides about its links. */
export interface OwnNode {
  heartbeat(): Heartbeat
  /** The founders of this node's cluster; see `Replica.founders`. */
  founders(): readonly OriginId[] | undefined
  /** Whether this node has entries that older versions cannot hold. */
  hasHeld(feature: StrictFeature): boolean
}

/** For the refusal of a peer without the feature: the reason that it gets, and the values that it cannot hold. */
const FEATURE_WORDS: Readonly<Record<StrictFeature, readonly [reason: string, values: string]>> = {
  touch: ['this cluster uses touch, which needs a newer version', 'touched values'],
  values: ['this cluster has merged values, which need a newer version', 'merged values'],
}

/** `reason` goes to the peer, and `outcome` to the dialer. The log has `text` once for each `subject`. */
type Refusal = Record<'reason' | 'outcome' | 'subject' | 'text', string> & { readonly fields: object }

/** The part of a connection that the rules need. `dialled`: the address, if this node has dialled it. */
interface Candidate {
  readonly link: Link
  readonly dialled: string | undefined
  /** The secret that the peer has proved. */
  readonly secretId: string | undefined
  readonly purpose: DialPurpose
}

/**
 * Whether the peer has a secret in common with this node, or needs none. The transport checks the nodes that it dials.
 */
export function hasProof({ dialled, secretId }: Pick<Candidate, 'dialled' | 'secretId'>, access: Access): boolean {
  return dialled !== undefined || accepts(access.secrets(), secretId)
}

/** Whether the secret of an open link is still valid. The other side of a `wss://` address follows its own secrets. */
export function isProofValid(candidate: Pick<Candidate, 'dialled' | 'secretId' | 'link'>, access: Access): boolean {
  const { dialled, secretId, link } = candidate
  return dialled?.startsWith('wss:') === true || accepts(access.secrets(), secretId ?? link.secretId)
}

/** Judges the first hello of a peer. */
export function refusalOf(
  { cluster, heartbeat, features }: PeerHello,
  candidate: Candidate,
  own: OwnNode & { readonly cluster: string; readonly access: Access },
): Refusal | undefined {
  const { link, purpose } = candidate
  const name = nameOf(heartbeat.origin)
  if (!hasProof(candidate, own.access))
    return {
      reason: `${REFUSED}the cluster has a secret, and this node has none`,
      outcome: 'it has no secret',
      // A stranger could fill the log with names.
      subject: `${hostOf(link.remote)} without a secret`,
      text: 'Refused a link to a node without the secret of the cluster',
      fields: {},
    }
  if (cluster !== own.cluster)
    return {
      reason: `this is cluster ${own.cluster}`,
      outcome: `it belongs to cluster ${cluster}`,
      subject: `${name} of ${cluster}`,
      text: 'Refused a link to a node of another cluster',
      fields: { theirs: cluster, mine: own.cluster },
    }
  const lacked = STRICT_FEATURES.find((feature) => own.hasHeld(feature) && !features.includes(feature))
  if (lacked !== undefined) {
    const [reason, values] = FEATURE_WORDS[lacked]
    const text = `Refused a link to a node of an older version, which cannot hold ${values}: upgrade it`
    return { reason, outcome: 'it has an older version', subject: `${name} without ${values}`, text, fields: {} }
  }
  const { founders, isSeedDial } = parseFeatures(features)
  const ownFounders = own.founders()
  const { isSeed, member } = purpose
  const isKnownCluster = founders !== undefined && ownFounders !== undefined
  const isSameCluster = isKnownCluster && hasCommon(ownFounders, founders)
  const isForeign = !isSeed && !isSeedDial && isKnownCluster && !isSameCluster
  if (!isForeign && (member === undefined || member === name || isSameCluster)) return undefined
  return {
    reason: 'this is another cluster with the same name',
    outcome: `${name} answers there, a node of another cluster`,
    subject: `${name} at ${hostOf(link.remote)}`,
    text: isForeign
      ? 'Refused a link to a node of another cluster with the same name; only a seed address joins two clusters'
      : 'Another node has the address of a member',
    fields: { member },
  }
}

/** The host in `host:port`. The port of an incoming connection changes each time. */
export function hostOf(remote: string): string {
  return remote.replace(/:\d+$/, '')
}
