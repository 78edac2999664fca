/**
 * A pull over a channel that loses, duplicates, delays and reorders messages: the requester commits exactly the
 * snapshot.
 */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry } from '../../../src/core/model/entry.ts'
import type { VectorEntries } from '../../../src/core/model/version-vector.ts'
import type { ExchangeEnded, Piece, Pull, PullClaim } from '../../../src/core/protocol/message.ts'
import type { ResponderState } from '../../../src/core/protocol/responder-state.ts'
import { listSource, PieceSender, type PullSource } from '../../../src/core/sync/piece-sender.ts'
import { PullRequester } from '../../../src/core/sync/pull-requester.ts'
import { ORIGINS } from '../arbitraries.ts'
import { FaultyChannel, someActs } from '../faulty-channel.ts'

const [ASKER = '', , GIVER = '', NEXT_GIVER = ''] = ORIGINS
const NO_CLAIM: PullClaim = { versionVector: [], restHash: undefined, scope: 'missing' }
const WINDOW = { pieceBytesMax: 60, pieceWindow: 3, pieceWindowMax: 3 }
const TIMES = { ...WINDOW, exchangeTimeoutMs: 3_000, exchangeRetriesMax: 3, snapshotTimeoutMs: 30_000 }
const LIMITS = { ...WINDOW, snapshotTimeoutMs: 30_000, repeatedListMax: 500 }

type Frozen = ResponderState & { readonly entries: readonly Entry[] }

function sourceOf({ entries, ...state }: Frozen): PullSource {
  return listSource(entries, state)
}

/** A requester and a responder, the messages under way, and the committed result. */
class Channel extends FaultyChannel<Pull | Piece | ExchangeEnded> {
  readonly pullRequester = new PullRequester(TIMES, 100, (): Entry[] => [])
  readonly pieceSender = new PieceSender(LIMITS)
  /** Exchange → the responder's snapshot. A second snapshot under one id is an error. */
  readonly frozen = new Map<number, Frozen>()
  committed: { entries: readonly Entry[]; seen: VectorEntries; id: number } | undefined
  #written: number

  constructor(entries: number) {
    super()
    this.#written = entries
    this.begin()
  }

  get isOver(): boolean {
    return this.committed !== undefined
  }

  begin(): void {
    if (this.isOver || this.pullRequester.pulls.has('giver')) return
    this.flying.push(this.pullRequester.begin('giver', NO_CLAIM, this.nowMs))
  }

  protected receive(message: Pull | Piece | ExchangeEnded): void {
    if (message.kind === 'pull') this.#give(message)
    else if (message.kind === 'piece') this.#take(message)
    else if (this.pullRequester.find('giver', message.exchange)) this.pullRequester.drop('giver')
    this.begin()
  }

  /** The responder writes one more entry, which must not enter an existing snapshot. */
  protected change(): void {
    this.#written++
  }

  protected forget(): void {
    this.pieceSender.forgetPeer('asker')
  }

  protected tick(): void {
    this.pieceSender.tick(this.nowMs)
    for (const { request } of this.pullRequester.tick(this.nowMs)) this.flying.push(request)
    this.begin()
  }

  #give(pull: Pull): void {
    const freeze = (): PullSource => {
      expect(this.frozen.has(pull.exchange)).toBe(false)
      const entries = Array.from({ length: this.#written }, (_, i) =>
        liveEntry(`key-${i}`, 100 + i, GIVER, new Uint8Array(i % 50)),
      )
      const versionVector: VectorEntries = [[GIVER, 100 + this.#written]]
      const frozen = { entries, versionVector, latestWrites: versionVector, floor: 0 }
      this.frozen.set(pull.exchange, frozen)
      return sourceOf(frozen)
    }
    this.flying.push(
      ...this.pieceSender.answer({ peer: 'asker', requester: ASKER, pull }, this.responderRun, this.nowMs, freeze),
    )
  }

  #take(piece: Piece): void {
    const outcome = this.pullRequester.take('giver', piece, this.nowMs)
    if ('pull' in outcome) outcome.pull.staged.push(...piece.entries)
    if (outcome.kind === 'staged' && outcome.request !== undefined) this.flying.push(outcome.request)
    if (outcome.kind !== 'complete') return
    this.committed = { entries: outcome.pull.staged, seen: outcome.end.versionVector, id: outcome.pull.exchange }
  }
}

describe('an exchange', () => {
  it('delivers exactly one snapshot despite channel faults and restarts of the responder', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 40 }), someActs, (entries, acts) => {
        const channel = new Channel(entries)
        channel.finish(acts)
        const frozen = channel.frozen.get(channel.committed?.id ?? -1)
        expect(channel.committed?.entries).toEqual(frozen?.entries)
        expect(channel.committed?.seen).toEqual(frozen?.versionVector)
      }),
      { numRuns: 500 },
    )
  })

  it('has no more pieces in flight than its window allows', () => {
    const channel = new Channel(40)
    channel.deliver()
    expect(channel.flying).toHaveLength(LIMITS.pieceWindow)
  })

  it('of an empty list takes one piece', () => {
    const channel = new Channel(0)
    channel.deliver()
    channel.deliver()
    expect(channel.committed?.entries).toEqual([])
  })

  it('gets a lost piece again with the first retry, even if the previous piece is not confirmed yet', () => {
    const pullRequester = new PullRequester(TIMES, 1, (): Entry[] => [])
    const pieceSender = new PieceSender(LIMITS)
    const entries = Array.from({ length: 100 }, (_, i) => liveEntry(`k${i}`, i + 10, GIVER, new Uint8Array(50)))
    const open = () => sourceOf({ entries, versionVector: [], latestWrites: [], floor: 0 })
    const answer = (pull: Pull) => pieceSender.answer({ peer: 'p', requester: ASKER, pull }, GIVER, 0, open) as Piece[]
    const [first] = answer(pullRequester.begin('giver', NO_CLAIM, 0))
    pullRequester.take('giver', first as Piece, 0)
    const resent = pullRequester.tick(TIMES.exchangeTimeoutMs).flatMap(({ request }) => answer(request))
    expect(resent.map(({ index }) => index)).toContain(1)
  })

  it('is abandoned after several retries, and a later pull begins a new one', () => {
    const pullRequester = new PullRequester(TIMES, 1, (): Entry[] => [])
    const first = pullRequester.begin('giver', NO_CLAIM, 0)
    for (let i = 1; i <= TIMES.exchangeRetriesMax; i++) {
      expect(pullRequester.tick(i * TIMES.exchangeTimeoutMs)).toEqual([{ peer: 'giver', request: first }])
    }
    expect(pullRequester.tick(10 * TIMES.exchangeTimeoutMs)).toEqual([])
    expect(pullRequester.pulls.size).toBe(0)
    expect(pullRequester.begin('giver', NO_CLAIM, 0).exchange).toBeGreaterThan(first.exchange)
  })

  it('ends when the responder has dropped its snapshot', () => {
    const pieceSender = new PieceSender(LIMITS)
    const pull: Pull = { kind: 'pull', exchange: 5, nextPiece: 0, ...NO_CLAIM }
    const view: Frozen = { entries: [], versionVector: [], latestWrites: [], floor: 0 }
    expect(pieceSender.answer({ peer: 'p', requester: ASKER, pull }, GIVER, 0, () => sourceOf(view))).toHaveLength(1)
    pieceSender.tick(LIMITS.snapshotTimeoutMs + 1)
    const ended = [{ kind: 'exchangeEnded', exchange: 5 }]
    expect(pieceSender.answer({ peer: 'p', requester: ASKER, pull }, GIVER, 0, () => sourceOf(view))).toEqual(ended)
    expect(
      pieceSender.answer({ peer: 'p', requester: ASKER, pull: { ...pull, nextPiece: 1 } }, GIVER, 0, () =>
        sourceOf(view),
      ),
    ).toEqual(ended)
  })
})

describe('a responder', () => {
  const none: Frozen = { entries: [], versionVector: [], latestWrites: [], floor: 0 }
  const many: Frozen = {
    entries: Array.from({ length: 100 }, (_, i) => liveEntry(`k${i}`, i + 10, GIVER, new Uint8Array(50))),
    versionVector: [],
    latestWrites: [],
    floor: 0,
  }
  const pull = (exchange: number, nextPiece = 0): Pull => ({ kind: 'pull', exchange, nextPiece, ...NO_CLAIM })

  it('ends an exchange if the requester asks for pieces beyond those sent', () => {
    const pieceSender = new PieceSender(LIMITS)
    expect(
      pieceSender.answer({ peer: 'p', requester: ASKER, pull: pull(1) }, GIVER, 0, () => sourceOf(many)),
    ).toHaveLength(LIMITS.pieceWindow)
    expect(
      pieceSender.answer({ peer: 'p', requester: ASKER, pull: pull(1, 50) }, GIVER, 0, () => sourceOf(many)),
    ).toEqual([{ kind: 'exchangeEnded', exchange: 1 }])
  })

  it('takes one snapshot per id, even if a request from a previous run of the requester arrives late', () => {
    const pieceSender = new PieceSender(LIMITS)
    const frozen: number[] = []
    const ask = (requester: string, exchange: number): unknown =>
      pieceSender.answer({ peer: 'p', requester, pull: pull(exchange) }, GIVER, 0, () => {
        frozen.push(exchange)
        return sourceOf(none)
      })
    ask(ASKER, 5)
    ask(NEXT_GIVER, 6)
    ask(ASKER, 5)
    ask(NEXT_GIVER, 6)
    expect(frozen).toEqual([5, 6])
  })

  describe('whose requester has started a new run during an exchange', () => {
    const [before = '', after = '', otherMember = ''] = ORIGINS
    function snapshotsFor(...requests: readonly (readonly [requester: string, exchange: number])[]): number[] {
      const pieceSender = new PieceSender(LIMITS)
      const frozen: number[] = []
      for (const [requester, exchange] of requests) {
        pieceSender.answer({ peer: 'p', requester, pull: pull(exchange) }, NEXT_GIVER, 0, () => {
          frozen.push(exchange)
          return sourceOf(many)
        })
        pieceSender.forgetPeer('p')
      }
      return frozen
    }

    it('takes no second snapshot for the retry of the new run', () => {
      expect(snapshotsFor([before, 5], [after, 5], [after, 6])).toEqual([5, 6])
    })

    it('takes no second snapshot for the late request of the former run', () => {
      expect(snapshotsFor([after, 5], [after, 6], [before, 5])).toEqual([5, 6])
    })

    it('still answers a new process with lower ids, and another member with the same id', () => {
      expect(snapshotsFor([before, 5], [after, 3], [otherMember, 5])).toEqual([5, 3, 5])
    })
  })
})
