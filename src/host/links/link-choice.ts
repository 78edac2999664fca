/**
 * Chooses the link that carries the messages of a peer. If two nodes dial each other concurrently, they keep the link
 * dialled by the node with the smaller name. A link from another process with the peer's name waits until the current
 * link closes, so a duplicate node never disconnects the one that is serving.
 */

import type { Heartbeat, Message } from '../../core/protocol/message.ts'

/** How many messages are buffered for a waiting link until it takes over. Further ones are dropped. */
const WAITING_MESSAGES_MAX = 64

/** A link whose peer has sent its hello. */
export interface PeerLink {
  /** The dialled address; `undefined` for an incoming link. */
  readonly dialled: string | undefined
  /** The latest heartbeat of the peer. Its origin distinguishes processes with the same name. */
  heartbeat: Heartbeat
  /** This side has begun to close the link, and waits for the other side to confirm. */
  isClosing: boolean
}

interface LinkChoiceEvents<Link> {
  /** Closes a link because another link to the same peer is preferred. */
  close(link: Link): void
  /** `link` replaces `previous` as the link to this peer. */
  changed(peer: string, link: Link | undefined, previous: Link | undefined): void
  message(peer: string, link: Link, message: Message): void
  /** Another process with the peer's name has connected while `current` is open. */
  contested(peer: string, current: Link): void
  /** Notifies the process at the other end of `link` of another run with the same name. */
  duplicate(link: Link, heartbeat: Heartbeat): void
}

export class LinkChoice<Link extends PeerLink> {
  /** Peer → the link that carries its messages. */
  readonly current: Map<string, Link> = new Map()
  readonly #waiting = new Map<string, { readonly link: Link; readonly messages: Message[] }>()
  readonly #name: string
  readonly #events: LinkChoiceEvents<Link>

  constructor(name: string, events: LinkChoiceEvents<Link>) {
    this.#name = name
    this.#events = events
  }

  /** Decides whether a new link carries the messages of the peer, waits, or closes. */
  add(peer: string, link: Link): void {
    const current = this.current.get(peer)
    const mustWait = current !== undefined && !current.isClosing && !isSameProcess(current, link)
    const rival = mustWait ? this.#waiting.get(peer)?.link : current
    if (rival !== undefined) {
      const isPreferred = this.#isPreferred(peer, link, rival)
      this.#events.close(isPreferred ? rival : link)
      if (!isPreferred) return
    }
    if (mustWait) {
      this.#waiting.set(peer, { link, messages: [] })
      this.#events.contested(peer, current)
      this.#introduce(peer)
    } else this.#use(peer, link)
  }

  /** Delivers a message from the current link, or buffers one from a waiting link. */
  receive(peer: string, link: Link, message: Message): void {
    const isNewRun = message.heartbeat.origin !== link.heartbeat.origin
    link.heartbeat = message.heartbeat
    if (isNewRun) this.#introduce(peer)
    const waiting = this.#waiting.get(peer)
    if (this.current.get(peer) === link) this.#events.message(peer, link, message)
    else if (waiting?.link === link && waiting.messages.length < WAITING_MESSAGES_MAX) waiting.messages.push(message)
  }

  /** The link has ended. A waiting one takes over. */
  remove(peer: string, link: Link): void {
    const waiting = this.#waiting.get(peer)
    if (waiting?.link === link) this.#waiting.delete(peer)
    if (this.current.get(peer) !== link) return
    if (waiting === undefined || waiting.link.isClosing) {
      this.current.delete(peer)
      this.#events.changed(peer, undefined, link)
      return
    }
    this.#waiting.delete(peer)
    this.#use(peer, waiting.link)
    for (const message of waiting.messages) this.#events.message(peer, waiting.link, message)
  }

  #use(peer: string, link: Link): void {
    const previous = this.current.get(peer)
    this.current.set(peer, link)
    this.#events.changed(peer, link, previous)
  }

  /**
   * Notifies two processes with the same name of each other, so that one of them stops. They may have no direct
   * connection.
   */
  #introduce(peer: string): void {
    const current = this.current.get(peer)
    const waiting = this.#waiting.get(peer)?.link
    if (current === undefined || waiting === undefined) return
    this.#events.duplicate(current, waiting.heartbeat)
    this.#events.duplicate(waiting, current.heartbeat)
  }

  /**
   * Both sides must choose the same link: the one that the smaller name dialled. Of two links by the same dialler, the
   * later wins.
   */
  #isPreferred(peer: string, candidate: Link, existing: Link): boolean {
    if (existing.isClosing || !isSameProcess(candidate, existing)) return true
    const dialledHere = candidate.dialled !== undefined
    if (dialledHere === (existing.dialled !== undefined)) return true
    return dialledHere === this.#name < peer
  }
}

function isSameProcess(one: PeerLink, other: PeerLink): boolean {
  return one.heartbeat.origin === other.heartbeat.origin
}
