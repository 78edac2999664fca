/**
 * Decides whether to refuse a link. If the cluster has a secret, both nodes must share one. Their clusters must have
 * the same name, and also a common founder unless one node dialled the other as a seed. A peer must also be able
 * to store this node's entries, which can change while the link is open.
 */

import { type Access, accepts } from '../../access/secret.ts'
import { hasCommon } from '../../core/lifecycle/cluster-identity.ts'
import { LACKS_SECRET } from '../../core/membership/dial-reasons.ts'
import { MEMBERS_MAX, NO_ROOM_FOR_MEMBER } from '../../core/membership/member-table.ts'
import type { WrittenEntry } from '../../core/model/entry.ts'
import { isHiddenKey } from '../../core/model/hidden-key.ts'
import { nameOf, type OriginId } from '../../core/model/origin.ts'
import { type Link, REFUSED } from '../../core/ports.ts'
import { STRICT_FEATURES, type StrictFeature } from '../../core/protocol/features.ts'
import type { Body, Heartbeat } from '../../core/protocol/message.ts'
import type { PeerHello } from '../../wire/peer/codec.ts'
import { type PeerWords, parsePeerWords } from '../../wire/peer/hello-features.ts'

/** Why this node dials an address, and which node should answer there. */
export interface DialPurpose {
  /** The address is a configured seed. Only such a link may connect two clusters. */
  readonly isSeed: boolean
  /**
   * The member that announced the address. Another node may be using it by now, so the other side must send its hello
   * first.
   */
  readonly member?: string | undefined
  /**
   * If set, the other side must send its hello first. If this returns false, the link closes without a hello from this
   * side.
   */
  readonly isWanted?: ((peer: string, run: OriginId) => boolean) | undefined
}

/** The state of this node that determines which links it accepts. */
export interface OwnNode {
  heartbeat(): Heartbeat
  /** The founders of this node's cluster; see `Startup.founders`. */
  founders(): readonly OriginId[] | undefined
  /** Whether this node has stored entries that versions without this feature cannot store. */
  hasHeld(feature: StrictFeature): boolean
  /** Whether a node of this name is a member, or can become one. */
  hasRoomFor(name: string): boolean
}

/**
 * Texts for refusing a peer that lacks a feature: the reason sent to it, and the kind of values that it cannot store.
 */
const FEATURE_WORDS: Readonly<Record<StrictFeature, readonly [reason: string, values: string]>> = {
  touch: ['this cluster uses touch, which needs a newer version', 'touched values'],
  values: ['this cluster has merged values, which need a newer version', 'merged values'],
}

/** `reason` is sent to the peer, and `outcome` is passed to the dialer. `text` is logged once per `subject`. */
export type Refusal = Record<'reason' | 'outcome' | 'subject' | 'text', string> & { readonly fields: object }

/** The part of a connection that the rules need. `dialled`: the address, if this node has dialled it. */
interface Candidate {
  readonly link: Link
  readonly dialled: string | undefined
  /** The secret with which the peer has authenticated. */
  readonly secretId: string | undefined
  readonly purpose: DialPurpose
}

/**
 * Whether the peer has a secret in common with this node, or needs none. The transport checks the nodes that it dials.
 */
export function hasProof({ dialled, secretId }: Pick<Candidate, 'dialled' | 'secretId'>, access: Access): boolean {
  return dialled !== undefined || accepts(access.secrets(), secretId)
}

/**
 * Whether the secret of an open link is still valid. For a link dialled to a `wss://` address, the other side checks
 * that.
 */
export function isProofValid(candidate: Pick<Candidate, 'dialled' | 'secretId' | 'link'>, access: Access): boolean {
  const { dialled, secretId, link } = candidate
  return dialled?.startsWith('wss:') === true || accepts(access.secrets(), secretId ?? link.secretId)
}

/**
 * The rule `shielded`: refuses a peer that could not store the entries of this node, or those in `outgoing`. A node also
 * passes on entries that it has never stored, such as a relayed touch of a value that it has already replaced.
 */
export function refusalOfVersion(
  peer: string,
  features: PeerWords,
  own: OwnNode,
  outgoing?: Body,
): Refusal | undefined {
  for (const feature of STRICT_FEATURES) {
    if (features.has(feature)) continue
    const entries = outgoing !== undefined && 'entries' in outgoing ? outgoing.entries : []
    const isNeeded = own.hasHeld(feature) || entries.some((entry) => needsFeature(entry, feature))
    if (!isNeeded) continue
    const [reason, values] = FEATURE_WORDS[feature]
    const text = `Refused a link to a node of an older version, which cannot hold ${values}: upgrade it`
    return { reason, outcome: 'it has an older version', subject: `${peer} without ${values}`, text, fields: {} }
  }
  return undefined
}

function needsFeature({ key, renews }: WrittenEntry, feature: StrictFeature): boolean {
  return feature === 'touch' ? renews !== undefined : isHiddenKey(key)
}

/** Refuses a peer whose proof has failed for this reason. */
export function refusalOfProof(reason: string, { remote }: Link): Refusal {
  const text = 'Refused a link to a node that could not authenticate'
  return { reason: REFUSED + reason, outcome: reason, subject: `${hostOf(remote)} ${reason}`, text, fields: { reason } }
}

/** Validates the first hello of a peer. Returns `undefined` if the link is accepted. */
export function refusalOf(
  { cluster, heartbeat, features }: PeerHello,
  candidate: Candidate,
  own: OwnNode & { readonly cluster: string; readonly access: Access },
): Refusal | undefined {
  const { link, purpose } = candidate
  const name = nameOf(heartbeat.origin)
  if (!hasProof(candidate, own.access))
    return {
      reason: REFUSED + LACKS_SECRET,
      outcome: 'it has no secret',
      // The subject omits the name, or an unauthenticated peer could flood the log by varying it.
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
  const { founders, isSeedDial, announced } = parsePeerWords(features)
  const tooOld = refusalOfVersion(name, announced, own)
  if (tooOld !== undefined) return tooOld
  if (!own.hasRoomFor(name))
    return {
      reason: REFUSED + NO_ROOM_FOR_MEMBER,
      outcome: NO_ROOM_FOR_MEMBER,
      subject: 'too many members',
      text: `Refused a link to a new member: this node knows ${MEMBERS_MAX} already. Forget members that will not return`,
      fields: {},
    }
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
