/**
 * Lets a process of the current code imitate an earlier release, by removing the later features from the hellos and
 * envelopes on its links. It does so in both directions: others then treat the node as an older one, and the node
 * treats all its peers as older ones, so that it uses none of these features itself.
 *
 * I54: no frame that needs a later feature reaches the node, which the real release would refuse or misread. Nor does
 * the node send one to a peer, which would make the imitation unfaithful.
 */

import type { Link, LinkEvents } from '../../src/core/ports.ts'
import {
  FEATURE_TABLE,
  type FeatureWord,
  featuresFor,
  isKnownTo,
  type ReleaseName,
} from '../../src/core/protocol/features.ts'
import { decodeClientFrame, decodeNodeFrame, encodeNodeFrame } from '../../src/wire/client/codec.ts'
import type { NodeMessage } from '../../src/wire/client/messages.ts'
import { PeerError } from '../../src/wire/encoding/peer-error.ts'
import { decodePeerFrame, encodeMessage, encodePeerHello } from '../../src/wire/peer/codec.ts'
import { formatFeatures, parseFeatures } from '../../src/wire/peer/hello-features.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import { type Need, needsOfBody, needsOfRequest, needsOfSignal } from './needed-features.ts'

export const ONLY_ANNOUNCED_FEATURES: Invariant = {
  id: 'I54',
  rule: 'a node of an earlier release receives no message or field that it has not announced',
}

/** Nodes that imitate an earlier release. */
export interface OlderNodes {
  readonly nodes: readonly string[]
  readonly release: ReleaseName
  /** Restarts before this time keep the release, ms. By default the first restart of a node upgrades it. */
  readonly untilMs?: number
}

type Direction = 'receives' | 'sends'

export class OlderRelease {
  readonly name: ReleaseName
  readonly #node: string

  constructor(name: ReleaseName, node: string) {
    this.name = name
    this.#node = node
  }

  knows(feature: FeatureWord): boolean {
    return isKnownTo(this.name, feature)
  }

  /** From now on, filters the frames that the node sends to this peer. */
  filterSentToPeer(link: Link): void {
    filterSent(link, (frame) => this.#peerFrame(frame, 'sends', link.remote))
  }

  filterReceivedFromPeer(events: LinkEvents, peer: string): LinkEvents {
    return filterReceived(events, (frame) => this.#peerFrame(frame, 'receives', peer))
  }

  /** Opens the session of a client with `serve`. Returns its events. */
  serveClient(link: Link, serve: (link: Link) => LinkEvents): LinkEvents {
    filterSent(link, (frame) => this.#replyFrame(frame))
    return filterReceived(serve(link), (frame) => {
      const requests = unlessCorrupt(() => decodeClientFrame(frame)) ?? []
      for (const request of requests) this.#check(needsOfRequest(request), 'receives', link.remote)
      return frame
    })
  }

  #peerFrame(frame: Uint8Array, direction: Direction, peer: string): Uint8Array {
    const decoded = unlessCorrupt(() => decodePeerFrame(frame))
    if (decoded === undefined) return frame
    if ('kind' in decoded) {
      if (decoded.kind === 'hello') return encodePeerHello({ ...decoded, features: this.#knownWords(decoded.features) })
      this.#check(needsOfSignal(decoded), direction, peer)
      return frame
    }
    const { heartbeat, body } = decoded
    this.#check(needsOfBody(body), direction, peer)
    // A relay does not change the facts of the author, and the receiver hides them for itself if it must.
    const isForwarded = body.kind === 'envelope' && body.message.heartbeat.origin !== heartbeat.origin
    if (body.kind !== 'envelope' || isForwarded !== (direction === 'receives')) return frame
    const hello = { ...body.hello, features: body.hello.features.filter((feature) => this.knows(feature)) }
    return encodeMessage({ heartbeat, body: { ...body, hello } })
  }

  /** Keeps the founders and the other facts, which are no features. */
  #knownWords(words: readonly string[]): readonly string[] {
    return words.flatMap((word) => {
      const features = parseFeatures([word]).filter(isFeatureWord)
      return features.length === 0 ? word : formatFeatures(features.filter((feature) => this.knows(feature)))
    })
  }

  #replyFrame(frame: Uint8Array): Uint8Array {
    const messages = decodeNodeFrame(frame)
    if (!messages.some(({ kind }) => kind === 'hello' || kind === 'report')) return frame
    return encodeNodeFrame(...messages.map((message) => this.#olderReply(message)))
  }

  #olderReply(message: NodeMessage): NodeMessage {
    if (message.kind === 'hello') return { ...message, features: formatFeatures(featuresFor('clients', this.name)) }
    if (message.kind !== 'report' || !Array.isArray(message.report) || this.knows('resumeLease')) return message
    // Only the events of leases have these fields.
    return { ...message, report: message.report.map(({ attempt, isTaken, ...older }) => older) }
  }

  #check(needs: Iterable<Need>, direction: Direction, other: string): void {
    for (const { what, feature } of needs) {
      if (this.knows(feature)) continue
      const event = `${direction} ${what} ${direction === 'sends' ? 'to' : 'from'} ${other}`
      const finding = `${this.#node} runs ${this.name}, which lacks the feature ${feature}, but ${event}`
      throw new Violation(ONLY_ANNOUNCED_FEATURES, finding)
    }
  }
}

type Filter = (frame: Uint8Array) => Uint8Array

function filterSent(link: Link, filter: Filter): void {
  const send = link.send.bind(link)
  link.send = (frame) => send(filter(frame))
}

function filterReceived(events: LinkEvents, filter: Filter): LinkEvents {
  return {
    opened: () => events.opened(),
    frame: (frame) => events.frame(filter(frame)),
    drained: () => events.drained(),
    closed: (reason) => events.closed(reason),
  }
}

/** A fault may have damaged the frame. The node then refuses it by itself. */
function unlessCorrupt<Decoded>(decode: () => Decoded): Decoded | undefined {
  try {
    return decode()
  } catch (error) {
    if (error instanceof PeerError) return undefined
    throw error
  }
}

function isFeatureWord(word: string): word is FeatureWord {
  return Object.hasOwn(FEATURE_TABLE, word)
}
