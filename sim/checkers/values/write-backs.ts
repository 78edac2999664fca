/**
 * Part of I32: a value keeps its version and its expiry while nobody changes it. An agreed call may write it back under
 * a new version only to override a late write from an interrupted timestamp range. This class observes the voters'
 * messages to find out how far such ranges extend. A range of another key is rarely the cause, so that is counted.
 */

import { decisionKeyOf, decodeNotice } from '../../../src/core/agreement/batch-entries.ts'
import { RANGE_LENGTH } from '../../../src/core/agreement/granted-ranges.ts'
import { RANGE_UNLOGGED_MAX } from '../../../src/core/agreement/range-voter.ts'
import { collectableFrom, compareWrites, type Entry, valueVersionOf } from '../../../src/core/model/entry.ts'
import { isBatchKey } from '../../../src/core/model/history-key.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { AgreementMessage, Ask } from '../../../src/core/protocol/agreement-message.ts'
import type { Effect, Input } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Invariant, Violation } from '../../history/violation.ts'
import type { Scene } from '../../oracle/checker.ts'
import { textOf } from './agreed-history.ts'

interface RequestedRange {
  readonly key: string
  /** HLC. */
  readonly end: number
  readonly isForReads: boolean
}

interface RangeRequest {
  readonly attempt: number
  /** The keys whose ranges stay open if the attempt is interrupted. */
  readonly keys: readonly string[]
  /** HLC. */
  readonly begin: number
  readonly isForReads: boolean
}

export class WriteBacks {
  readonly #scene: Scene
  /** Voter, attempt and key → a range that the voter was asked for and has not finished. */
  readonly #unfinished = new Map<string, RequestedRange>()
  /** The ranges that ended unfinished. */
  readonly #interrupted: RequestedRange[] = []
  /** Node → the time up to which it must assume an open range for every key, after a restart or in a new seat, HLC. */
  readonly #assumedUpTo = new Map<string, number>()
  /** The latest end of any requested range, HLC. */
  #latestEnd = 0
  /** The highest collection floor that did not have to wait for a settled time, HLC. */
  #unsettledFloor = 0

  constructor(scene: Scene) {
    this.#scene = scene
  }

  sent(from: string, to: string, message: AgreementMessage): void {
    if (message.kind === 'confirmed') this.#unfinished.delete(idOf(from, message))
    const request = this.#rangeRequestOf(message)
    if (request === undefined) return
    for (const [id, range] of this.#unfinished) {
      if (range.end > request.begin) continue
      this.#interrupted.push(range)
      this.#unfinished.delete(id)
    }
    this.#requested(to, request)
  }

  received(voter: string, message: AgreementMessage): void {
    if (message.kind === 'release') this.#unfinished.delete(idOf(voter, message))
    // If the release has overtaken the request, the range stays open.
    const request = this.#rangeRequestOf(message)
    if (request !== undefined) this.#requested(voter, request)
  }

  /** Called when a node restarts or receives a seat, and so no longer knows which earlier ranges were finished. */
  forgot(node: string, unixMs: number): void {
    const end = Math.max(hlcFromUnixMs(unixMs), this.#latestEnd) + RANGE_UNLOGGED_MAX
    this.#assumedUpTo.set(node, Math.max(end, this.#assumedUpTo.get(node) ?? 0))
  }

  /** Called when the first voters are selected, and when a node collects early or adopts a floor. `time`: HLC. */
  mayLackGarbageUpTo(time: number): void {
    this.#unsettledFloor = Math.max(this.#unsettledFloor, time)
  }

  /** Whether a voter has restarted or moved. */
  get mayHaveForgotten(): boolean {
    return [...this.#scene.ledger.voters].some((voter) => this.#assumedUpTo.has(voter))
  }

  /** Whether a node has had a reason to collect garbage that is newer than the settled time of this coordinator. */
  mayMissCollectedDelete({ host }: SimNode): boolean {
    const { machines, wasAnyClockFarAhead } = this.#scene
    const isFloorAhead = this.#unsettledFloor > (host?.replica.state.settled.time ?? 0)
    const mayHaveStalled = wasAnyClockFarAhead || machines.some(hasForgottenMember)
    const mayHaveMissedWrite = this.mayHaveForgotten || this.#interrupted.some(({ isForReads }) => !isForReads)
    return mayHaveMissedWrite && (isFloorAhead || mayHaveStalled)
  }

  /** Whether the tombstone replaces a value whose expiry is not settled, and which a forgotten write may have renewed. */
  mayMissRenewal({ host }: SimNode, tombstone: Entry): boolean {
    const { ledger, wasAnyClockFarAhead } = this.#scene
    const isKnown = (entry: Entry): boolean =>
      compareWrites(entry, tombstone) < 0 && host?.replica.coverage.versionVector.covers(entry) === true
    const replaced = ledger.writesOf(tombstone.key).filter(isKnown).sort(compareWrites).at(-1)
    if (replaced?.expiresAt === undefined) return false
    const endedAt = collectableFrom(replaced)
    if (endedAt > tombstone.time || endedAt <= (host?.replica.state.settled.time ?? 0)) return false
    const { time } = valueVersionOf(replaced)
    const wasWriteInterrupted = this.#interrupted.some(({ end, isForReads }) => end > time && !isForReads)
    return wasWriteInterrupted || wasAnyClockFarAhead || this.#isAssumedAfter(time)
  }

  /** `former`: the earlier entries of the value that is written back, including touches. */
  check(checker: Invariant, { name, host }: SimNode, entry: Entry, former: readonly Entry[], isOfBatch = false): void {
    const { counted, exemptions } = this.#scene.ledger
    const what = `${name} writes "${textOf(entry)}" back to ${entry.key}`
    if (!former.some(({ expiresAt }) => expiresAt === entry.expiresAt))
      throw new Violation(checker, `${what} with another expiry`)
    const known = former.filter((one) => one.renews === undefined && host?.replica.coverage.versionVector.covers(one))
    // A repair writes the values of a batch again only if it has not received them.
    if (exemptions.grant('writeBackAfterInterruption', isOfBatch && known.length === 0)) return
    const replacedTime = Math.max(0, ...known.map(({ time }) => time))
    const open = this.#interrupted.filter(({ end }) => end > replacedTime)
    const isAssumed = this.#isAssumedAfter(replacedTime)
    if (exemptions.grant('writeBackAfterInterruption', isAssumed || open.some(({ key }) => key === entry.key))) return
    const finding = `${what} under a new version, although no range of that key was interrupted since it was written`
    if (open.length === 0) throw new Violation(checker, finding)
    counted.add(checker, 'I32 versions', finding)
  }

  #isAssumedAfter(time: number): boolean {
    return [...this.#scene.ledger.voters].some((voter) => (this.#assumedUpTo.get(voter) ?? 0) > time)
  }

  #rangeRequestOf(message: AgreementMessage): RangeRequest | undefined {
    if (message.kind === 'ask' && message.begin !== undefined) {
      const { attempt, key, begin, isForReads = false } = message
      return { attempt, keys: [key], begin, isForReads }
    }
    if (message.kind !== 'claim') return undefined
    const { attempt, key, version, begin } = message
    // The first claim of a batch leaves no range of a user's key open, so it excuses no write-back by itself.
    if (begin === undefined) return { attempt, keys: [decisionKeyOf(key)], begin: version.time, isForReads: false }
    const notice = this.#scene.ledger.writeAt(version)
    const content = notice?.kind === 'live' ? decodeNotice(notice.value) : undefined
    return { attempt, keys: content?.writes ?? [], begin, isForReads: false }
  }

  #requested(voter: string, { attempt, keys, begin, isForReads }: RangeRequest): void {
    const end = begin + RANGE_LENGTH
    for (const key of keys) this.#unfinished.set(idOf(voter, { attempt, key }), { key, end, isForReads })
    this.#latestEnd = Math.max(this.#latestEnd, end)
  }
}

function idOf(voter: string, { attempt, key }: Pick<Ask, 'attempt' | 'key'>): string {
  return `${voter} ${attempt} ${key}`
}

function hasForgottenMember({ host }: SimNode): boolean {
  return host !== undefined && host.replica.membership.forgottenRuns.all().length > 0
}

/**
 * The values and tombstones that a coordinator has written in this step, and asks the voters to confirm. Plain writes
 * are applied in steps of their own, and the event of an expiry or a removal has the version of an earlier write.
 */
export function agreedEntriesIn({ host }: SimNode, input: Input, effects: readonly Effect[]): readonly Entry[] {
  if (input.kind !== 'turn' && input.kind !== 'wake' && input.kind !== 'tick') return []
  const bodies = effects.flatMap((effect) => (effect.kind === 'send' ? [effect.message.body] : []))
  const messages = bodies.flatMap((body) => (body.kind === 'agreement' ? body.messages : []))
  const isNew = ({ kind, origin, expiresAt }: Entry): boolean =>
    origin === host?.replica.origin && (kind === 'live' || expiresAt === undefined)
  const confirms = messages.filter((message) => message.kind === 'confirm')
  // The values of a batch are confirmed by the version of the notice that follows them.
  const isToConfirm = (entry: Entry): boolean =>
    confirms.some(
      ({ key, version }) => key === entry.key && version.origin === entry.origin && version.time >= entry.time,
    )
  const shown = effects.flatMap((effect) => (effect.kind === 'notify' ? effect.entries : []))
  return shown.filter((entry) => isNew(entry) && !isBatchKey(entry.key) && isToConfirm(entry))
}
