/**
 * I40: a subscriber receives a message at most once, and a `gap` wherever it may have missed one that reached its node. A
 * node delivers a message only when it has the writes that were visible on the publisher's node, or a minute later.
 */

import type { ChannelEvent } from '../../../src/client/store/store.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { VectorEntries } from '../../../src/core/model/version-vector.ts'
import type { Host } from '../../../src/host/host.ts'
import type { Serial } from '../../../src/host/messages/signals.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Subscriber } from '../../history/history.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

/** The minimum true time that a message waits for the preceding writes: a minute on a clock that is 20 % fast. */
const WAIT_MS = 60_000 / 1.2

interface Message {
  readonly serial: Serial
  readonly channel: string
  readonly text: string
}

interface Publication {
  readonly node: string
  readonly atMs: number
  /** The latest writes that were visible on that node. */
  readonly visible: VectorEntries
  readonly serial: Serial
}

interface Received {
  readonly texts: Set<string>
  /** The latest message, unless a gap has followed it. */
  previous: string | undefined
  /** The messages before the latest gap. */
  beforeGap: readonly string[]
}

export class Messages extends SceneChecker implements Checker {
  readonly id = 'I40'
  readonly rule =
    'a subscriber receives a message at most once, after the writes before it, and a gap where its connection lost messages'
  readonly handles: Handles = {}
  /** By the text of the message, which is unique in a run. */
  readonly #publications = new Map<string, Publication>()
  /** Process → the messages that it has delivered, in their order. */
  readonly #delivered = new Map<Host, Message[]>()
  readonly #received = new Map<Subscriber, Received>()
  /** An error in the loop of a subscriber would not end the run, so the next sample reports it. */
  #finding: string | undefined

  replayed(node: SimNode): void {
    const { host } = node
    if (host === undefined || !this.scene.plan.features?.includes('messages') || this.#delivered.has(host)) return
    const delivered: Message[] = []
    this.#delivered.set(host, delivered)
    host.messages.listen(({ channel, payload }, serial) => {
      const message = { serial, channel, text: Buffer.from(payload).toString() }
      this.#checkDelivery(node, host, message, delivered)
      delivered.push(message)
      return 0
    })
  }

  messageReceived(subscriber: Subscriber, event: ChannelEvent<string>): void {
    this.#finding ??= this.#faultOfReceipt(subscriber, event)
  }

  sample(): void {
    if (this.#finding !== undefined) throw this.broken(this.#finding)
  }

  /** The publisher's node is the first that delivers a message. */
  #checkDelivery(
    { name, nodeName }: SimNode,
    host: Host,
    { serial, text }: Message,
    delivered: readonly Message[],
  ): void {
    const { nowMs } = this.scene.world
    if (delivered.some((message) => message.text === text)) throw this.broken(`${name} delivers "${text}" twice`)
    // A process that I45 starts at the end of the run is not observed, so what was visible there is unknown.
    const isUnobserved = !this.#publications.has(text) && nameOf(serial.author) !== nodeName
    if (isUnobserved && this.scene.phase === 'last') return
    const publish = (): Publication => ({
      node: name,
      atMs: nowMs,
      serial,
      visible: host.replica.coverage.latestWrites.toEntries(),
    })
    const { node, atMs, visible } = this.#publications.getOrInsertComputed(text, publish)
    const missing = visible.find((write) => !host.covers([write]))
    if (missing === undefined || node === name || nowMs - atMs >= WAIT_MS) return
    if (this.isExempt('messageAtFullDisk', !host.isReplicating)) return
    throw this.broken(
      `${name} delivers "${text}", but lacks the write of ${missing[0]} at ${missing[1]}, which was visible at ${node}`,
    )
  }

  #faultOfReceipt(subscriber: Subscriber, event: ChannelEvent<string>): string | undefined {
    const { name, prefix } = subscriber
    const received = this.#received.getOrInsertComputed(subscriber, () => ({
      texts: new Set<string>(),
      previous: undefined,
      beforeGap: [],
    }))
    const { previous, texts } = received
    received.previous = event.type === 'gap' ? undefined : event.value
    if (event.type === 'gap') {
      received.beforeGap = [...texts]
      return undefined
    }
    const { channel, value: text } = event
    if (!this.#publications.has(text) || !channel.startsWith(prefix))
      return `${name} receives "${text}" on ${channel}, which nobody has published below "${prefix}"`
    if (texts.has(text)) return `${name} receives "${text}" twice`
    texts.add(text)
    if (previous === undefined || this.#areAdjacent(prefix, previous, text, received)) return undefined
    return `${name} receives "${previous}" and "${text}" without a gap, but no node delivered them in a row`
  }

  /**
   * Whether some node delivered the two messages consecutively. It may have delivered late messages in between that an
   * earlier gap accounts for, because they were published before one that the subscriber had already received.
   */
  #areAdjacent(prefix: string, first: string, second: string, { beforeGap }: Received): boolean {
    const earlier = beforeGap.flatMap((text) => this.#publications.get(text)?.serial ?? [])
    const isLate = ({ serial }: Message): boolean =>
      earlier.some(({ author, number }) => author === serial.author && number >= serial.number)
    return [...this.#delivered.values()].some((messages) => {
      const from = messages.findIndex(({ text }) => text === first)
      const to = messages.findIndex(({ text }) => text === second)
      const skipped = messages.slice(from + 1, to).filter(({ channel }) => channel.startsWith(prefix))
      return from >= 0 && to > from && skipped.every(isLate)
    })
  }
}
