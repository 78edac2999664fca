/**
 * Performs the planned operations on merged values at each client's node, and records in the ledger what each operation
 * saw and wrote. A call without a reply is retried with its idempotency key, at the same node or the next one.
 */

import { type Entry, type Version, valueVersionOf } from '../../src/core/model/entry.ts'
import {
  DELETE_MARKER,
  EXPIRY_MARKER,
  elementKeyOf,
  shardPrefixOf,
  shownKeyOf,
  typeOf,
} from '../../src/core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { lettersOf, type OriginId } from '../../src/core/model/origin.ts'
import type { Change, Written } from '../../src/core/model/write-request.ts'
import type { Replica } from '../../src/core/replica.ts'
import type { Host } from '../../src/host/host.ts'
import type { WriteDone } from '../../src/host/host-api.ts'
import type { SimClient } from '../cluster/sim-client.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { ValueOperation } from '../history/operation.ts'
import { elementEntriesOf, freshIndex } from '../oracle/fresh-index.ts'
import type { MadeOperation, ValueLedger } from '../oracle/value-ledger.ts'
import type { Plan } from '../plan/plan.ts'
import type { World } from '../time/world.ts'
import type { Tally } from './tally.ts'

/** One in this many calls loses the reply to its first attempt. */
const LOST_EVERY = 10
const ANSWER_WITHIN_MS = 1_500
const ATTEMPTS = 3
/** The polling interval of a call that waits for a deferred call on the same key. */
const QUEUED_MS = 5

interface Call {
  readonly operation: ValueOperation
  readonly request: number
  readonly calledMs: number
  readonly acknowledged: (node: string, version: Version) => void
  readonly attempt: number
  /** The runs to which earlier attempts were sent. */
  readonly triedRuns: ReadonlySet<string>
}

/** A call that waits at its node until the node's new origin is durable. */
interface Deferred {
  readonly replica: Replica
  readonly key: string
}

/** The state of a node just before it applies a call. */
interface Before
  extends Pick<
    MadeOperation,
    'seen' | 'seenAhead' | 'begins' | 'followsEnd' | 'slowestClockMs' | 'slowestWallMs' | 'found'
  > {
  /** Origin → the timestamp of its latest write, even if that is ahead of the clock. */
  readonly latest: ReadonlyMap<OriginId, number>
  /** Whether the key had no internal entries. */
  readonly isPlain: boolean
}

export class ValueCalls {
  readonly #world: World
  readonly #nodes: readonly SimNode[]
  readonly #ledger: ValueLedger
  readonly #tally: Tally
  /** The keys that get an expiry. Only their checker needs the value before each call. */
  readonly #ending: ReadonlySet<string>
  readonly #deferred = new Set<Deferred>()
  #calls = 0

  constructor(world: World, nodes: readonly SimNode[], ledger: ValueLedger, { steps }: Plan, tally: Tally) {
    const changes = steps.filter((step) => step.kind === 'change')
    this.#ending = new Set(
      changes.filter(({ how, ttlMs }) => how === 'expire' || ttlMs !== undefined).map(({ key }) => key),
    )
    this.#world = world
    this.#nodes = nodes
    this.#ledger = ledger
    this.#tally = tally
  }

  perform(operation: ValueOperation, client: SimClient): void {
    const at = this.#nodes.findIndex(({ name }) => name === client.node)
    if (at < 0) return
    const request = ++this.#calls
    const call = { operation, request, calledMs: this.#world.nowMs, acknowledged: client.awaitValueChange() }
    this.#attempt({ ...call, attempt: 1, triedRuns: new Set() }, at)
  }

  #attempt(call: Call, at: number): void {
    const node = this.#nodes[at % this.#nodes.length]
    const { operation, request, attempt } = call
    const host = node?.isServing === true && !node.isPaused ? node.host : undefined
    const triedRuns = new Set(call.triedRuns)
    let isAnswered = false
    if (node !== undefined && host !== undefined) {
      // The node applies all deferred calls in one step, so their writes can be distinguished only by key.
      if ([...this.#deferred].some((one) => one.replica === host.replica && one.key === operation.key)) {
        this.#world.schedule(QUEUED_MS, () => this.#attempt(call, at))
        return
      }
      triedRuns.add(host.run)
      const losesRequest = attempt === 1 && operation.loses === 'request'
      const losesAnswer = attempt === 1 && (operation.loses === 'answer' || request % LOST_EVERY === 0)
      const answered = (written: Written | undefined): void => {
        isAnswered = !losesAnswer
        if (isAnswered && written !== undefined) call.acknowledged(node.name, written.version)
      }
      if (!losesRequest) this.#send(call, node, host, answered)
    }
    if (attempt === ATTEMPTS) return
    const staysAtNode = attempt === 1 && operation.loses !== undefined
    this.#world.schedule(ANSWER_WITHIN_MS, () => {
      if (!isAnswered) this.#attempt({ ...call, attempt: attempt + 1, triedRuns }, staysAtNode ? at : at + 1)
    })
  }

  #send(call: Call, node: SimNode, host: Host, answered: (written: Written | undefined) => void): void {
    const { operation, request, calledMs, attempt, triedRuns } = call
    const { replica } = host
    const before = this.#before(node, replica, operation)
    const triedForMs = attempt === 1 ? undefined : Math.ceil(this.#world.nowMs - calledMs)
    const [triedAtRun] = triedRuns.size === 1 ? triedRuns : []
    const options = { idempotencyKey: { client: 'values', request }, triedForMs, triedAtRun }
    const done: WriteDone = (error, written) => {
      if (error?.code === 'ERR_INTERNAL') this.#ledger.internalErrors.push(`${node.name}: ${error.message}`)
      if (error === undefined && triedAtRun === host.run) this.#tally.count('valueCallsRetriedAtSameRun')
      answered(written)
    }
    host.write(partsOf(operation).map(changeOf), done, options)
    if (replica.run.isDurable) this.#record(call, replica, before)
    else this.#recordWhenMade(call, node, replica)
  }

  /** The node applies the call in the step in which its origin becomes durable, or never if it crashes first. */
  #recordWhenMade(call: Call, node: SimNode, replica: Replica): void {
    const deferred = { replica, key: call.operation.key }
    this.#deferred.add(deferred)
    this.#tally.count('valueCallsDeferred')
    let before: Before | undefined
    const stopReading = node.beforeStep(({ kind }) => {
      if (kind === 'durable') before = this.#before(node, replica, call.operation)
    })
    const stopWaiting = node.onStep(() => {
      if (node.host?.replica === replica && !replica.run.isDurable) return
      stopReading()
      stopWaiting()
      this.#deferred.delete(deferred)
      if (replica.run.isDurable && before !== undefined) this.#record(call, replica, before)
    })
  }

  #before(node: SimNode, replica: Replica, { key, how }: ValueOperation): Before {
    const { versionVector, latestWrites } = replica.coverage
    const value = this.#ending.has(key) ? freshIndex(replica, key, node.readMs()) : undefined
    return {
      seen: new Map(versionVector.toEntries()),
      seenAhead: entriesAhead(replica, key),
      latest: new Map(latestWrites.toEntries()),
      begins: value?.type === undefined,
      followsEnd: (value?.markers.end.at ?? 0) > 0,
      slowestClockMs: Math.min(...this.#nodes.map((one) => (one.host === undefined ? one.now().wallMs : one.readMs()))),
      slowestWallMs: Math.min(...this.#nodes.map((one) => one.now().wallMs)),
      found: value !== undefined && how === 'expire' ? elementEntriesOf(value) : [],
      isPlain: value?.size === 0,
    }
  }

  #record({ operation, request }: Call, replica: Replica, { latest, isPlain, ...before }: Before): void {
    const { key } = operation
    const entries = writesSince(replica, latest).filter((entry) => shownKeyOf(entry.key) === key)
    const last = entries.at(-1)
    if (last === undefined) return
    const writes = new Map(entries.map((entry) => [entry.key, entry]))
    const contentAt = (place: string): Entry | undefined => {
      const entry = writes.get(place)
      return entry?.renews === undefined ? entry : undefined
    }
    const markerKind = operation.how === 'expire' ? EXPIRY_MARKER : DELETE_MARKER
    const marker = contentAt(shardPrefixOf(key, markerKind) + lettersOf(last.origin))
    const parts = partsOf(operation)
    const clockMs = unixMsFromHlc(replica.state.clock.last)
    const isGone = this.#ending.has(key) && freshIndex(replica, key, clockMs).type === undefined
    const timing = {
      clockMs,
      madeMs: this.#world.nowMs,
      time: last.time,
      role: isGone ? 'end' : roleOf(operation),
      isPlain,
    } as const
    const made = parts.map(({ how, element, number, ttlMs }) => {
      const plain = how === 'add' ? undefined : contentAt(elementKeyOf(key, element))
      const version = parts.length > 1 ? (plain ?? last) : last
      return { ...before, ...timing, request, how, key, element, number, ttlMs, version, writes, plain, marker }
    })
    this.#ledger.made(made)
    this.#tally.count('valuesChanged')
    if (marker !== undefined) this.#tally.count('markersWritten')
  }
}

function roleOf({ how }: ValueOperation): MadeOperation['role'] {
  if (how === 'expire') return 'touch'
  return how === 'set' ? 'put' : 'change'
}

/** Key → version of the entries of a value that a reconciliation has applied before its commit. */
function entriesAhead({ coverage, store }: Replica, key: string): ReadonlyMap<string, Version> {
  const ahead = new Map<string, Version>()
  for (const origin of store.originIndex.origins)
    for (const rows of store.originIndex.rowsAbove(origin, coverage.versionVector.get(origin)))
      for (const row of rows) {
        const entry = store.records.entryAt(row)
        if (shownKeyOf(entry.key) === key) ahead.set(entry.key, valueVersionOf(entry))
      }
  return ahead
}

/** The entries that the node's current run has written after `latest`, in the order in which it wrote them. */
function writesSince({ coverage, origin, store }: Replica, latest: ReadonlyMap<OriginId, number>): readonly Entry[] {
  const authors = coverage.latestWrites.toEntries().filter(([author]) => lettersOf(author) === lettersOf(origin))
  const parts = authors.flatMap(([author]) => store.originIndex.rowsAbove(author, latest.get(author) ?? 0))
  return parts.flatMap((rows) => Array.from(rows, (row) => store.records.entryAt(row)))
}

/** The changes of one call. The empty content of a set's member counts as 0. */
function partsOf(operation: ValueOperation): readonly ValueOperation[] {
  const { how, element, number } = operation
  const content = (one: number): number => (typeOf(element) === 'set' ? 0 : one)
  if (how !== 'fill') return [{ ...operation, number: content(number) }]
  return Array.from({ length: number }, (_, at) => ({ ...operation, element: element + at, number: content(at % 100) }))
}

function changeOf({ how, key, element, number, ttlMs }: ValueOperation): Change {
  const value = new Uint8Array(Buffer.from(typeOf(element) === 'set' ? '' : String(number)))
  switch (how) {
    case 'add':
      return { kind: 'add', key, element, by: number, ttlMs }
    case 'put':
    case 'fill':
      return { kind: 'putElement', key, value, element }
    case 'set':
      return { kind: 'put', key, value, ttlMs }
    case 'remove':
      return { kind: 'removeElement', key, element }
    case 'delete':
      return { kind: 'delete', key }
    case 'expire':
      return { kind: 'touch', key, ttlMs: number === 0 ? undefined : 1_000 * number }
  }
}
