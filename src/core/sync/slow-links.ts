/**
 * The rule `slow`: detects a member that cannot catch up, because the cluster writes more than its link carries. Only
 * the responder of an exchange knows both rates, so it measures them and tells the requester.
 */

import type { ReplicaContext } from '../membership/replica-context.ts'
import { encodedSize, type WrittenEntry } from '../model/entry.ts'
import { nameOf } from '../model/origin.ts'
import type { Push, SlowLink } from '../protocol/message.ts'
import type { SlowLinkReport } from '../protocol/report.ts'

/** The rates are averages over at least this much of one exchange, ms. */
const MEASURED_MS = 8_000
/** A report ends unless a measurement confirms it within this time, ms. */
const REPORTED_MS = 30_000

const SLOW_TEXT =
  'A member cannot catch up, because the cluster writes faster than that member receives. Write less, or give it a faster link or machine'
const RECOVERED_TEXT = 'A link is no longer slower than the writes'

interface Measurement {
  readonly exchange: number
  readonly beganMs: number
  sentBytes: number
  writtenBytes: number
}

export class SlowLinks {
  readonly #context: ReplicaContext
  /** By requester. */
  readonly #measurements = new Map<string, Measurement>()
  /** By `keyOf`. */
  readonly #slow = new Map<string, { readonly report: SlowLinkReport; readonly untilMs: number }>()

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  get reports(): readonly SlowLinkReport[] {
    return Array.from(this.#slow.values(), ({ report }) => report)
  }

  /** This node has made or received these writes. */
  noteWritten({ origin, entries }: Pick<Push, 'origin' | 'entries'>): void {
    for (const [peer, measurement] of this.#measurements)
      if (peer !== nameOf(origin)) measurement.writtenBytes += bytesOf(entries)
  }

  /** This node sends these entries as the responder of an exchange. */
  noteSent(peer: string, exchange: number, entries: readonly WrittenEntry[], nowMs: number): void {
    let measurement = this.#measurements.get(peer)
    if (measurement?.exchange !== exchange) {
      measurement = { exchange, beganMs: nowMs, sentBytes: 0, writtenBytes: 0 }
      this.#measurements.set(peer, measurement)
    }
    measurement.sentBytes += bytesOf(entries)
    if (nowMs - measurement.beganMs < MEASURED_MS) return
    this.#measurements.delete(peer)
    if (measurement.writtenBytes > measurement.sentBytes) this.#announce(peer, measurement, nowMs)
  }

  receive(from: string, { sentBytesPerSecond, writtenBytesPerSecond }: SlowLink, nowMs: number): void {
    this.#report({ from, to: this.#context.options.name, sentBytesPerSecond, writtenBytesPerSecond }, nowMs)
  }

  tick(nowMs: number): void {
    for (const [peer, { beganMs }] of this.#measurements)
      if (nowMs - beganMs > REPORTED_MS) this.#measurements.delete(peer)
    for (const [key, { report, untilMs }] of this.#slow) {
      if (nowMs < untilMs) continue
      this.#slow.delete(key)
      this.#context.effects.log('info', { from: report.from, to: report.to }, RECOVERED_TEXT)
    }
  }

  #announce(peer: string, { beganMs, sentBytes, writtenBytes }: Measurement, nowMs: number): void {
    const { effects, featureSupport, options } = this.#context
    const perSecond = (bytes: number): number => Math.round((1_000 * bytes) / (nowMs - beganMs))
    const rates = { sentBytesPerSecond: perSecond(sentBytes), writtenBytesPerSecond: perSecond(writtenBytes) }
    this.#report({ from: options.name, to: peer, ...rates }, nowMs)
    if (featureSupport.has(peer, 'catchUp')) effects.send([peer], { kind: 'slowLink', ...rates })
  }

  #report(report: SlowLinkReport, nowMs: number): void {
    if (!this.#slow.has(keyOf(report))) this.#context.effects.log('warn', report, SLOW_TEXT)
    this.#slow.set(keyOf(report), { report, untilMs: nowMs + REPORTED_MS })
  }
}

function keyOf({ from, to }: SlowLinkReport): string {
  return `${from} ${to}`
}

function bytesOf(entries: readonly WrittenEntry[]): number {
  return entries.reduce((sum, entry) => sum + encodedSize(entry), 0)
}
