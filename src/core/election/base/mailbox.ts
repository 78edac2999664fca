/**
 * The messages about leases that this node sends. Some of them wait: for the disk, if they promise what it must hold, or for
 * the link to a voter. The node reads those to itself when it has done with the present one.
 */

import type { ReplicaContext } from '../../context/replica-context.ts'
import type { ElectionMessage, ReconfigurationMessage, Release } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import { LEASE_MS_MAX, type PeerFacts } from './election-ports.ts'

/** Released leases that wait for the link to a voter, ms and number. */
const RELEASED_MS = LEASE_MS_MAX
const RELEASED_MAX = 1_000

/** The next list of voters gets the releases of this time again, ms. It is longer than the voters stay frozen. */
const RECENT_MS = 10_000

/** Nodes of older versions close a link on which one of these arrives. */
const RECONFIGURATION_KINDS: Readonly<Record<ReconfigurationMessage['kind'], true>> = {
  invite: true,
  accepted: true,
  snapshotQuery: true,
  snapshot: true,
  install: true,
  installed: true,
  standing: true,
}

interface Released {
  readonly to: string
  readonly message: ElectionMessage
  readonly untilMs: number
}

export class Mailbox {
  readonly #node: ReplicaContext
  readonly #peers: PeerFacts
  readonly #receive: (from: string, message: ElectionMessage, now: Now) => void
  readonly #toSelf: ElectionMessage[] = []
  /** Steps that wait for the disk, each with the index of a log record. Invariant: the indexes never fall. */
  readonly #afterDisk: { readonly index: number; readonly call: (now: Now) => void }[] = []
  /** The disk holds the log up to this index. */
  #durable = 0
  #released: Released[] = []
  /** By attempt, the oldest first. At most `RELEASED_MAX`. */
  readonly #recentReleases = new Map<number, { readonly release: Release; readonly untilMs: number }>()
  /** The monotonic clock at the latest step. */
  #monoMs = 0
  #isDraining = false

  constructor(
    node: ReplicaContext,
    peers: PeerFacts,
    receive: (from: string, message: ElectionMessage, now: Now) => void,
  ) {
    this.#node = node
    this.#peers = peers
    this.#receive = receive
  }

  send(to: string, message: ElectionMessage): void {
    if (message.kind === 'release') this.#noteRelease(message)
    this.#deliver(to, message)
  }

  /** The rule `repeat`: the snapshot that these voters begin with may be older than a release. */
  repeatReleases(voters: readonly string[]): void {
    for (const { release } of this.#recentReleases.values()) for (const voter of voters) this.#deliver(voter, release)
  }

  #noteRelease(release: Release): void {
    const recent = this.#recentReleases
    if (recent.has(release.attempt)) return
    const [oldest] = recent.keys()
    if (oldest !== undefined && recent.size >= RELEASED_MAX) recent.delete(oldest)
    recent.set(release.attempt, { release: { ...release, ticket: undefined }, untilMs: this.#monoMs + RECENT_MS })
  }

  #deliver(to: string, message: ElectionMessage): void {
    if (message.kind in RECONFIGURATION_KINDS && this.#peers.featureSupport.lacks(to, 'reconfigure')) return
    const { options, effects, linked } = this.#node
    if (to === options.name) this.#toSelf.push(message)
    else if (linked.has(to)) effects.send([to], { kind: 'election', message })
    else {
      // In a large cluster only some members are linked.
      effects.dial(to)
      if (message.kind === 'release' && this.#released.length < RELEASED_MAX)
        this.#released.push({ to, message, untilMs: this.#monoMs + RELEASED_MS })
    }
  }

  /** Calls back when the disk holds the log up to this index. */
  afterDisk(index: number, call: (now: Now) => void): void {
    const at = this.#afterDisk.findLastIndex((waiting) => waiting.index <= index)
    this.#afterDisk.splice(at + 1, 0, { index, call })
  }

  /** The disk holds the log up to this index. Returns whether a step has waited for the disk. */
  durable(index: number): boolean {
    this.#durable = index
    return this.#afterDisk.length > 0
  }

  linked(peer: string, { monoMs }: Now): void {
    const released = this.#released
    this.#released = released.filter(({ to }) => to !== peer)
    for (const { to, message, untilMs } of released) if (to === peer && monoMs < untilMs) this.#deliver(to, message)
  }

  /** Reads the messages of this node to itself, and takes the steps that need not wait any more. */
  drain(now: Now): void {
    this.#monoMs = now.monoMs
    if (this.#isDraining) return
    this.#isDraining = true
    for (;;) {
      const message = this.#toSelf.shift()
      if (message !== undefined) this.#receive(this.#node.options.name, message, now)
      else if ((this.#afterDisk[0]?.index ?? Number.POSITIVE_INFINITY) <= this.#durable)
        this.#afterDisk.shift()?.call(now)
      else break
    }
    this.#isDraining = false
  }

  tick({ monoMs }: Now): void {
    if (this.#released.length > 0) this.#released = this.#released.filter(({ untilMs }) => monoMs < untilMs)
    for (const [attempt, { untilMs }] of this.#recentReleases) {
      if (monoMs < untilMs) break
      this.#recentReleases.delete(attempt)
    }
  }
}
