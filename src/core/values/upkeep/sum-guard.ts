/**
 * The rule `rejoin`: a compaction waits only for members. A node that was not waited for may have reset the same counter,
 * and that reset would cancel the whole compacted sum. So neither side accepts the entries of the other, and the node
 * with the reset stops. Each side decides from its own exchange, so the two need no message for this.
 */

import type { ReplicaContext } from '../../context/replica-context.ts'
import { type Entry, isExpired, type LiveEntry, REMOVED, type Version, type WrittenEntry } from '../../model/entry.ts'
import { elementOf, isHiddenKey, isMarkerKey, isShardKey, ownerOf } from '../../model/hidden-key.ts'
import { unixMsFromHlc } from '../../model/hybrid-clock.ts'
import { lettersOf, type OriginId } from '../../model/origin.ts'
import type { VersionVector } from '../../model/version-vector.ts'
import type { Now } from '../../protocol/step.ts'
import type { StagedEntries } from '../../store/staged-entries.ts'
import { isBareCount } from '../counter-shard.ts'
import type { MergedValues } from '../merged-values.ts'
import { firstVersionOf, latestContextOf, type Rivalry, rivalryOf } from '../rival-contexts.ts'
import { RefusedPeers } from './refused-peers.ts'

type Vector = Pick<VersionVector, 'get'>

/** A rivalry between the context of this node and one of a peer. */
interface Contest extends Rivalry {
  readonly isOwnWinner: boolean
}

/** What an exchange has delivered so far. */
interface Notes {
  /** The HLC of its first context. Resets that this node makes later were not compared with the delivered ones. */
  readonly since: number
  /** The key of a value → versions of this node's contexts. The value is safe if the peer covers them all. */
  readonly suspects: Map<string, Version[]>
}

export class SumGuard {
  readonly refusedPeers: RefusedPeers
  readonly #context: ReplicaContext
  readonly #values: MergedValues
  readonly #notes = new WeakMap<StagedEntries, Notes>()

  constructor(context: ReplicaContext, values: MergedValues) {
    this.#context = context
    this.#values = values
    this.refusedPeers = new RefusedPeers(context)
  }

  /** Whether a push must be replaced by a pull, since only the version vector of its sender can show that it is safe. */
  suspects(entries: readonly WrittenEntry[]): boolean {
    if (!this.#values.families.hasEverHeld) return false
    return entries.some((entry) => this.#hasContext(entry) && this.#contestOf([entry]) !== undefined)
  }

  /** Call it for the entries of each message of an exchange, so that its commit needs to examine only a few values. */
  note(staged: StagedEntries, entries: readonly Entry[]): void {
    const since = this.#context.state.clock.last
    for (const entry of entries) {
      if (!this.#hasContext(entry)) continue
      const { suspects } = this.#notes.getOrInsertComputed(staged, () => ({ since, suspects: new Map() }))
      const contest = this.#contestOf([entry])
      if (contest !== undefined) suspects.getOrInsert(ownerOf(entry.key), []).push(ownVersionIn(contest))
    }
  }

  /** Whether an exchange may commit. `last` are its entries that are not staged, and `remote` is the peer's vector. */
  admits(peer: string, staged: StagedEntries, last: readonly Entry[], remote: () => Vector, now: Now): boolean {
    this.note(staged, last)
    const notes = this.#notes.get(staged)
    if (notes === undefined) return true
    const vector = remote()
    for (const key of this.#keysAtRisk(notes, staged, last, vector)) {
      const delivered = [...staged.hiddenEntriesOf(key), ...last].filter((entry) => this.#hasContext(entry))
      const counters = Map.groupBy(
        delivered.filter((entry) => ownerOf(entry.key) === key),
        (entry) => elementOf(entry.key),
      )
      for (const shards of counters.values()) {
        const contest = this.#contestOf(shards)
        if (contest === undefined || !this.#losesCounts(contest, vector)) continue
        this.refusedPeers.refuse(peer, key, contest.isOwnWinner, now)
        return false
      }
    }
    return true
  }

  #keysAtRisk({ since, suspects }: Notes, staged: StagedEntries, last: readonly Entry[], remote: Vector): Set<string> {
    const { state, run } = this.#context
    const { originIndex, records } = state.store
    const keys = new Set<string>()
    for (const [key, versions] of suspects) if (!versions.every((version) => covers(remote, version))) keys.add(key)
    const lastOwners = new Set(last.filter((entry) => this.#hasContext(entry)).map(({ key }) => ownerOf(key)))
    originIndex.walkAbove(run.origin, since, (row) => {
      const entry = records.borrowAt(row)
      const key = this.#hasContext(entry) ? ownerOf(entry.key) : undefined
      if (key !== undefined && (staged.hiddenCountOf(key) > 0 || lastOwners.has(key))) keys.add(key)
      return true
    })
    return keys
  }

  #hasContext(entry: WrittenEntry): entry is LiveEntry {
    const { key } = entry
    if (entry.kind !== 'live' || !isHiddenKey(key) || !isShardKey(key) || isMarkerKey(key)) return false
    const hasEnded = entry.expiresAt === REMOVED || isExpired(entry, unixMsFromHlc(this.#context.state.clock.last))
    return !hasEnded && !isBareCount(entry.value, 0, entry.value.length)
  }

  /** Compares the shards of one counter that a peer has sent with those of this node. */
  #contestOf(delivered: readonly LiveEntry[]): Contest | undefined {
    const shardKey = delivered[0]?.key ?? ''
    const key = ownerOf(shardKey)
    if (!this.#values.families.has(key)) return undefined
    const own = latestContextOf(this.#values.at(key).element(elementOf(shardKey)).shards)
    const other = own && latestContextOf(delivered)
    const rivalry = own && other && rivalryOf(own, other)
    if (rivalry === undefined) return undefined
    const isOwnWinner = rivalry.winner === own
    // A node that has had a compaction has replaced it on purpose.
    const hasHadLoser = isOwnWinner && covers(this.#context.state.coverage.versionVector, firstVersionOf(rivalry.loser))
    return hasHadLoser ? undefined : { ...rivalry, isOwnWinner }
  }

  /**
   * Members may reset and compact concurrently, because the shards then still exist. But a compaction has then waited until
   * every member had its counts, and had passed on all earlier writes.
   */
  #losesCounts(contest: Contest, remote: Vector): boolean {
    const { winner, unseen, isOwnWinner } = contest
    const own = this.#context.state.coverage.versionVector
    if (covers(remote, ownVersionIn(contest))) return false
    if (!isOwnWinner && covers(own, winner.version)) return false
    const winnerSide = isOwnWinner ? own : remote
    const origins = Map.groupBy<string, OriginId>(
      own.toEntries().map(([origin]) => origin),
      lettersOf,
    )
    const hasCount = (run: string, time: number): boolean =>
      origins.get(run)?.some((origin) => covers(winnerSide, { origin, time })) === true
    return unseen.some(({ run, at }) => winner.version.time < at || !hasCount(run, at))
  }
}

/** A peer that covers this version has seen the context of this node, and has kept or replaced it on purpose. */
function ownVersionIn({ winner, loser, isOwnWinner }: Contest): Version {
  return isOwnWinner ? winner.version : firstVersionOf(loser)
}

function covers(vector: Vector, { origin, time }: Version): boolean {
  return vector.get(origin) >= time
}
