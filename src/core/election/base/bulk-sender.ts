/**
 * Sends the messages that contain all promises of a seat. They can have megabytes, and are requested again until they
 * have arrived, so their repetitions would fill a slow line and delay the renewals of leases.
 */

import type { Install, Promised, Recalled, SnapshotAnswer } from '../../protocol/election-message.ts'
import type { Now } from '../../protocol/step.ts'
import type { ElectionPorts } from './election-ports.ts'
import { PREVIOUS_PROMISED_MAX, runsPreviousRelease } from './previous-release.ts'
import { bytesOf, MIB } from './state-limits.ts'

/** The numbers of one promise on the wire. */
const PROMISE_BYTES = 32
/** A smaller message is repeated whenever it is requested. */
const BULK_BYTES_MIN = MIB / 4
/** A line of this speed has delivered a message before it is repeated. */
const BYTES_PER_MS = 250
/** Leaves a quarter of a frame to the version vector. */
const BULK_BYTES_MAX = 24 * MIB
/** The interval between two warnings. */
const WARN_EVERY_MS = 60_000

type Bulk = Recalled | SnapshotAnswer | Install

export function transferBytesOf(promised: readonly Promised[]): number {
  return promised.reduce((sum, one) => sum + PROMISE_BYTES + bytesOf(one), 0)
}

export class BulkSender {
  readonly #ports: ElectionPorts
  /** By receiver: the large message that may still be on its way. */
  readonly #sent = new Map<string, { readonly subject: string; readonly untilMs: number }>()
  #warnDueMs = Number.NEGATIVE_INFINITY

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  /** Whether a message with this subject has been sent so recently that another one would only queue behind it. */
  isUnderWay(to: string, subject: string, { monoMs }: Now): boolean {
    const sent = this.#sent.get(to)
    return sent?.subject === subject && monoMs < sent.untilMs
  }

  /** Returns false if the message must not be sent, because its receiver would close the link. */
  admit(to: string, subject: string, message: Bulk, now: Now): boolean {
    const { monoMs } = now
    const promised = message.kind === 'recalled' ? message.promised : message.snapshot.leases
    const bytes = transferBytesOf(promised)
    const isTooLarge = !this.admitsCount(to, promised.length, now) || bytes > BULK_BYTES_MAX
    for (const [node, { untilMs }] of this.#sent) if (monoMs >= untilMs) this.#sent.delete(node)
    if (bytes >= BULK_BYTES_MIN) this.#sent.set(to, { subject, untilMs: monoMs + bytes / BYTES_PER_MS })
    if (isTooLarge) this.#warn(to, promised.length, monoMs)
    return !isTooLarge
  }

  /** Whether the node can decode this many promises. */
  admitsCount(to: string, count: number, { monoMs }: Now): boolean {
    const isTooMany = count > PREVIOUS_PROMISED_MAX && runsPreviousRelease(this.#ports, to)
    if (isTooMany) this.#warn(to, count, monoMs)
    return !isTooMany
  }

  /** Messages on the former link may have been lost. */
  linked(peer: string): void {
    this.#sent.delete(peer)
  }

  #warn(node: string, leases: number, monoMs: number): void {
    if (monoMs < this.#warnDueMs) return
    this.#warnDueMs = monoMs + WARN_EVERY_MS
    const advice = runsPreviousRelease(this.#ports, node) ? 'upgrade it' : 'delete some with `hearsay lease-states del`'
    const text = `A node cannot vote, because the saved states of leases are too many for it: ${advice}`
    this.#ports.node.effects.log('warn', { node, leases }, text)
  }
}
