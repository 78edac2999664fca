/**
 * Part of I32: a value keeps its version and its expiry while nobody changes it. An agreed call may write it back under
 * a new version only to override a late write from an interrupted timestamp range. This class observes the voters'
 * messages to find out how far such ranges extend.
 */

import { RANGE_LENGTH } from '../../../src/core/agreement/granted-ranges.ts'
import { RANGE_UNLOGGED_MAX } from '../../../src/core/agreement/range-voter.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import { textOf } from './agreed-history.ts'

export class WriteBacks {
  readonly #scene: Scene
  /** Voter and attempt → the end of a range that the voter was asked for and has not finished, HLC. */
  readonly #unfinished = new Map<string, number>()
  /** The latest end of any requested range, HLC. */
  #latestEnd = 0
  /** The latest end of any range that was interrupted, or that a voter must assume to be open after a restart, HLC. */
  #interruptedUpTo = 0

  constructor(scene: Scene) {
    this.#scene = scene
  }

  sent(from: string, to: string, message: AgreementMessage): void {
    if (message.kind === 'confirmed') this.#unfinished.delete(`${from} ${message.attempt}`)
    if (message.kind !== 'ask' || message.begin === undefined) return
    for (const [id, end] of this.#unfinished) {
      if (end > message.begin) continue
      this.#interruptedUpTo = Math.max(this.#interruptedUpTo, end)
      this.#unfinished.delete(id)
    }
    this.#unfinished.set(`${to} ${message.attempt}`, message.begin + RANGE_LENGTH)
    this.#latestEnd = Math.max(this.#latestEnd, message.begin + RANGE_LENGTH)
  }

  received(voter: string, message: AgreementMessage): void {
    const id = `${voter} ${message.attempt}`
    if (message.kind === 'release') this.#unfinished.delete(id)
    // If the release has overtaken the request, the range stays open.
    if (message.kind === 'ask' && message.begin !== undefined) this.#unfinished.set(id, message.begin + RANGE_LENGTH)
  }

  /** Called when a node restarts or receives a seat, and so no longer knows which earlier ranges were finished. */
  forgot(unixMs: number): void {
    const time = Math.max(hlcFromUnixMs(unixMs), this.#latestEnd)
    this.#interruptedUpTo = Math.max(this.#interruptedUpTo, time + RANGE_UNLOGGED_MAX)
  }

  /** What is wrong with a write-back. `former`: the earlier entries of its value, including touches. */
  findingOf({ name, host }: SimNode, entry: Entry, former: readonly Entry[]): string | undefined {
    const what = `${name} writes "${textOf(entry)}" back to ${entry.key}`
    if (!former.some(({ expiresAt }) => expiresAt === entry.expiresAt)) return `${what} with another expiry`
    const known = former.filter((one) => one.renews === undefined && host?.replica.coverage.versionVector.covers(one))
    const replacedTime = Math.max(0, ...known.map(({ time }) => time))
    const mayMeetLateWrite = replacedTime < this.#interruptedUpTo
    if (this.#scene.ledger.exemptions.grant('writeBackAfterInterruption', mayMeetLateWrite)) return undefined
    return `${what} under a new version, although no range was interrupted since it was written`
  }
}
