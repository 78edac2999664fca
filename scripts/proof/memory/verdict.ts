/** Prints the figures of a soak, and judges those that only the whole run can show. */

import { queueLimits } from '../../../src/node/container-fit.ts'
import { quantile } from '../../bench/rounds.ts'
import type { Counts } from '../../chaos/counts.ts'
import type { Say } from '../../support/part.ts'
import type { ServedCluster } from '../served-cluster.ts'
import type { Application } from './application.ts'
import type { CacheLoad } from './cache-load.ts'
import type { Container } from './container.ts'
import { VETERAN } from './fault-plan.ts'
import type { FaultSpan } from './memory-plot.ts'
import type { MemorySamples } from './memory-samples.ts'
import type { SoakLoad } from './soak-load.ts'

const MIB = 2 ** 20
export const CONTAINER_BYTES: number = 384 * MIB
/** The default of `segmentBytesMax`. */
const SEGMENT_BYTES = 64 * MIB
const CATCH_UP_MS_MAX = 120_000
/** A deleted value that came back on some nodes only must be gone again after this time. */
const REPAIR_MS_MAX = 60_000
/** Resident memory at rest varies by this much with the garbage collection of V8 and the dead space in the store. */
const RISE_BYTES_MAX = 48 * MIB

export interface Soak {
  readonly cluster: ServedCluster
  readonly containers: readonly Container[]
  readonly load: SoakLoad
  readonly cache: CacheLoad
  readonly application: Application
  readonly visits: Counts
  readonly samples: MemorySamples
  readonly spans: FaultSpan[]
  /** For each fault: the time until all nodes had caught up, and the resident memory of the veteran afterwards. */
  readonly catchUpsMs: number[]
  readonly restingBytes: number[]
}

export function report(say: Say, soak: Soak): void {
  const { containers, load, cache, application, visits, samples, catchUpsMs } = soak
  const kills = containers.reduce((sum, container) => sum + container.kills(), 0)
  const areEnforced = containers.every(({ isEnforced }) => isEnforced)
  const dataBytes = median(samples.fullStoreBytes)
  say(areEnforced ? `real cgroups: ${kills} kills by the kernel` : 'WARNING: this run had NO REAL CONTAINERS')
  say(
    `acknowledged: ${inMiB(cache.writtenBytes)} of cached values, ${load.sessions} sessions, ${load.increments} increments`,
  )
  say(
    `also ${load.records.acknowledged} record writes, ${application.durableKeys.length} durable keys, ${application.lease.grants} leases`,
  )
  say(`outcomes of calls: ${load.outcomes}; the watcher of the cache saw ${application.cacheEvents} events`)
  say(`demanding clients: ${visits}`)
  say(`${samples.total('floorsRaisedEarly')} early collections, ${samples.total('deepPullsCommitted')} reconciliations`)
  say(`${load.records.excused} deleted values came back within the documented exception`)
  if (load.repairsMs.length > 0)
    say(`such values were on some nodes only for ${load.repairsMs.map(inSeconds).join(', ')}`)
  say(`entries: median ${inMiB(dataBytes)}, ${Math.round((100 * dataBytes) / CONTAINER_BYTES)} % of the container`)
  say(`peak of entries and transfers: ${inMiB(samples.peakCountedBytes)}`)
  say(`peak resident memory: ${samples.peakBytes.map(inMiB).join(', ')}`)
  say(`peak disk use: ${samples.peakDiskBytes.map(inMiB).join(', ')}; documented: ${inMiB(diskBytesMax(soak))}`)
  if (soak.restingBytes.length === 0) return
  const [firstBytes, lastBytes] = restingThirds(soak)
  say(`n${VETERAN + 1} at rest: ${inMiB(firstBytes)} in the first third, ${inMiB(lastBytes)} in the last`)
  say(
    `${catchUpsMs.length} returns: median ${inSeconds(median(catchUpsMs))}, longest ${inSeconds(Math.max(...catchUpsMs))}`,
  )
}

/** Throws with everything that is wrong. */
export function judge(soak: Soak): void {
  const { load, application, samples, catchUpsMs } = soak
  const refused = Math.max(samples.total('writesRefusedForMemory'), load.outcomes.get('ERR_MEMORY_FULL') ?? 0)
  const overloaded = load.outcomes.get('ERR_OVERLOADED') ?? 0
  const [firstBytes, lastBytes] = restingThirds(soak)
  const checks: readonly (readonly [holds: boolean, failure: string])[] = [
    [refused === 0, `${refused} writes were refused, although the cache may be evicted`],
    [overloaded === 0, `${overloaded} calls were refused by an overloaded node`],
    [Math.max(...catchUpsMs) <= CATCH_UP_MS_MAX, `a return took more than ${inSeconds(CATCH_UP_MS_MAX)}`],
    [Math.max(...load.repairsMs) <= REPAIR_MS_MAX, `a repair took more than ${inSeconds(REPAIR_MS_MAX)}`],
    [Math.max(...samples.peakBytes) <= CONTAINER_BYTES, 'the resident memory of a node exceeded its container'],
    [lastBytes - firstBytes <= RISE_BYTES_MAX, 'resident memory does not stay level'],
    [Math.max(...samples.peakDiskBytes) <= diskBytesMax(soak), 'a log exceeded its documented disk space'],
    [samples.total('floorsRaisedEarly') > 0, 'no node collected early: the machine is too slow for the sessions'],
    [samples.total('deepPullsCommitted') > 0, 'no node returned by a reconciliation'],
    [application.durableKeys.length > 0, 'no durable key was acknowledged'],
    [application.lease.grants > 0, 'no lease was granted'],
    [application.cacheEvents > 0, 'the watcher of the cache saw nothing'],
  ]
  const failures = checks.flatMap(([holds, failure]) => (holds ? [] : [failure]))
  if (failures.length > 0) throw new Error(failures.join('; '))
}

/** The usual peak according to the manual, with the writes in flight. */
function diskBytesMax({ samples }: Soak): number {
  const headroomBytes = Math.max(SEGMENT_BYTES, samples.peakCountedBytes)
  return 2 * samples.peakCountedBytes + headroomBytes + queueLimits(CONTAINER_BYTES).logQueueBytesMax
}

function restingThirds({ restingBytes }: Soak): readonly [firstBytes: number, lastBytes: number] {
  const third = Math.ceil(restingBytes.length / 3)
  return [median(restingBytes.slice(0, third)), median(restingBytes.slice(-third))]
}

function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

export function inMiB(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`
}

export function inSeconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}
