/**
 * A soak of three nodes with a memory limit, under sessions, counters and deletes, while one node after the other is
 * killed, paused, cut off or replaced. After each fault all nodes must catch up under load, and must have lost nothing.
 * Resident memory must fit the container in which this limit is the default, and must not rise from fault to fault.
 */

import { randomInt } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BACKLOG_SHARE } from '../../src/core/memory/backlog.ts'
import { memoryBounds } from '../../src/platform/memory.ts'
import { quantile } from '../bench/rounds.ts'
import type { Say } from '../part.ts'
import type { Scope } from '../scope.ts'
import { until } from '../until.ts'
import { type Fault, faultPlan, VETERAN } from './memory/fault-plan.ts'
import { type FaultSpan, memoryPlot } from './memory/memory-plot.ts'
import { MemorySamples } from './memory/memory-samples.ts'
import { SESSION_BYTES, SoakLoad } from './memory/soak-load.ts'
import { ServedCluster } from './served-cluster.ts'

const MIB = 2 ** 20
const LIMIT_BYTES = 256 * MIB
const FLAGS = ['--faults', '--memory-bytes-max', `${LIMIT_BYTES}`]
/** The time without a fault, in which the nodes collect their backlog and return its memory. */
const REST_MS = 15_000
/** A slower return fails the soak at its end, and a stuck one at once. */
const CATCH_UP_MS_MAX = 120_000
const STUCK_MS = 600_000
/** Somewhat more than the default of `backlogKeepMs`. */
const KEEP_MS = 40_000
/** Resident memory at rest varies by this much with the garbage collection of V8 and the dead space in the store. */
const RISE_BYTES_MAX = 48 * MIB

interface SoakFlags {
  readonly seconds?: number
  readonly sessions?: number
  readonly seed?: number
  readonly plot?: string
}

interface Soak {
  readonly cluster: ServedCluster
  readonly load: SoakLoad
  readonly samples: MemorySamples
  readonly spans: FaultSpan[]
}

export async function memory(say: Say, scope: Scope, flags: SoakFlags): Promise<void> {
  const { seconds = 1_800, sessions = 300, seed = randomInt(2 ** 31) } = flags
  const { plot = join(tmpdir(), 'hearsay-memory.svg') } = flags
  if (process.platform !== 'linux') return say('skipped: only Linux tells the resident memory of a process in /proc')
  say(`--seed ${seed} repeats these faults`)
  const cluster = await ServedCluster.start(scope, {}, () => FLAGS)
  await cluster.untilLinked()
  const samples = new MemorySamples(scope, cluster)
  const load = new SoakLoad(scope, cluster.urls, seed)
  const soak: Soak = { cluster, load, samples, spans: [] }
  const restingBytes: number[] = []
  const catchUpsMs: number[] = []
  try {
    await load.start(sessions)
    await sleep(REST_MS)
    const plan = faultPlan(seed, overflowMsAt(sessions))
    do {
      const fault = plan.next().value
      const catchUpMs = await survive(soak, fault)
      catchUpsMs.push(catchUpMs)
      await sleep(REST_MS)
      restingBytes.push(samples.residentBytes(VETERAN) ?? 0)
      const resident = cluster.urls.map((_, node) => inMiB(samples.residentBytes(node) ?? 0)).join(', ')
      const what = `${fault.kind} of n${fault.victim + 1} for ${inSeconds(fault.durationMs)}`
      say(`${what}: caught up in ${inSeconds(catchUpMs)}, then resident ${resident}`)
    } while (samples.elapsedMs < 1_000 * seconds)
  } finally {
    const title = `Three nodes with a limit of ${inMiB(LIMIT_BYTES)}, seed ${seed}`
    writeFileSync(plot, memoryPlot({ title, byNode: samples.byNode, faults: soak.spans, limitBytes: LIMIT_BYTES }))
    say(`plot: ${plot}`)
  }
  judge(say, soak, restingBytes, catchUpsMs)
}

/** The time in which the backlog outgrows its budget, even if a partition cuts off a third of the sessions. */
function overflowMsAt(sessionsPerSecond: number): number {
  const bytesPerMs = ((2 / 3) * sessionsPerSecond * SESSION_BYTES) / 1_000
  return Math.max(KEEP_MS, Math.round((BACKLOG_SHARE * LIMIT_BYTES) / bytesPerMs))
}

/** Injects one fault, ends it, and checks all nodes. Returns the time from its end until they had caught up, ms. */
async function survive(soak: Soak, fault: Fault): Promise<number> {
  const { cluster, load, samples, spans } = soak
  const { kind, victim, durationMs } = fault
  if (kind === 'replace') {
    // A lost disk takes the writes that no other node has.
    load.serving.delete(victim)
    await load.stopChecked()
    await untilCaughtUp(soak)
    load.resumeChecked()
  }
  load.records.faultBegins(fault)
  spans.push({ ...fault, fromMs: samples.elapsedMs })
  if (kind !== 'partition') load.serving.delete(victim)
  const end = await inject(cluster, fault)
  await sleep(durationMs)
  const endedMs = samples.elapsedMs
  await end()
  load.serving.add(victim)
  await untilCaughtUp(soak)
  const catchUpMs = samples.elapsedMs - endedMs
  await load.stopChecked()
  await untilCaughtUp(soak)
  await load.check()
  load.resumeChecked()
  return catchUpMs
}

/** Returns the function that ends the fault. */
async function inject(cluster: ServedCluster, { kind, victim }: Fault): Promise<() => unknown> {
  const node = cluster.nodes[victim]
  const refuse = (names: readonly string[]): Promise<void> =>
    cluster.withClient(victim, (client) => client.admin.fault(names))
  switch (kind) {
    case 'partition':
      await refuse(cluster.urls.flatMap((_, at) => (at === victim ? [] : [`n${at + 1}`])))
      return () => refuse([])
    case 'pause':
      node?.pause()
      return () => node?.resume()
    case 'kill':
    case 'replace':
      await node?.kill()
      if (kind === 'replace') rmSync(join(cluster.folder, `n${victim + 1}`), { recursive: true })
      return () => cluster.restart(victim)
  }
}

/** Resolves when every node holds all writes that were made before the call. */
async function untilCaughtUp({ cluster, samples }: Soak): Promise<void> {
  const calledMs = Date.now()
  await until('all nodes have caught up', STUCK_MS, async () => {
    for (const [at, { end }] of cluster.nodes.entries())
      if (end !== undefined) throw new Error(`n${at + 1} ended: ${end}`)
    return samples.stableTimesMs.every((timeMs) => timeMs > calledMs)
  })
}

/** `restingBytes`: the resident memory of the veteran after each fault. */
function judge(
  say: Say,
  { load, samples }: Soak,
  restingBytes: readonly number[],
  catchUpsMs: readonly number[],
): void {
  const earlyCollections = samples.total('floorsRaisedEarly')
  const reconciliations = samples.total('deepPullsCommitted')
  const refused = samples.total('writesRefusedForMemory')
  const slowestMs = Math.max(...catchUpsMs)
  const third = Math.ceil(restingBytes.length / 3)
  const firstBytes = quantile(restingBytes.slice(0, third), 0.5)
  const lastBytes = quantile(restingBytes.slice(-third), 0.5)
  say(
    `acknowledged: ${load.sessions} sessions, ${load.records.acknowledged} record writes, ${load.increments} increments`,
  )
  say(`outcomes of calls: ${load.outcomes}`)
  say(`${earlyCollections} early collections, ${reconciliations} reconciliations`)
  say(`nothing was lost; ${load.records.excused} deleted values came back within the documented exception`)
  say(`after ${load.repairs} faults such values were on some nodes only, until anti-entropy removed them`)
  say(`peak resident memory: ${samples.peakBytes.map(inMiB).join(', ')}`)
  say(`n${VETERAN + 1} at rest: ${inMiB(firstBytes)} in the first third, ${inMiB(lastBytes)} in the last`)
  say(`${catchUpsMs.length} returns: median ${inSeconds(quantile(catchUpsMs, 0.5))}, longest ${inSeconds(slowestMs)}`)
  if (slowestMs > CATCH_UP_MS_MAX) throw new Error(`a return took more than ${inSeconds(CATCH_UP_MS_MAX)}`)
  if (earlyCollections === 0) throw new Error('no node collected early: the machine is too slow for the sessions')
  if (reconciliations === 0) throw new Error('no node returned by a reconciliation')
  if (refused > 0) throw new Error(`${refused} writes were refused, although the live data is far below the limit`)
  if (memoryBounds(undefined, Math.max(...samples.peakBytes)).memoryBytesMax > LIMIT_BYTES)
    throw new Error('a node needed more memory than a container has in which its limit is the default')
  if (lastBytes - firstBytes > RISE_BYTES_MAX) throw new Error('resident memory does not stay level')
}

function inMiB(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`
}

function inSeconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}
