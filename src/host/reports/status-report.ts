/** Parts of the report on a node for `status`, and the reports on lost updates. */

import type { Access } from '../../access/secret.ts'
import type { Entry } from '../../core/model/entry.ts'
import { namesOf } from '../../core/model/hidden-key.ts'
import { hlcFromUnixMs, isBeforeEpoch, unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { nameOf } from '../../core/model/origin.ts'
import type { AccessReport, ConflictReport, ConflictSide, StatusReport } from '../../core/protocol/report.ts'
import type { Now } from '../../core/protocol/step.ts'
import type { Replica } from '../../core/replica.ts'
import type { LostUpdate } from '../../core/state/lost-updates.ts'

type StoreFacts = 'keys' | 'isMerging' | 'tombstones' | 'tombstonesAwait' | 'floorMs' | 'conflicts' | 'fingerprint'
type TimeFacts = 'clock' | 'clockBehindOwnMs' | 'offsetsMs' | 'stableTimeMs' | 'stalenessMs' | 'stableTimeAwaits'
type MemberFacts =
  'members' | 'formerMembers' | 'hasLastDataDir' | 'stalenessFrom' | 'missedMembers' | 'countersAwait' | 'pastRuns'
type RelayFacts = 'relays' | 'relayedMembers' | 'unreachableMembers' | 'servedPeers'
type OtherFacts = 'origin' | 'parked' | 'salvage' | 'memory' | 'outOfSync' | 'slowLinks' | 'catchUps' | 'keyHistory'
type ReplicaStatus = Pick<StatusReport, StoreFacts | TimeFacts | MemberFacts | RelayFacts | OtherFacts>

/**
 * No member is reported as blocking the stable time until it lags by this much. Some lag is normal, because heartbeats
 * are a second apart and describe an earlier state of the disk.
 */
const STABLE_TIME_LAG_MS = 10_000

export function accessReport(access: Access): AccessReport {
  const { all, acceptsNone } = access.secrets()
  const { certificateEndMs, rejectedFiles } = access
  const secretIds = all.map(({ id }) => id)
  return { access: acceptsNone ? 'open' : 'secret', secretIds, certificateEndMs, rejectedFiles }
}

/** The part of a status that is unknown until recovery ends. */
export const RECOVERING_STATUS: ReplicaStatus = {
  origin: '',
  keys: 0,
  isMerging: false,
  tombstones: 0,
  tombstonesAwait: [],
  floorMs: undefined,
  conflicts: 0,
  clock: 'ok',
  offsetsMs: {},
  parked: 0,
  salvage: undefined,
  fingerprint: '',
  stableTimeMs: undefined,
  stalenessMs: undefined,
  stableTimeAwaits: [],
  members: { alive: 0, suspect: 0, dead: 0, left: 0 },
  memory: undefined,
  outOfSync: [],
  slowLinks: [],
}

/** The part of a status that comes from the replica. */
export function replicaStatus(replica: Replica, now: Now): ReplicaStatus {
  const { store, members, options, routes } = replica
  const { forgetting, forgottenRuns } = replica.membership
  const clock = replica.clockSkewDetector.state
  const counts = { alive: 1, suspect: 0, dead: 0, left: 0 }
  for (const { status } of members.values()) counts[status]++
  const stable = replica.stableTime()
  const stableTimeMs = stable === undefined ? undefined : unixMsFromHlc(stable)
  const expectedStableTime = hlcFromUnixMs(now.wallMs - STABLE_TIME_LAG_MS)
  return {
    origin: replica.origin,
    keys: replica.values.keyCount.total,
    isMerging: store.isApplying,
    tombstones: store.tombstoneCount,
    tombstonesAwait:
      store.tombstoneCount === 0
        ? []
        : members.blockingStableTime(store.oldestCollectable, replica.heartbeat, replica.coverage.versionVector),
    floorMs: replica.floor === 0 ? undefined : unixMsFromHlc(replica.floor),
    conflicts: replica.conflicts.count,
    clock: isBeforeEpoch(now.wallMs) || clock === 'stopped' ? 'behind' : clock,
    clockBehindOwnMs: clock === 'stopped' ? Math.round(replica.readMs(now) - now.wallMs) : undefined,
    offsetsMs: replica.clockSkewDetector.offsets(),
    parked: 0,
    salvage: replica.salvageRecovery.report,
    fingerprint: store.fingerprint(),
    stableTimeMs,
    stalenessMs: replica.stalenessMs(now),
    stableTimeAwaits:
      stable !== undefined && stable >= expectedStableTime
        ? []
        : members.blockingStableTime(expectedStableTime, replica.heartbeat, replica.coverage.versionVector),
    members: counts,
    formerMembers: forgottenRuns.size - (forgottenRuns.of(options.name) === undefined ? 0 : 1),
    hasLastDataDir: replica.hasLastDataDir,
    stalenessFrom: options.stalenessFrom.length === 0 ? undefined : options.stalenessFrom,
    missedMembers: forgetting.minority.missedRuns.map(nameOf).sort(),
    countersAwait: replica.values.upkeep.holds.endless(members.runs(replica.origin)),
    pastRuns: Math.max(forgottenRuns.size, replica.coverage.versionVector.size),
    relays: routes.relays,
    relayedMembers: [...members.values()].filter(({ name }) => routes.relayTo(name) !== undefined).length,
    unreachableMembers: [...routes.unreachable].sort(),
    servedPeers: routes.served.size,
    memory: replica.memory.report,
    keyHistory: replica.history.report,
    slowLinks: replica.slowLinks.reports,
    catchUps: replica.catchUps(now),
    outOfSync: members.outOfSync(replica.garbage.backlog.outOfSyncFloor, replica.coverage.versionVector),
  }
}

export function conflictReports(conflicts: readonly LostUpdate[]): readonly ConflictReport[] {
  return conflicts.map(({ lost, kept, lostSize, keptSize, foundMs, isProbable }) => ({
    ...namesOf(lost.key),
    lost: sideOf(lost, lostSize),
    kept: sideOf(kept, keptSize),
    gapMs: unixMsFromHlc(kept.time) - unixMsFromHlc(lost.time),
    foundMs: Math.round(foundMs),
    ...(isProbable && { isProbable }),
  }))
}

function sideOf({ kind, origin, time, value, expiresAt }: Entry, size: number): ConflictSide {
  const kept = value !== undefined && value.length === size && size > 0
  return {
    kind,
    node: nameOf(origin),
    origin,
    time,
    writtenMs: unixMsFromHlc(time),
    size,
    value: kept ? value.toBase64() : undefined,
    expiresAt: expiresAt ?? null,
  }
}
