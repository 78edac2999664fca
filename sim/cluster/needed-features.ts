/**
 * Says which features a node must have announced before it may receive a frame. This restates `wire/PROTOCOL.md`, and
 * shares no decision with the code that sends the frames.
 */

import { hasAgreedFlag, type WrittenEntry } from '../../src/core/model/entry.ts'
import { isHiddenKey } from '../../src/core/model/hidden-key.ts'
import { type Change, isCounterRevert, isRevert, protectsMergedValue } from '../../src/core/model/write-request.ts'
import type { ElectionMessage } from '../../src/core/protocol/election-message.ts'
import type { FeatureWord } from '../../src/core/protocol/features.ts'
import type { Body } from '../../src/core/protocol/message.ts'
import type { ClientMessage } from '../../src/wire/client/messages.ts'
import { REQUESTS } from '../../src/wire/client/requests.ts'
import type { Signal } from '../../src/wire/peer/codec.ts'
import { decodeSignalContent } from '../../src/wire/peer/signal-content.ts'

export interface Need {
  /** The message or field, in words. */
  readonly what: string
  readonly feature: FeatureWord
}

/** `undefined`: the first release knows the message. */
type Needs<Kind extends string> = Readonly<Record<Kind, FeatureWord | undefined>>

const BODIES: Needs<Body['kind']> = {
  gossip: undefined,
  push: undefined,
  digest: undefined,
  inSync: undefined,
  pull: undefined,
  piece: undefined,
  exchangeEnded: undefined,
  forgottenRuns: undefined,
  fullVectorRequest: undefined,
  reconcileRequest: undefined,
  cellsRequest: undefined,
  cellsReply: undefined,
  sumsRequest: undefined,
  sumsReply: undefined,
  versionsRequest: undefined,
  versionsReply: undefined,
  entriesRequest: undefined,
  entriesReply: undefined,
  probe: undefined,
  probeAck: undefined,
  ihave: undefined,
  graft: undefined,
  prune: undefined,
  durabilityQuery: undefined,
  durabilityReply: undefined,
  election: 'election',
  agreement: 'agree',
  memoryLimits: 'memory',
  silences: 'memory',
  leanEntriesReply: 'memory',
  memoryUse: 'catchUp',
  pausePushes: 'catchUp',
  slowLink: 'catchUp',
  successorsReply: 'catchUp',
  revocationsOffer: 'revocations',
  revocationsRequest: 'revocations',
  revocationsReply: 'revocations',
  stopping: 'stopping',
  missedRuns: 'absences',
  volatileRuns: 'absences',
  stalenessBounds: 'absences',
  links: 'relay',
  envelope: 'relay',
  estimate: 'resume',
  forgottenOffer: 'abridged',
  forgottenQuery: 'abridged',
  forgottenReply: 'abridged',
  abridgedQuery: 'abridged',
  queryUnexplained: 'abridged',
}

const BALLOTS: Needs<ElectionMessage['kind']> = {
  hold: undefined,
  query: undefined,
  held: undefined,
  tokenQuery: undefined,
  token: undefined,
  release: undefined,
  free: undefined,
  recall: undefined,
  recalled: undefined,
  nominate: undefined,
  nominated: undefined,
  seats: undefined,
  invite: 'reconfigure',
  accepted: 'reconfigure',
  snapshotQuery: 'reconfigure',
  snapshot: 'reconfigure',
  install: 'reconfigure',
  installed: 'reconfigure',
  standing: 'reconfigure',
  withdraw: 'withdraw',
  withdrawn: 'withdraw',
}

export function* needsOfBody(body: Body): Generator<Need> {
  yield* needOfKind(body.kind, BODIES[body.kind])
  if (body.kind === 'envelope') yield* needsOfBody(body.message.body)
  if (body.kind === 'election') yield* needsOfBallot(body.message)
  if (body.kind === 'agreement' && body.messages.some(({ kind }) => kind === 'unnominated'))
    yield* needOfKind('unnominated', 'unnominated')
  if (body.kind === 'pull' && body.scope === 'few') yield { what: 'a pull with the scope few', feature: 'resume' }
  if ('entries' in body) for (const entry of body.entries) yield* needsOfEntry(entry)
  if ('omitted' in body) for (const entry of body.omitted) yield* needsOfEntry(entry)
}

export function* needsOfSignal({ content }: Signal): Generator<Need> {
  yield { what: 'a signal', feature: 'signals' }
  const message = decodeSignalContent(content)
  if (message?.kind === 'message' && message.restHash !== undefined)
    yield { what: 'a published message with an abridged list of writes', feature: 'abridged' }
}

export function* needsOfRequest(request: ClientMessage): Generator<Need> {
  if (request.kind === 'hello') return
  yield* needOfKind(request.kind, REQUESTS[request.kind].needs)
  if (request.kind !== 'write') return
  if (request.agree === true) yield { what: 'an agreed write', feature: 'agree' }
  for (const change of request.changes) yield* needsOfChange(change)
}

function* needOfKind(kind: string, feature: FeatureWord | undefined): Generator<Need> {
  if (feature !== undefined) yield { what: `the message ${kind}`, feature }
}

function* needsOfBallot(ballot: ElectionMessage): Generator<Need> {
  yield* needOfKind(ballot.kind, BALLOTS[ballot.kind])
  if (ballot.kind === 'recalled' && ballot.agreed !== undefined) yield* needOfKind('recalledWithFacts', 'agree')
}

function* needsOfEntry(entry: WrittenEntry): Generator<Need> {
  if (isHiddenKey(entry.key)) yield { what: 'an entry of a merged value', feature: 'values' }
  if (entry.renews !== undefined) yield { what: 'a touch', feature: 'touch' }
  if (entry.kind === 'renewal') yield { what: 'a touch without its value', feature: 'renewals' }
  if (hasAgreedFlag(entry)) yield { what: 'an entry with the flag of agreed writes', feature: 'agreedFlag' }
}

function* needsOfChange(change: Change): Generator<Need> {
  if (change.kind === 'touch') yield { what: 'a touch', feature: 'touch' }
  if ('element' in change) yield { what: 'a change of a merged value', feature: 'values' }
  if (change.kind === 'add' && change.isBatchAdd === true) yield { what: 'an add in a batch', feature: 'batchAdd' }
  if (isRevert(change)) yield { what: 'a revert', feature: isCounterRevert(change) ? 'counterRevert' : 'keyHistory' }
  if (protectsMergedValue(change)) yield { what: 'a change that spares a merged value', feature: 'spare' }
}
