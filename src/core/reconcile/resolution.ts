/**
 * Resolves the replies of one reconciliation as they arrive, so that no step handles more than one message. It stages
 * the responder's entries that have won, and the removal of the local values that have lost. Both take effect with the
 * commit.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { LostRenewals, mayHaveEndedUnrenewed } from '../garbage/lost-renewals.ts'
import type { Staging } from '../memory/staging.ts'
import { isEvictable } from '../model/cache-keys.ts'
import {
  collectableFrom,
  type Entry,
  isSameEntry,
  isSameWrite,
  mergeEntry,
  type Version,
  valueVersionOf,
} from '../model/entry.ts'
import { isLateWrite } from '../model/late-write.ts'
import type { OriginId } from '../model/origin.ts'
import { completedVector, type VectorView, type VersionVector } from '../model/version-vector.ts'
import type { Comparison } from '../protocol/report.ts'
import type { ResponderState } from '../protocol/responder-state.ts'
import type { Now } from '../protocol/step.ts'
import { overtakes } from '../state/overtaken-writes.ts'
import { isRemovedBy, removalOf } from '../store/staged-removals.ts'
import type { SnapshotEntries, StoreSnapshot } from '../store/store-snapshot.ts'
import { RowSet } from '../store/table/row-set.ts'
import { Removals } from './removals.ts'
import { resolveKey } from './resolve-key.ts'

/** Key hash → the responder's entries. */
export type Answers = ReadonlyMap<number, SnapshotEntries>

export interface ResolutionOptions {
  readonly staging: Staging
  /** This node's snapshot. */
  readonly own: StoreSnapshot
  readonly remote: ResponderState
  /** The part of the responder's version vector that its answer leaves out, since this node has the same. */
  readonly rest: VectorView | undefined
  /** Whether the node is too short of memory to accept any more values. */
  isExhausted(): boolean
}

/** The changes that one answer causes. */
interface Changes {
  /** Removals instead of the values, which would retain the chunks that the store releases meanwhile. */
  readonly removed: Entry[]
  /** Entries that the version vector already covers: a touch lost to damage, or a value whose successor has lost. */
  readonly repaired: Entry[]
  readonly staged: Entry[]
}

export class Resolution {
  readonly staging: Staging
  readonly counts: { -readonly [K in 'unexplained' | 'differed' | 'taken' | 'removed']: Comparison[K] } = {
    unexplained: 0,
    differed: 0,
    taken: 0,
    removed: 0,
  }
  /** The unexplained differences for which neither an eviction nor a lost renewal can account. */
  damagedKeys = 0
  readonly lostRenewals: LostRenewals
  /** The rule `ceiling`: the node has left out values, so it must not commit. */
  isPartial = false
  readonly #context: ReplicaContext
  readonly #options: ResolutionOptions
  /** This node's version vector at the instant of its snapshot. */
  readonly #seenBefore: VectorView
  readonly #remoteVector: Pick<VersionVector, 'get'>
  /** The rows that have received an entry of the responder ahead of the commit. */
  readonly #overriddenRows = new RowSet()
  readonly #removals: Removals
  readonly #ownCovers = (version: Version): boolean => this.#context.state.coverage.versionVector.covers(version)
  readonly #remoteCovers = ({ origin, time }: Version): boolean => this.#remoteVector.get(origin) >= time

  /** Call it in the step that takes this node's snapshot. */
  constructor(context: ReplicaContext, options: ResolutionOptions) {
    this.#context = context
    this.#options = options
    this.staging = options.staging
    this.#seenBefore = context.state.coverage.versionVector.view()
    this.#remoteVector = completedVector(options.remote.versionVector, options.rest)
    this.lostRenewals = new LostRenewals(context, options.remote, this.#seenBefore, this.#remoteCovers)
    this.#removals = new Removals(context, options.staging, this.lostRenewals, options.remote.floor)
  }

  take(answers: Answers, now: Now): void {
    const { store } = this.#context.state
    const changes: Changes = { removed: [], repaired: [], staged: [] }
    this.isPartial ||= this.#options.isExhausted()
    for (const [k, { entries, omitted }] of answers) {
      const keys = new Set([...store.summary.keysOf(k), ...[...entries, ...omitted].map(({ key }) => key)])
      for (const key of keys) {
        const expired = omitted.find((entry) => entry.key === key)
        if (expired !== undefined) this.#resolveOmitted(expired, changes)
        else this.#resolve(key, greatestOf(entries, key), changes)
      }
    }
    this.counts.differed += answers.size
    this.counts.removed += changes.removed.length
    if (this.isPartial) this.#applyWithoutGrowth(changes, now)
    else this.#apply(changes, now)
  }

  #apply({ removed, repaired, staged }: Changes, now: Now): void {
    const { shortage } = this.staging
    this.#removals.take(removed, shortage, now)
    this.#repair(repaired, now)
    const merged = this.staging.take(staged, now, shortage)
    for (const { key } of [...repaired, ...merged]) {
      const row = this.#context.state.store.rowOf(key)
      if (row >= 0) this.#overriddenRows.add(row)
    }
  }

  #applyWithoutGrowth({ removed, staged }: Changes, now: Now): void {
    this.#removals.take(removed, 'all', now)
    this.staging.takeWithoutGrowth(staged, now)
  }

  /**
   * Ends the comparison, and returns the vectors and floor to commit. It also removes values that pushes or pulls have delivered
   * since the snapshot, but that the responder has already seen deleted. No reply mentions them, because their keys
   * were equal in both snapshots.
   */
  finish(now: Now): ResponderState {
    const { store, coverage } = this.#context.state
    const { records } = store
    const removed: Entry[] = []
    for (const [origin, remoteTime] of this.#options.remote.versionVector) {
      // The rules `room` and `successor` store uncovered entries. Those of this exchange may be many, and need no check.
      const coveredTime = coverage.versionVector.get(origin)
      const upTo = this.staging.hasOthersAhead ? remoteTime : Math.min(remoteTime, coveredTime)
      for (const row of this.#rowsAboveSeen(origin)) {
        if (records.timeAt(row) > upTo) break
        // An unchanged entry was part of the comparison. If no reply mentioned it, the responder has it too.
        if (!this.#options.own.hasChanged(row)) continue
        const own = records.borrowAt(row)
        const isAnswered = this.#overriddenRows.has(row) || this.#isReplacedOrKept(own)
        const isStaged = isRemovedBy(this.staging.entries.removals.get(own.key), own)
        if (own.kind === 'live' && !isAnswered && !isStaged) removed.push(removalOf(own))
      }
    }
    this.counts.removed += removed.length
    this.#removals.take(removed, 'none', now)
    const { versionVector, latestWrites } = this.#options.remote
    return { versionVector, latestWrites, floor: this.#removals.floor }
  }

  /** The rows with entries of this origin that the node did not cover at its snapshot, oldest first. */
  *#rowsAboveSeen(origin: OriginId): Generator<number, void> {
    const { originIndex, records } = this.#context.state.store
    let row = originIndex.firstAbove(origin, this.#seenBefore.get(origin))
    for (; row >= 0; row = originIndex.firstAbove(origin, records.timeAt(row))) yield row
  }

  #isReplacedOrKept(own: Entry): boolean {
    const remote = this.staging.entries.borrow(own.key)
    if (remote === undefined) return false
    return isSameWrite(valueVersionOf(own), valueVersionOf(remote)) || mergeEntry(own, remote) !== own
  }

  #resolve(key: string, remote: Entry | undefined, changes: Changes): void {
    const own = this.#context.state.store.borrow(key)
    const resolved = resolveKey(own, remote, this.#ownCovers, this.#remoteCovers)
    const greatest = remote === undefined ? own : mergeEntry(own, remote)
    // It is normal for only one side to have collected a tombstone or an expired value.
    const mayBeCollectedUpTo = Math.max(this.#context.state.clock.last, this.#removals.floor)
    const isLasting = greatest?.kind === 'live' && collectableFrom(greatest) > mayBeCollectedUpTo
    if (isLasting && !isSameEntry(resolved, greatest)) {
      this.counts.unexplained++
      const isLostHere = remote === undefined && this.lostRenewals.note(greatest, this.#removals.floor)
      // The peer reports the loss when it reconciles with this node.
      const isLostThere = own === undefined && mayHaveEndedUnrenewed(greatest, this.#context.state.floor)
      // The rule `staysDeleted`: one side may have ignored a repetition, whose memo has been collected since.
      const mayBeIgnored = isLateWrite(greatest) && resolved === undefined
      if (!isLostHere && !isLostThere && !mayBeIgnored && !this.#mayBeEvicted(greatest)) this.damagedKeys++
    }
    const isTaken = resolved !== own && resolved !== undefined
    if (isTaken) this.counts.taken++
    if (isTaken && this.#ownCovers(resolved)) {
      changes.repaired.push(resolved)
      return
    }
    // Stage the entry even if a push has delivered it meanwhile, or `finish` would remove it.
    const isRemoteKept = remote !== undefined && isSameEntry(resolved, remote)
    if (isRemoteKept && !this.#seenBefore.covers(remote)) changes.staged.push(remote)
    // The commit replaces a value only with a greater entry. Any other loser needs an explicit removal.
    const isReplaced = resolved === own || own === undefined || isSameEntry(resolved, greatest)
    if (!isReplaced) changes.removed.push(removalOf(own))
    else if (own !== undefined && remote !== undefined) this.#resolveOvertaken(own, remote, resolved, changes)
  }

  /** A node repeats an overtaken write when a merge drops it, so this decides whether the two entries are merged. */
  #resolveOvertaken(own: Entry, remote: Entry, resolved: Entry | undefined, changes: Changes): void {
    if (resolved === own) {
      if (overtakes(own, remote) && !this.#ownCovers(valueVersionOf(remote))) changes.staged.push(remote)
      return
    }
    // The rule `staysDeleted`: the responder has either repeated this value, or seen it replaced.
    const isObsolete = own.kind === 'live' && this.#remoteCovers(valueVersionOf(own))
    if (isObsolete && overtakes(remote, own)) changes.removed.push(removalOf(own))
  }

  /** A full cache collects its evictions before its peers have them. */
  #mayBeEvicted(entry: Entry): boolean {
    const { state, options } = this.#context
    return state.cacheFloor > 0 && isEvictable(options.evictPrefixes, entry)
  }

  /** The rule `omit`: the entry is treated as if it had been merged and then immediately collected. */
  #resolveOmitted(expired: Entry, changes: Changes): void {
    const own = this.#context.state.store.borrow(expired.key)
    const isHeld = isSameWrite(own, expired)
    if (isHeld) return
    // A floor in the future would make every pull unsafe until then.
    this.raiseFloor(Math.min(collectableFrom(expired), this.#context.state.clock.last))
    const resolved = resolveKey(own, expired, this.#ownCovers, this.#remoteCovers)
    if (own?.kind !== 'live' || resolved === own) return
    // The rule `madeLast`: there is no merge that would repeat this value, so it stays, and reaches the responder later.
    const isOvertaken = overtakes(expired, own) && !this.#remoteCovers(valueVersionOf(own))
    if (!isOvertaken) changes.removed.push(removalOf(own))
  }

  /** The commit covers entries that the responder has dropped up to this time, so the node's floor must reach it. */
  raiseFloor(time: number): void {
    this.#removals.floor = Math.max(this.#removals.floor, time)
  }

  /** A commit would skip these entries, since they are not new. */
  #repair(entries: readonly Entry[], now: Now): void {
    if (entries.length > 0) this.staging.override({ removed: [], entries, floor: 0 }, now)
  }
}

/** The greatest entry of a key. */
export function greatestOf(entries: readonly Entry[], key: string): Entry | undefined {
  return entries.filter((entry) => entry.key === key).reduce<Entry | undefined>(mergeEntry, undefined)
}
