/**
 * Works out in which periods this node's history of a prefix may be incomplete. The version vector lists every run that
 * has written, so a run that kept no history is found without its help.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { MANIFESTS } from '../model/history-key.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { prefixRange } from '../model/key-range.ts'
import { aheadByOf, birthOf, lettersOf, nameOf, type OriginId } from '../model/origin.ts'
import { decodeJson, type Gap, joinGaps, type Manifest } from './manifest.ts'

/** `various` stands for the oldest gaps of a long list. */
export type GapCause = Gap['cause'] | 'unrecorded' | 'expired' | 'unreceived' | 'various'

export interface NodeGap extends Gap<GapCause> {
  readonly node: string
}

export interface GapReport {
  /** The node's time, in Unix ms. */
  readonly nowMs: number
  /** The parts of the requested prefix that any node records. */
  readonly prefixes: readonly string[]
  /** This node's `historyKeepMs`. */
  readonly keepMs: number
  /** The latest first. */
  readonly gaps: readonly NodeGap[]
  /** How many bytes of revisions this node would record for a revert. */
  readonly revertRoomBytes: number
}

type Manifests = ReadonlyMap<OriginId, Manifest>

const GAPS_MAX = 200
/** The writes of a healthy member arrive within this time. */
const LAG_MS_MAX = 5_000

export function gapReport(context: ReplicaContext, prefix: string): Omit<GapReport, 'revertRoomBytes'> {
  const { options, state } = context
  const nowMs = unixMsFromHlc(state.clock.last)
  const manifests = manifestsOf(context)
  const recorded = [...options.historyPrefixes, ...[...manifests.values()].flatMap(({ prefixes }) => prefixes)]
  const prefixes = covers(recorded, prefix) ? [prefix] : [...new Set(recorded.filter((one) => one.startsWith(prefix)))]
  const declared = [...manifests]
    .flatMap(([origin, { gaps }]) => gaps.map((gap) => ({ ...gap, node: nameOf(origin) })))
    .filter((gap) => gap.prefix.startsWith(prefix) || prefix.startsWith(gap.prefix))
  const gaps = [...declared, ...gapsOfRuns(context, manifests, prefixes, nowMs), ...gapsOfMembers(context, nowMs)]
  gaps.sort((one, other) => other.toMs - one.toMs)
  if (gaps.length > GAPS_MAX) {
    const oldest = gaps.splice(GAPS_MAX).reduce(joinGaps)
    gaps.push({ ...oldest, cause: 'various' })
  }
  return { nowMs, prefixes, keepMs: options.historyKeepMs, gaps }
}

function manifestsOf({ state }: ReplicaContext): Manifests {
  const manifests = new Map<OriginId, Manifest>()
  state.store.walk(prefixRange(MANIFESTS), false, ({ origin, value }) => {
    if (value !== undefined) manifests.set(origin, decodeJson(value))
    return true
  })
  return manifests
}

function covers(recorded: readonly string[], prefix: string): boolean {
  return recorded.some((one) => prefix.startsWith(one))
}

/** The rule `known`: the periods in which runs have written without recording all of `prefixes`, or whose revisions have expired. */
function gapsOfRuns(
  { state }: ReplicaContext,
  manifests: Manifests,
  prefixes: readonly string[],
  nowMs: number,
): readonly NodeGap[] {
  // A run has further origins for writes ahead of its clock, with the same letters.
  const byRun = new Map(Array.from(manifests, ([origin, manifest]) => [lettersOf(origin), manifest]))
  const gaps = Array.from(state.coverage.latestWrites, ([origin, time]): NodeGap => {
    const aheadBy = aheadByOf(origin)
    const manifest = byRun.get(lettersOf(origin))
    const hasRecorded = manifest !== undefined && prefixes.every((prefix) => covers(manifest.prefixes, prefix))
    const lastWriteMs = unixMsFromHlc(time - aheadBy)
    return {
      cause: hasRecorded ? 'expired' : 'unrecorded',
      node: nameOf(origin),
      prefix: '',
      fromMs: unixMsFromHlc(birthOf(origin) - aheadBy),
      toMs: hasRecorded ? Math.min(lastWriteMs, nowMs - manifest.keepMs) : lastWriteMs,
    }
  })
  return gaps.filter(({ fromMs, toMs }) => fromMs <= toMs)
}

function gapsOfMembers({ state, membership }: ReplicaContext, nowMs: number): readonly NodeGap[] {
  const receivedMs = (run: string): number => unixMsFromHlc(state.coverage.versionVector.get(run))
  const lagging = [...membership.members.values()]
    .filter(({ status, heartbeat }) => status !== 'alive' || nowMs - receivedMs(heartbeat.origin) > LAG_MS_MAX)
    .map(({ heartbeat }) => heartbeat.origin)
  return [...lagging, ...membership.forgetting.minority.missedRuns].map((run) => ({
    cause: 'unreceived',
    node: nameOf(run),
    prefix: '',
    fromMs: Math.min(receivedMs(run), nowMs),
    toMs: nowMs,
  }))
}
