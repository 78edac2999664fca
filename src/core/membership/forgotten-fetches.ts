/**
 * Repairs a long list of forgotten runs. A node offers its list instead of sending it. The receiver of the offer sends
 * its own list, abridged, and gets the runs that it lacks. It asks one peer at a time, so a new node gets one copy.
 */

import { nextWidth, sendingMsOf } from '../model/change-journal.ts'
import type { OriginId } from '../model/origin.ts'
import type { ForgottenFetchBody, ForgottenOffer, ForgottenQuery, Heartbeat } from '../protocol/message.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import type { Effects } from '../state/effects.ts'
import { type ForgottenRuns, RUNS_MAX } from './forgotten-runs.ts'

/** The maximum number of forgotten runs in one message. */
export const RUNS_SENT_MAX = 4_096
/** At this number, the hashes of fetched lists are dropped, and each list may be fetched once more. */
const FETCHED_HASHES_MAX = 1_024

interface Parts {
  readonly options: Pick<ReplicaOptions, 'wholeListMax' | 'exchangeTimeoutMs'>
  readonly forgottenRuns: ForgottenRuns
  readonly effects: Effects
  sendRuns(peer: string, runs: readonly OriginId[]): void
}

interface Fetch {
  readonly peer: string
  /** The hash of the list that the peer has offered. */
  readonly hash: string
  readonly width: number
  /** The run of this node that has accepted the offer. */
  readonly run: OriginId
  /** How long a slow line needs for the runs that this node lacks. */
  readonly sendingMs: number
  /** When the query was sent or its answer last made progress, in monotonic ms. */
  heardMs: number
}

export class ForgottenFetches {
  readonly #parts: Parts
  /** The lists that were fetched at the limit of names. They keep differing, but another copy would add nothing. */
  readonly #fetchedHashes = new Set<string>()
  #fetch: Fetch | undefined

  constructor(parts: Parts) {
    this.#parts = parts
  }

  receive(from: string, heartbeat: Heartbeat, body: ForgottenFetchBody, nowMs: number): void {
    if (body.kind === 'forgottenOffer') this.#receiveOffer(from, heartbeat, body, nowMs)
    else if (body.kind === 'forgottenQuery') this.#answer(from, body)
    else if (this.#fetch?.peer !== from) return
    else if (body.isExplained) this.#finish(this.#fetch)
    else this.#ask(this.#fetch, nowMs)
  }

  /** A long message from `peer` is arriving: a part of the answer, or a message ahead of it. */
  receiving(peer: string, nowMs: number): void {
    if (this.#fetch?.peer === peer) this.#fetch.heardMs = nowMs
  }

  forgetPeer(peer: string): void {
    if (this.#fetch?.peer === peer) this.#fetch = undefined
  }

  /** A peer repeats its offer while the lists differ, so a lost message needs no retry of its own. */
  #receiveOffer(from: string, { forgottenHash }: Heartbeat, { count }: ForgottenOffer, nowMs: number): void {
    const { forgottenRuns, effects } = this.#parts
    if (this.#isBusy(nowMs) || forgottenHash === forgottenRuns.hash() || this.#fetchedHashes.has(forgottenHash)) return
    // The node with the shorter list asks first. Otherwise a new node would send back the part that it has received.
    if (count < forgottenRuns.size) return
    const sendingMs = sendingMsOf(count - forgottenRuns.size)
    this.#ask({ peer: from, hash: forgottenHash, width: 0, run: effects.heartbeat.origin, sendingMs }, nowMs)
  }

  /** The rule `oneCopy`. A previous run gets no extra time, since a peer drops the query of a forgotten one. */
  #isBusy(nowMs: number): boolean {
    if (this.#fetch === undefined) return false
    const { options, effects } = this.#parts
    const { run, sendingMs, heardMs } = this.#fetch
    const extraMs = run === effects.heartbeat.origin ? sendingMs : 0
    return nowMs - heardMs < options.exchangeTimeoutMs + extraMs
  }

  #finish({ hash }: Fetch): void {
    this.#fetch = undefined
    if (this.#parts.forgottenRuns.size < RUNS_MAX) return
    if (this.#fetchedHashes.size >= FETCHED_HASHES_MAX) this.#fetchedHashes.clear()
    this.#fetchedHashes.add(hash)
  }

  #ask(previous: Omit<Fetch, 'heardMs'>, nowMs: number): void {
    const { forgottenRuns, options, effects } = this.#parts
    const width = nextWidth(options.wholeListMax, previous.width)
    const needsAll = width > Math.min(forgottenRuns.size, RUNS_SENT_MAX)
    const list = needsAll ? { runs: [], restHash: undefined } : forgottenRuns.abridged(width)
    this.#fetch = { ...previous, width, heardMs: nowMs }
    effects.send([previous.peer], { kind: 'forgottenQuery', ...list })
  }

  #answer(peer: string, { runs, restHash }: ForgottenQuery): void {
    const { forgottenRuns, effects, sendRuns } = this.#parts
    const lacked = restHash === undefined ? forgottenRuns.all() : forgottenRuns.lackedBy(runs, restHash)
    sendRuns(peer, lacked ?? [])
    effects.send([peer], { kind: 'forgottenReply', isExplained: lacked !== undefined })
  }
}
