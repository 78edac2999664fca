/**
 * Repairs a long list of forgotten runs. A node offers its list instead of sending it. The receiver of the offer sends
 * its own list, abridged, and gets the runs that it lacks. It asks one peer at a time, so a new node gets one copy.
 */

import { nextWidth } from '../model/change-journal.ts'
import type { OriginId } from '../model/origin.ts'
import type { ForgottenFetchBody, ForgottenOffer, ForgottenQuery, Heartbeat } from '../protocol/message.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import type { Effects } from '../state/effects.ts'
import type { ForgottenRuns } from './forgotten-runs.ts'

/** The maximum number of forgotten runs in one message. */
export const RUNS_SENT_MAX = 4_096

interface Parts {
  readonly options: Pick<ReplicaOptions, 'wholeListMax' | 'exchangeTimeoutMs'>
  readonly forgottenRuns: ForgottenRuns
  readonly effects: Effects
  sendRuns(peer: string, runs: readonly OriginId[]): void
}

interface Fetch {
  readonly peer: string
  readonly width: number
  /** When the query was sent or its answer last made progress, in monotonic ms. */
  heardMs: number
}

export class ForgottenFetches {
  readonly #parts: Parts
  #fetch: Fetch | undefined

  constructor(parts: Parts) {
    this.#parts = parts
  }

  receive(from: string, heartbeat: Heartbeat, body: ForgottenFetchBody, nowMs: number): void {
    if (body.kind === 'forgottenOffer') this.#receiveOffer(from, heartbeat, body, nowMs)
    else if (body.kind === 'forgottenQuery') this.#answer(from, body)
    else if (body.isExplained) this.forgetPeer(from)
    else if (this.#fetch?.peer === from) this.#ask(from, this.#fetch.width, nowMs)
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
    const { forgottenRuns, options } = this.#parts
    const isBusy = this.#fetch !== undefined && nowMs - this.#fetch.heardMs < options.exchangeTimeoutMs
    if (isBusy || forgottenHash === forgottenRuns.hash()) return
    // The node with the shorter list asks first. Otherwise a new node would send back the part that it has received.
    if (count >= forgottenRuns.size) this.#ask(from, 0, nowMs)
  }

  #ask(peer: string, refusedWidth: number, nowMs: number): void {
    const { forgottenRuns, options, effects } = this.#parts
    const width = nextWidth(options.wholeListMax, refusedWidth)
    const needsAll = width > Math.min(forgottenRuns.size, RUNS_SENT_MAX)
    const list = needsAll ? { runs: [], restHash: undefined } : forgottenRuns.abridged(width)
    this.#fetch = { peer, width, heardMs: nowMs }
    effects.send([peer], { kind: 'forgottenQuery', ...list })
  }

  #answer(peer: string, { runs, restHash }: ForgottenQuery): void {
    const { forgottenRuns, effects, sendRuns } = this.#parts
    const lacked = restHash === undefined ? forgottenRuns.all() : forgottenRuns.lackedBy(runs, restHash)
    sendRuns(peer, lacked ?? [])
    effects.send([peer], { kind: 'forgottenReply', isExplained: lacked !== undefined })
  }
}
