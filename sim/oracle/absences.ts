/**
 * Records when nodes could not hear each other, by the simulator's clock and the messages that the faults let through.
 * All times are true times in ms, and each question is answered as of `atMs`.
 */

import type { OriginId } from '../../src/core/model/origin.ts'
import { getOrInsert } from '../get-or-insert.ts'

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
  readonly #stoppedRuns = new Set<OriginId>()

  constructor(forgetAfterMs: number = Number.POSITIVE_INFINITY, clockSpreadMs = 0) {
    const timeoutMs = forgetAfterMs - TOLERANCE_MS - clockSpreadMs
    // Shorter silences are not recorded, so any member may then have timed out.
    this.#timeoutMs = timeoutMs < SILENCE_MS_MIN ? 0 : timeoutMs
  }

  heard(node: string, peer: string, run: OriginId, nowMs: number): void {
    const contacts = getOrInsert(this.#contacts, node, () => new Map<string, Contact>())
    const contact = getOrInsert(contacts, peer, () => ({ firstMs: nowMs, lastMs: nowMs, run, endedSilences: [] }))
    if (nowMs - contact.lastMs >= SILENCE_MS_MIN)
      contact.endedSilences.push({ run: contact.run, fromMs: contact.lastMs, toMs: nowMs })
    contact.lastMs = nowMs
    contact.run = run
  }

  stoppedCleanly(run: OriginId): void {
    this.#stoppedRuns.add(run)
  }

  /** Whether the node has ever gone without a message from `peer` for `forgetAfterMs`. */
  hasTimedOut(node: string, peer: string, atMs: number): boolean {
    const contact = this.#contacts.get(node)?.get(peer)
    const unmetMs = Math.min(atMs, contact?.firstMs ?? atMs)
    return unmetMs >= this.#timeoutMs || silencesOf(contact, this.#timeoutMs, atMs).length > 0
  }

  /**
   * Whether the nodes for which `member` has timed out outnumber the others. Of those, `node` need not count one that it
   * had not met by `metMs`, or that shut down cleanly before it fell silent.
   */
  isLostToMajority(member: string, node: string, metMs: number, atMs: number): boolean {
    const side = [...this.#contacts.keys()].filter((one) => one !== member && this.hasTimedOut(one, member, atMs))
    const hasStopped = (contact: Contact): boolean =>
      silencesOf(contact, SILENCE_MS_MIN, atMs).some(({ run }) => this.#stoppedRuns.has(run))
    const others = [...(this.#contacts.get(node) ?? [])].filter(
      ([peer, contact]) => !side.includes(peer) && contact.firstMs <= metMs && !hasStopped(contact),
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

  #contactsOf(node: string): Contact[] {
    return [...(this.#contacts.get(node)?.values() ?? [])]
  }
}

function silencesOf(contact: Contact | undefined, lengthMsMin: number, atMs: number): Silence[] {
  if (contact === undefined) return []
  const silences = [...contact.endedSilences, { run: contact.run, fromMs: contact.lastMs, toMs: atMs }]
  return silences.filter(({ fromMs, toMs }) => Math.min(toMs, atMs) - fromMs >= lengthMsMin)
}
