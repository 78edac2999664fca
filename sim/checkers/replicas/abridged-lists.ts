/**
 * I51: an abridged list of runs has the same effect as the whole list. The checker copies the whole lists of both nodes
 * and compares them run by run, without any hash. It also checks the rule `oneCopy` for the answers to pulls.
 */

import { isAbove } from '../../../src/core/membership/forgotten-runs.ts'
import { nameOf, type OriginId } from '../../../src/core/model/origin.ts'
import type { VectorEntries } from '../../../src/core/model/version-vector.ts'
import type { Body, ForgottenQuery, Message, Piece } from '../../../src/core/protocol/message.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

type Times = ReadonlyMap<OriginId, number>

/** The latest writes of both sides of an exchange. */
interface Exchange {
  readonly ofRequester: Times
  /** At each arrival of the first request, since any of its copies may take the snapshot. */
  readonly ofResponder: Times[]
}

export class AbridgedLists extends SceneChecker implements Checker {
  readonly id = 'I51'
  readonly rule =
    'a list of recent runs with a hash of the rest has the same effect as the whole list, and a pull sends a long list once over a link'
  readonly handles: Handles = {
    inputs: ['pull', 'cellsRequest', 'forgottenQuery', 'linkDown'],
    effects: [
      'pull',
      'cellsRequest',
      'piece',
      'cellsReply',
      'forgottenQuery',
      'abridgedQuery',
      'durabilityQuery',
      'durabilityReply',
      'leavingReply',
    ],
  }
  /** By id, which is random. */
  readonly #exchanges = new Map<number, Exchange>()
  /** The number of a durability query, which is random → the writes that a reply to any of its forms confirms. */
  readonly #queries = new Map<number, Times>()
  readonly #abridgedQueries = new Set<number>()
  /** The text of an abridged list of forgotten runs → the whole list. */
  readonly #forgotten = new Map<string, readonly OriginId[]>()
  /** A run and its peer → the latest pull that it has answered with a long list on their current link. */
  readonly #longAnswers = new Map<string, number>()

  stepped({ host }: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    if (host === undefined) return
    if (input.kind === 'message') this.#received(host.replica, input.message, effects)
    if (input.kind === 'linkDown') this.#longAnswers.delete(`${host.replica.origin} ${input.peer}`)
    for (const effect of effects) {
      if (effect.kind !== 'send') continue
      const { body } = effect.message
      this.#sent(host.replica, body)
      if (body.kind === 'piece') for (const peer of effect.to) this.#checkCopies(host.replica, peer, body)
    }
  }

  #checkCopies({ origin, options, linked }: Replica, peer: string, { exchange, finalState }: Piece): void {
    const runCount = finalState?.versionVector.length ?? 0
    if (runCount <= options.repeatedListMax || !linked.has(peer)) return
    const link = `${origin} ${peer}`
    if (this.#longAnswers.get(link) === exchange)
      throw this.broken(
        `${origin} sends ${peer} its list of ${runCount} runs again, although their link has not broken`,
      )
    this.#longAnswers.set(link, exchange)
  }

  #received(replica: Replica, { body }: Message, effects: readonly Effect[]): void {
    if (body.kind === 'forgottenQuery') this.#checkForgotten(replica, body, effects)
    if ((body.kind === 'pull' || body.kind === 'cellsRequest') && body.restHash !== undefined)
      this.#exchanges.get(body.exchange)?.ofResponder.push(new Map(replica.coverage.latestWrites))
  }

  #sent(replica: Replica, body: Body): void {
    const { latestWrites } = replica.coverage
    switch (body.kind) {
      case 'pull':
      case 'cellsRequest':
        if (body.restHash === undefined) break
        this.#exchanges.getOrInsertComputed(body.exchange, () => ({
          ofRequester: new Map(latestWrites),
          ofResponder: [],
        }))
        break
      case 'forgottenQuery':
        this.#forgotten.set(textOf(body), body.restHash === undefined ? [] : replica.membership.forgottenRuns.all())
        break
      case 'abridgedQuery':
        this.#abridgedQueries.add(body.number)
        this.#noteQuery(body.number, new Map([...latestWrites, ...body.writes]))
        break
      case 'durabilityQuery':
        this.#noteQuery(body.number, new Map(body.writes))
        break
      case 'durabilityReply':
      case 'leavingReply':
        if (this.#abridgedQueries.has(body.number)) this.#checkConfirmation(replica, body.number)
        break
      case 'piece':
        this.#checkAnswer(replica, body.exchange, body.finalState?.latestWrites)
        break
      case 'cellsReply':
        this.#checkAnswer(replica, body.exchange, body.summary?.latestWrites)
        break
    }
  }

  #checkForgotten({ origin, membership }: Replica, query: ForgottenQuery, effects: readonly Effect[]): void {
    const ofRequester = this.#forgotten.get(textOf(query))
    const bodies = effects.flatMap((effect) => (effect.kind === 'send' ? effect.message.body : []))
    if (ofRequester === undefined || !bodies.some((body) => body.kind === 'forgottenReply' && body.isExplained)) return
    const sent = bodies.flatMap((body) =>
      body.kind === 'forgottenRuns' || body.kind === 'missedRuns' ? body.runs : [],
    )
    const known = [...ofRequester, ...sent]
    const isKnown = (run: OriginId): boolean =>
      known.some((mark) => nameOf(mark) === nameOf(run) && !isAbove(run, mark))
    const omitted = membership.forgottenRuns.all().find((run) => !isKnown(run))
    if (omitted !== undefined) throw this.broken(`${origin} omits the forgotten run ${omitted}, which its peer lacks`)
  }

  #noteQuery(number: number, writes: Times): void {
    const earlier = this.#queries.get(number) ?? writes
    this.#queries.set(number, new Map([...earlier].map(([run, time]) => [run, Math.min(time, writes.get(run) ?? 0)])))
  }

  #checkConfirmation({ origin, pendingRecords }: Replica, number: number): void {
    for (const [run, time] of this.#queries.get(number) ?? [])
      if (pendingRecords.coverage.versionVector.get(run) < time)
        throw this.broken(`${origin} confirms a query, but its disk lacks the writes of ${run} up to ${time}`)
  }

  #checkAnswer({ origin }: Replica, id: number, answered: VectorEntries | undefined): void {
    const exchange = this.#exchanges.get(id)
    if (exchange === undefined || answered === undefined) return
    const { ofRequester, ofResponder } = exchange
    const listed = new Map(answered)
    const omitted = ofResponder.map((own) =>
      [...own.keys(), ...ofRequester.keys()].find((run) => !listed.has(run) && own.get(run) !== ofRequester.get(run)),
    )
    if (omitted.length > 0 && !omitted.includes(undefined))
      throw this.broken(`${origin} omits ${omitted[0]} from its answer, although the requester differs in that run`)
  }
}

function textOf({ runs, restHash }: ForgottenQuery): string {
  return `${runs.join()} ${restHash}`
}
