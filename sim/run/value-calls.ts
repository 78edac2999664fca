/**
 * Makes the planned operations on merged values, at the node of their client. A call without an answer is repeated at
 * another node, with its idempotency key.
 */

import type { Entry, Version } from '../../src/core/model/entry.ts'
import {
  DELETE_MARKER,
  EXPIRY_MARKER,
  elementKeyOf,
  shardPrefixOf,
  shownKeyOf,
  typeOf,
} from '../../src/core/model/hidden-key.ts'
import { lettersOf } from '../../src/core/model/origin.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { Replica } from '../../src/core/replica.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { ValueOperation } from '../history/operation.ts'
import { freshIndex } from '../oracle/fresh-index.ts'
import type { ValueLedger } from '../oracle/value-ledger.ts'
import type { Plan } from '../plan/plan.ts'
import type { World } from '../time/world.ts'
import type { Tally } from './tally.ts'

/** One in so many calls gets no answer. */
const LOST_EVERY = 10
const ANSWER_WITHIN_MS = 1_500
const ATTEMPTS = 3

export class ValueCalls {
  readonly #world: World
  readonly #nodes: readonly SimNode[]
  readonly #ledger: ValueLedger
  readonly #tally: Tally
  /** The keys that get an expiry. Only their checker needs the value before each call. */
  readonly #ending: ReadonlySet<string>
  #calls = 0

  constructor(world: World, nodes: readonly SimNode[], ledger: ValueLedger, { steps }: Plan, tally: Tally) {
    this.#ending = new Set(steps.flatMap((step) => (step.kind === 'change' && step.how === 'expire' ? step.key : [])))
    this.#world = world
    this.#nodes = nodes
    this.#ledger = ledger
    this.#tally = tally
  }

  perform(operation: ValueOperation, node: string): void {
    const at = this.#nodes.findIndex(({ name }) => name === node)
    if (at >= 0) this.#attempt(operation, at, { request: ++this.#calls, calledMs: this.#world.nowMs, attempt: 1 })
  }

  #attempt(
    operation: ValueOperation,
    at: number,
    call: { readonly request: number; readonly calledMs: number; readonly attempt: number },
  ): void {
    const node = this.#nodes[at % this.#nodes.length]
    const { request, calledMs, attempt } = call
    const triedForMs = attempt === 1 ? undefined : Math.ceil(this.#world.nowMs - calledMs)
    let isAnswered = false
    if (node?.host !== undefined && node.isServing && !node.isPaused) {
      const { replica } = node.host
      const seen = new Map(replica.coverage.versionVector.toEntries())
      const before = ownWrites(replica)
      const options = { idempotencyKey: { client: 'values', request }, triedForMs }
      // Some answers get lost, so the next node may have seen the first attempt.
      const isLost = attempt === 1 && request % LOST_EVERY === 0
      const parts = partsOf(operation)
      const { key, how } = operation
      const value = this.#ending.has(key) ? freshIndex(replica, key, node.readMs()) : undefined
      const [begins, followsEnd] = [value?.type === undefined, (value?.markers.end.at ?? 0) > 0]
      const found =
        value && how === 'expire' ? [...value.elements()].flatMap((one) => value.element(one).entry ?? []) : []
      node.host.write(parts.map(changeOf), () => (isAnswered = !isLost), options)
      const version = ownWrites(replica).find(
        ({ origin, time }) => time > (before.find((one) => one.origin === origin)?.time ?? 0),
      )
      // The node defers the write until its origin is durable.
      if (!replica.run.isDurable) this.#ledger.unsure.add(key)
      const ownWrite = (place: string): Entry | undefined => {
        const held = replica.store.held(place)
        return held !== undefined && held.renews === undefined && held.time > (seen.get(held.origin) ?? 0)
          ? held
          : undefined
      }
      if (version !== undefined && !isEviction(replica, version, key)) {
        const marker = ownWrite(
          shardPrefixOf(key, how === 'expire' ? EXPIRY_MARKER : DELETE_MARKER) + lettersOf(version.origin),
        )
        const call = { request, seen, marker, begins, followsEnd, found }
        const made = parts.map(({ how, element, number }) => {
          const plain = how === 'add' ? undefined : ownWrite(elementKeyOf(key, element))
          return { ...call, how, key, element, number, plain, version: (parts.length > 1 && plain) || version }
        })
        this.#ledger.made(made)
        this.#tally.count('valuesChanged')
        if (marker !== undefined) this.#tally.count('markersWritten')
      }
    }
    if (attempt === ATTEMPTS) return
    this.#world.schedule(ANSWER_WITHIN_MS, () => {
      if (!isAnswered) this.#attempt(operation, at + 1, { ...call, attempt: attempt + 1 })
    })
  }
}

/** The latest writes of the node's run, also those with times ahead of its clock. */
function ownWrites({ coverage, origin }: Replica): readonly { readonly origin: string; readonly time: number }[] {
  const own = coverage.latestWrites.toEntries().filter(([author]) => lettersOf(author) === lettersOf(origin))
  return own.map(([author, time]) => ({ origin: author, time }))
}

/** Whether the write changed another key: a full node evicts before a call, even if it then refuses the call. */
function isEviction({ store }: Replica, { origin, time }: Version, key: string): boolean {
  const row = store.originIndex.firstAbove(origin, time - 1)
  return row >= 0 && shownKeyOf(store.records.entryAt(row).key) !== key
}

/** The changes of one call. The empty content of a set's member counts as 0. */
function partsOf(operation: ValueOperation): readonly ValueOperation[] {
  const { how, element, number } = operation
  const content = (one: number): number => (typeOf(element) === 'set' ? 0 : one)
  if (how !== 'fill') return [{ ...operation, number: content(number) }]
  return Array.from({ length: number }, (_, at) => ({ ...operation, element: element + at, number: content(at % 100) }))
}

function changeOf({ how, key, element, number }: ValueOperation): Change {
  const value = new Uint8Array(Buffer.from(typeOf(element) === 'set' ? '' : String(number)))
  switch (how) {
    case 'add':
      return { kind: 'add', key, element, by: number }
    case 'put':
    case 'fill':
      return { kind: 'putElement', key, value, element }
    case 'set':
      return { kind: 'put', key, value }
    case 'remove':
      return { kind: 'removeElement', key, element }
    case 'delete':
      return { kind: 'delete', key }
    case 'expire':
      return { kind: 'touch', key, ttlMs: 1_000 * number }
  }
}
