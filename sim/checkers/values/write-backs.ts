/**
 * Part of I32: a value keeps its version and its expiry while nobody changes it. An agreed call may write it back under
 * a new version only to override a late write from an interrupted timestamp range of its key. This class observes the
 * voters' messages to find out how far such ranges extend.
 */

import { RANGE_LENGTH } from '../../../src/core/agreement/granted-ranges.ts'
import { RANGE_UNLOGGED_MAX } from '../../../src/core/agreement/range-voter.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import { textOf } from './agreed-history.ts'

/** Queued ranges and restarts of voters can put a range this far ahead of every clock. */
const RANGE_LEAD_MS = 20_000

interface RequestedRange {
  readonly key: string
  /** HLC. */
  readonly end: number
  /** The number of its request, in the order in which this class saw the requests. */
  readonly request: number
}

export class WriteBacks {
  readonly #scene: Scene
  /** Voter and attempt → a range that the voter was asked for and has not finished. */
  readonly #unfinished = new Map<string, RequestedRange>()
  /** The ranges that ended unfinished. */
  readonly #interrupted: RequestedRange[] = []
  /** Key → the number of the latest request for one of its ranges. */
  readonly #latestRequests = new Map<string, number>()
  /** Node → the time up to which it must assume an open range for every key, after a restart or in a new seat, HLC. */
  readonly #assumedUpTo = new Map<string, number>()
  /** The latest end of any requested range, HLC. */
  #latestEnd = 0
  #requests = 0

  constructor(scene: Scene) {
    this.#scene = scene
  }

  sent(from: string, to: string, message: AgreementMessage): void {
    if (message.kind === 'confirmed') this.#unfinished.delete(`${from} ${message.attempt}`)
    if (message.kind !== 'ask' || message.begin === undefined) return
    for (const [id, range] of this.#unfinished) {
      if (range.end > message.begin) continue
      this.#interrupted.push(range)
      this.#unfinished.delete(id)
    }
    this.#requested(`${to} ${message.attempt}`, message.key, message.begin)
  }

  received(voter: string, message: AgreementMessage): void {
    const id = `${voter} ${message.attempt}`
    if (message.kind === 'release') this.#unfinished.delete(id)
    // If the release has overtaken the request, the range stays open.
    if (message.kind === 'ask' && message.begin !== undefined) this.#requested(id, message.key, message.begin)
  }

  /** Called when a node restarts or receives a seat, and so no longer knows which earlier ranges were finished. */
  forgot(node: string, unixMs: number): void {
    const end = Math.max(hlcFromUnixMs(unixMs), this.#latestEnd) + RANGE_UNLOGGED_MAX
    this.#assumedUpTo.set(node, Math.max(end, this.#assumedUpTo.get(node) ?? 0))
  }

  /** What is wrong with a write-back. `former`: the earlier entries of its value, including touches. */
  findingOf({ name, host }: SimNode, entry: Entry, former: readonly Entry[]): string | undefined {
    const what = `${name} writes "${textOf(entry)}" back to ${entry.key}`
    if (!former.some(({ expiresAt }) => expiresAt === entry.expiresAt)) return `${what} with another expiry`
    const known = former.filter((one) => one.renews === undefined && host?.replica.coverage.versionVector.covers(one))
    const replacedTime = Math.max(0, ...known.map(({ time }) => time))
    const mayMeetLateWrite = replacedTime < this.#openUpTo(entry.key)
    if (this.#scene.ledger.exemptions.grant('writeBackAfterInterruption', mayMeetLateWrite)) return undefined
    return `${what} under a new version, although no range of that key was interrupted since it was written`
  }

  #requested(id: string, key: string, begin: number): void {
    const range = { key, end: begin + RANGE_LENGTH, request: ++this.#requests }
    this.#unfinished.set(id, range)
    this.#latestRequests.set(key, range.request)
    this.#latestEnd = Math.max(this.#latestEnd, range.end)
  }

  /** The latest end of a range that a voter may report as open for this key, HLC. */
  #openUpTo(key: string): number {
    const { voters } = this.#scene.ledger
    const assumed = [...voters].map((voter) => this.#assumedUpTo.get(voter) ?? 0)
    const open = this.#interrupted.filter((range) => range.key === key || this.#mayBeForgotten(range))
    return Math.max(0, ...assumed, ...open.map(({ end }) => end))
  }

  /**
   * The rule `forgotten`: an open range counts for all keys once its voter has dropped it. That happens after a whole
   * generation of other keys, or when the voter shortens the ranges of a wrong clock.
   */
  #mayBeForgotten({ key, request }: RequestedRange): boolean {
    const { limits } = this.#scene
    const laterKeys = [...this.#latestRequests].filter(([other, latest]) => other !== key && latest > request)
    return laterKeys.length >= limits.replica.grantedRangesKept || this.#wereClocksFarApart
  }

  /** A voter shortens only ranges that are beyond its skew limit. */
  get #wereClocksFarApart(): boolean {
    const { ledger, limits, machines } = this.#scene
    if (!ledger.exemptions.wasWrongClockBelieved()) return false
    const aheadMs = Math.max(...machines.map(({ clock }) => clock.aheadMostMs))
    const behindMs = Math.max(...machines.map(({ clock }) => clock.machineBehindMostMs))
    return aheadMs + behindMs > limits.replica.maxClockSkewMs - RANGE_LEAD_MS
  }
}
