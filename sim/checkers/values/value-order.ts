/**
 * I38: reads of a merged value are monotonic. An addition or member that an observer has seen stays visible until it is
 * removed by a node that had seen it, and never reappears afterwards. There are three kinds of observers: a session
 * across all its nodes, which also knows its own changes and its events; the watches of a session; and all readers of
 * one process. A session starts afresh when a read fails with `ERR_BEHIND`.
 *
 * Only the values of `oracle/traced-values.ts` are checked. I10 checks that a watch reaches the latest state.
 */

import type { Entry, Version } from '../../../src/core/model/entry.ts'
import type { OriginId } from '../../../src/core/model/origin.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Call, WatchEvents } from '../../history/history.ts'
import type { Checker } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { elementOfPart, isTraced, type Part, partOf, partsIn } from '../../oracle/traced-values.ts'
import { hasSeen, isSeen, type MadeOperation, placeOf, writesRemovalOf } from '../../oracle/value-ledger.ts'
import { isRemovedAheadOf } from '../../oracle/write-fate.ts'
import { PendingRecounts, type Source } from './pending-recounts.ts'

interface Sighting {
  readonly state: 'present' | 'removed'
  /** When the observer learned this. Only reads that began later must reflect it. */
  readonly atMs: number
}

/** Key → part → what the observer knows of it. */
type Knowledge = Map<string, Map<Part, Sighting>>

/** One value in the answer to a read, or in an event. */
interface View extends Source {
  readonly key: string
  readonly parts: ReadonlySet<Part>
  readonly askedMs: number
}

/** The process that a read was sent to, and its version vector at that moment. */
interface Recipient {
  readonly host: object
  readonly seen: ReadonlyMap<OriginId, number>
}

export class ValueOrder extends SceneChecker implements Checker {
  readonly id = 'I38'
  readonly rule =
    'reads and events of a merged value keep each change that their session or node has seen, and a removed part does not return'
  /** By client. */
  readonly #sessions = new Map<string, Knowledge>()
  readonly #watches = new Map<string, Knowledge>()
  /** By the host of a process. */
  readonly #processes = new WeakMap<object, Knowledge>()
  /** By read in progress. */
  readonly #recipients = new WeakMap<Call, Recipient>()
  readonly #pendingRecounts = new PendingRecounts(this.scene)

  replayed(node: SimNode): void {
    this.#pendingRecounts.replayed(node)
  }

  called(call: Call): void {
    const isRead = call.operation.kind === 'get' || call.operation.kind === 'scan'
    const host = isRead ? this.nodeOf(call.node)?.host : undefined
    if (host === undefined) return
    this.#recipients.set(call, { host, seen: new Map(host.replica.coverage.versionVector.toEntries()) })
  }

  ended(call: Call): void {
    const recipient = this.#recipients.get(call)
    if (call.outcome !== 'ok' || recipient === undefined) return
    const { host, seen } = recipient
    const { client, node, calledMs } = call
    for (const [key, entry] of this.#tracedEntriesOf(call)) {
      const isSameProcess = this.nodeOf(node)?.host === host
      const hadSeen = (version: Version): boolean =>
        (isSameProcess && isSeen(seen, version)) || this.#implies(entry, version)
      const view = { key, parts: partsIn(entry), node, askedMs: calledMs, hadSeen }
      this.#checkView(
        `a reader of ${node}`,
        this.#processes.getOrInsertComputed(host, () => new Map()),
        view,
      )
      this.#checkView(client, knowledgeOf(this.#sessions, client), view)
    }
  }

  watched({ client, node, entries }: WatchEvents): void {
    const { nowMs } = this.scene.world
    for (const entry of entries) {
      if (!isTraced(entry.key)) continue
      const hadSeen = (version: Version): boolean => this.#implies(entry, version)
      const view = { key: entry.key, parts: partsIn(entry), node, askedMs: nowMs, hadSeen }
      const watch = knowledgeOf(this.#watches, client)
      this.#checkView(`the watch of ${client}`, watch, view)
      // An event may be older than the reply to a read, so it updates the session but is not checked against it.
      for (const [part, { state }] of watch.get(entry.key) ?? []) this.#learn(client, entry.key, part, state)
    }
  }

  valueChanged(client: string, version: Version): void {
    const { valueLedger } = this.scene
    const change = valueLedger.operationAt(version)
    if (change === undefined || !isTraced(change.key)) return
    if (isInsertion(change)) {
      this.#learn(client, change.key, partOf(change), 'present')
      return
    }
    for (const element of valueLedger.elementsOf(change.key)) {
      if (!writesRemovalOf(change, element)) continue
      const removed = valueLedger
        .of(change.key, element)
        .filter((one) => isInsertion(one) && isSeen(change.seen, one.version))
      for (const one of removed) this.#learn(client, change.key, partOf(one), 'removed')
    }
  }

  readFellBehind(client: string): void {
    this.#sessions.delete(client)
    this.#watches.delete(client)
  }

  watchFellBehind(client: string): void {
    this.#watches.delete(client)
  }

  /** The traced values that a read has covered. A scan also covers those that it does not list. */
  #tracedEntriesOf({ operation, entry, entries = [] }: Call): ReadonlyMap<string, Entry | undefined> {
    const covered = new Map<string, Entry | undefined>()
    if (operation.kind === 'get' && isTraced(operation.key)) covered.set(operation.key, entry)
    if (operation.kind !== 'scan') return covered
    const lastKey = entries.length < operation.limit ? undefined : entries.at(-1)?.key
    for (const key of this.scene.valueLedger.keys) {
      const isInPage = key.startsWith(operation.prefix) && (lastKey === undefined || key <= lastKey)
      if (isTraced(key) && isInPage)
        covered.set(
          key,
          entries.find((one) => one.key === key),
        )
    }
    return covered
  }

  /** A node that shows a value has all writes up to its version from the same origin, unless memory was short. */
  #implies(shown: Entry | undefined, write: Version): boolean {
    if (shown === undefined || this.scene.ledger.shortages.excuses(shown)) return false
    return shown.origin === write.origin && shown.time >= write.time
  }

  #learn(client: string, key: string, part: Part, state: Sighting['state']): void {
    const sightings = knowledgeOf(this.#sessions, client).getOrInsertComputed(key, () => new Map())
    const former = sightings.get(part)?.state
    if (former !== 'removed' && former !== state) sightings.set(part, { state, atMs: this.scene.world.nowMs })
  }

  #checkView(observer: string, knowledge: Knowledge, view: View): void {
    const { key, parts, node, askedMs } = view
    const atMs = this.scene.world.nowMs
    const sightings = knowledge.getOrInsertComputed(key, () => new Map())
    for (const [part, sighting] of sightings) {
      const isUnchanged = parts.has(part) === (sighting.state === 'present')
      if (isUnchanged || sighting.atMs > askedMs) continue
      const attempts = this.#attemptsOf(key, part)
      if (sighting.state === 'present' && this.#isRemoved(attempts)) {
        sightings.set(part, { state: 'removed', atMs })
        continue
      }
      const isExcused =
        sighting.state === 'present' ? this.#mayBeMissing(attempts, node) : this.#mayReturn(attempts, view)
      if (!isExcused) {
        const fault = sighting.state === 'present' ? 'lacks it, although no removal has seen it' : 'shows it again'
        throw this.broken(`${observer} has seen "${part}" of ${key} as ${sighting.state}, and now ${node} ${fault}`)
      }
      sightings.delete(part)
    }
    for (const part of parts) {
      if (sightings.has(part)) continue
      if (this.#attemptsOf(key, part).length === 0)
        throw this.broken(`${node} shows "${part}" in ${key}, which no client has added`)
      sightings.set(part, { state: 'present', atMs })
    }
  }

  /** The operations that have inserted this part: one, or several if nodes have repeated the call. */
  #attemptsOf(key: string, part: Part): readonly MadeOperation[] {
    return this.scene.valueLedger.of(key, elementOfPart(part)).filter((one) => isInsertion(one) && partOf(one) === part)
  }

  #isRemoved(attempts: readonly MadeOperation[]): boolean {
    return attempts.some((one) => this.#removalsOf(one).length > 0)
  }

  #removalsOf(insertion: MadeOperation): readonly MadeOperation[] {
    const { key, element, version } = insertion
    const resets = this.scene.valueLedger.resetsOf(key, element)
    return resets.filter(
      (one) => !isInsertion(one) && hasSeen(one, insertion, insertion.writes.get(placeOf(insertion)) ?? version),
    )
  }

  #mayBeMissing(attempts: readonly MadeOperation[], node: string): boolean {
    const { ledger } = this.scene
    const seen = this.nodeOf(node)?.host?.replica.coverage.versionVector
    return attempts.some((one) => {
      if (this.isExempt('writeOnLostDisks', ledger.wiped.has(one.version))) return true
      return seen !== undefined && isRemovedAheadOf(ledger, seen, placeOf(one), one.version)
    })
  }

  #mayReturn(attempts: readonly MadeOperation[], source: Source): boolean {
    const { ledger } = this.scene
    if (this.isExempt('memberInsertedTwice', attempts.length > 1 && attempts[0]?.how === 'put')) return true
    return attempts.some((one) => {
      const awaitsRecount = this.#pendingRecounts.mayShow(one, this.#removalsOf(one), source)
      return this.isExempt('deletedCountShows', awaitsRecount) || ledger.isCornerCase(placeOf(one), one.version)
    })
  }
}

function isInsertion({ how }: MadeOperation): boolean {
  return how === 'add' || how === 'put'
}

function knowledgeOf(byClient: Map<string, Knowledge>, client: string): Knowledge {
  return byClient.getOrInsertComputed(client, () => new Map())
}
