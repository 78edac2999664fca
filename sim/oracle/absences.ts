/**
 * Records when nodes could not hear each other, by the simulator's clock and the messages that the faults let through.
 * All times are true times in ms, and each question is answered as of `atMs`.
 */

import type { OriginId } from '../../src/core/model/origin.ts'

/** Linked nodes hear each other more often than this. */
const SILENCE_MS_MIN = 4_000
/** A heartbeat can be two seconds old when it arrives, and a crash can lose the latest one from the log. */
const TOLERANCE_MS = 3_500
/** Members that fall silent within this time are lost on one occasion. */
const OCCASION_MS = 3_000

interface Silence {
  /** The run that sent the last message before it. */
  readonly run: OriginId
  readonly fromMs: number
  readonly toMs: number
}

/** What one node has received from another. */
interface Contact {
  readonly firstMs: number
  lastMs: number
  run: OriginId
  readonly endedSilences: Silence[]
}

export class Absences {
  /** A member that is silent for this long may be forgotten. */
  readonly #timeoutMs: number
  /** Node → peer → their contact. */
  readonly #contacts = new Map<string, Map<string, Contact>>()
  /** Run → when it began to shut down cleanly. */
  readonly #stoppedMs = new Map<OriginId, number>()

  constructor(forgetAfterMs: number = Number.POSITIVE_INFINITY, clockSpreadMs = 0) {
    const timeoutMs = forgetAfterMs - TOLERANCE_MS - clockSpreadMs
    // Shorter silences are not recorded, so any member may then have timed out.
    this.#timeoutMs = timeoutMs < SILENCE_MS_MIN ? 0 : timeoutMs
  }

  heard(node: string, peer: string, run: OriginId, nowMs: number): void {
    const contacts = this.#contacts.getOrInsertComputed(node, () => new Map<string, Contact>())
    const contact = contacts.getOrInsertComputed(peer, () => ({
      firstMs: nowMs,
      lastMs: nowMs,
      run,
      endedSilences: [],
    }))
    if (nowMs - contact.lastMs >= SILENCE_MS_MIN)
      contact.endedSilences.push({ run: contact.run, fromMs: contact.lastMs, toMs: nowMs })
    contact.lastMs = nowMs
    contact.run = run
  }

  stoppedCleanly(run: OriginId, nowMs: number): void {
    this.#stoppedMs.getOrInsertComputed(run, () => nowMs)
  }

  /** Whether the node has ever gone without a message from `peer` for `forgetAfterMs`. */
  hasTimedOut(node: string, peer: string, atMs: number): boolean {
    const contact = this.#contacts.get(node)?.get(peer)
    const unmetMs = Math.min(atMs, contact?.firstMs ?? atMs)
    return unmetMs >= this.#timeoutMs || silencesOf(contact, this.#timeoutMs, atMs).length > 0
  }

  /**
   * Whether the nodes on the side of `node` for which `member` has timed out outnumber the others. Of those, `node` need
   * not count one that it had not met by `metMs`, or whose clean shutdown its side has heard.
   */
  isLostToMajority(member: string, node: string, metMs: number, atMs: number): boolean {
    const side = this.#sideAgainst(member, node, atMs)
    const hasStopped = (peer: string): boolean => side.some((one) => this.#hasHeardStop(one, peer, atMs))
    const others = [...(this.#contacts.get(node) ?? [])].filter(
      ([peer, contact]) => !side.includes(peer) && contact.firstMs <= metMs && !hasStopped(peer),
    )
    return side.length > others.length
  }

  /** Whether the node was in the cluster at `sinceMs`, and had not lost contact with any member yet. */
  wasConnectedAt(node: string, sinceMs: number, atMs: number): boolean {
    const contacts = this.#contactsOf(node)
    const silences = contacts.flatMap((contact) => silencesOf(contact, SILENCE_MS_MIN, atMs))
    return contacts.some(({ firstMs }) => firstMs <= sinceMs) && silences.every(({ fromMs }) => fromMs >= sinceMs)
  }

  /** On how many separate occasions the node has lost contact with members for `forgetAfterMs`. */
  lossesOf(node: string, atMs: number): number {
    const silences = this.#contactsOf(node).flatMap((contact) => silencesOf(contact, this.#timeoutMs, atMs))
    const occasionsMs: number[] = []
    for (const { fromMs } of silences)
      if (occasionsMs.every((ms) => Math.abs(ms - fromMs) > OCCASION_MS)) occasionsMs.push(fromMs)
    return occasionsMs.length
  }

  /**
   * A node that is down, or that joins beyond a partition, does not hear `member` either. So a peer counts only if `node`
   * has heard it since. Shops never hear each other, so at least one node must really have lost `member`.
   */
  #sideAgainst(member: string, node: string, atMs: number): string[] {
    const lossOf = (one: string): Silence | undefined =>
      silencesOf(this.#contacts.get(one)?.get(member), this.#timeoutMs, atMs)[0]
    const isHeardSinceLoss = ([peer, contact]: readonly [string, Contact]): boolean =>
      lastHeardMs(contact, atMs) > (lossOf(peer)?.fromMs ?? 0) + OCCASION_MS
    const peers = [...(this.#contacts.get(node) ?? [])].filter(isHeardSinceLoss).map(([peer]) => peer)
    const side = [node, ...peers].filter((one) => one !== member && this.hasTimedOut(one, member, atMs))
    return side.includes(node) || side.some((one) => lossOf(one) !== undefined) ? side : []
  }

  #hasHeardStop(node: string, peer: string, atMs: number): boolean {
    const silences = silencesOf(this.#contacts.get(node)?.get(peer), SILENCE_MS_MIN, atMs)
    return silences.some(({ run, fromMs }) => fromMs >= (this.#stoppedMs.get(run) ?? Number.POSITIVE_INFINITY))
  }

  #contactsOf(node: string): Contact[] {
    return [...(this.#contacts.get(node)?.values() ?? [])]
  }
}

function lastHeardMs({ firstMs, lastMs, endedSilences }: Contact, atMs: number): number {
  if (firstMs > atMs) return Number.NEGATIVE_INFINITY
  return endedSilences.find(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs)?.fromMs ?? Math.min(lastMs, atMs)
}

function silencesOf(contact: Contact | undefined, lengthMsMin: number, atMs: number): Silence[] {
  if (contact === undefined) return []
  const silences = [...contact.endedSilences, { run: contact.run, fromMs: contact.lastMs, toMs: atMs }]
  return silences.filter(({ fromMs, toMs }) => Math.min(toMs, atMs) - fromMs >= lengthMsMin)
}
