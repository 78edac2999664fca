/**
 * A soak at the memory limit. Three nodes run in small containers with their default limit, and a cache keeps them full,
 * beside sessions, counters, durable keys, watchers, a lease, and clients that stall or flood. One node after the other
 * suffers a fault. No node may be killed or refuse a write, and after each fault all must catch up under load, with
 * nothing lost.
 */

import { randomInt } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRng } from '../../sim/seeded-rng.ts'
import { BACKLOG_SHARE } from '../../src/core/garbage/backlog-guard.ts'
import { memoryBounds } from '../../src/platform/memory.ts'
import { freePorts } from '../support/free-ports.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { Application } from './memory/application.ts'
import { CACHE_PREFIX, CacheLoad } from './memory/cache-load.ts'
import { createContainer } from './memory/container.ts'
import { startDemandingClients } from './memory/demanding-clients.ts'
import { inject } from './memory/fault-injection.ts'
import { type Fault, type FaultKind, faultPlan, LOSING_DISK, VETERAN } from './memory/fault-plan.ts'
import { memoryPlot } from './memory/memory-plot.ts'
import { MemorySamples } from './memory/memory-samples.ts'
import { SESSION_BYTES, SoakLoad } from './memory/soak-load.ts'
import { CONTAINER_BYTES, inMiB, inSeconds, judge, report, type Soak } from './memory/verdict.ts'
import { NODES, ServedCluster } from './served-cluster.ts'

const LIMIT_BYTES = memoryBounds(undefined, CONTAINER_BYTES).memoryBytesMax
/** The time without a fault, in which the nodes collect their backlog and return its memory. */
const REST_MS = 15_000
/** A slow return fails the soak at its end, and a stuck one after this time. */
const STUCK_MS = 600_000
/** Somewhat more than the default of `backlogKeepMs`. */
const KEEP_MS = 40_000
const LOG_LINES_SHOWN = 8

interface SoakFlags {
  readonly seconds?: number
  readonly sessions?: number
  readonly cacheKb?: number
  readonly faults?: readonly FaultKind[]
  readonly seed?: number
  readonly plot?: string
}

export async function memory(say: Say, scope: Scope, flags: SoakFlags): Promise<void> {
  const { seconds = 2_700, sessions = 300, cacheKb = 1_500, seed = randomInt(2 ** 31) } = flags
  const { plot = join(tmpdir(), 'hearsay-memory.svg') } = flags
  if (process.platform !== 'linux') return say('skipped: only Linux tells the resident memory of a process in /proc')
  say(`--seed ${seed} repeats these faults`)
  const soak = await startSoak(say, scope, { sessions, cacheKb, seed })
  const { cluster, samples } = soak
  say(`the cache is full after ${inSeconds(samples.elapsedMs)}`)
  try {
    await sleep(REST_MS)
    const plan = faultPlan(seed, overflowMsAt(sessions), flags.faults)
    do {
      const fault = plan.next().value
      const catchUpMs = await survive(soak, fault)
      soak.catchUpsMs.push(catchUpMs)
      await sleep(REST_MS)
      assertRunning(soak)
      soak.restingBytes.push(samples.residentBytes(VETERAN) ?? 0)
      const resident = cluster.urls.map((_, node) => inMiB(samples.residentBytes(node) ?? 0)).join(', ')
      const what = `${fault.kind} of n${fault.victim + 1} for ${inSeconds(fault.durationMs)}`
      say(`${what}: caught up in ${inSeconds(catchUpMs)} with nothing lost, then resident ${resident}`)
    } while (samples.elapsedMs < 1_000 * seconds)
  } catch (error) {
    say(`the latest fault: ${JSON.stringify(soak.spans.at(-1))}`)
    for (const { stderr } of cluster.nodes)
      for (const line of stderr.text.split('\n').slice(-LOG_LINES_SHOWN)) say(line)
    throw error
  } finally {
    const title = `Three nodes with a limit of ${inMiB(LIMIT_BYTES)} in ${inMiB(CONTAINER_BYTES)}, seed ${seed}`
    writeFileSync(plot, memoryPlot({ title, byNode: samples.byNode, faults: soak.spans, limitBytes: LIMIT_BYTES }))
    say(`plot: ${plot}`)
    report(say, soak)
  }
  judge(soak)
}

/** Resolves when the cache is full and all clients run. */
async function startSoak(
  say: Say,
  scope: Scope,
  { sessions, cacheKb, seed }: Readonly<Record<'sessions' | 'cacheKb' | 'seed', number>>,
): Promise<Soak> {
  const redisPorts = await freePorts(NODES)
  const containers = redisPorts.map((_, at) => createContainer(say, scope, `n${at + 1}`, CONTAINER_BYTES))
  const cluster = await ServedCluster.start(scope, {}, (at) => ({
    ...containers[at]?.options,
    flags: ['--faults', '--evict-prefixes', CACHE_PREFIX, '--resp', `127.0.0.1:${redisPorts[at]}`],
  }))
  await cluster.untilLinked()
  await cluster.withClient(VETERAN, (client) => client.admin.autoVoters({ timeout: 60_000 }))
  const samples = new MemorySamples(scope, cluster)
  const load = new SoakLoad(scope, cluster.urls, seed)
  await load.start(sessions)
  const cache = new CacheLoad(load, seededRng(seed + 2))
  const isFull = (): boolean => samples.fullStoreBytes.length > 0
  cache.start(scope, 1_000 * cacheKb, isFull)
  await until('the cache is full', STUCK_MS, isFull)
  const application = new Application(scope, cluster, load)
  application.start()
  const visits = startDemandingClients(scope, load, cluster.urls, redisPorts)
  return { cluster, containers, load, cache, application, visits, samples, spans: [], catchUpsMs: [], restingBytes: [] }
}

/** The time in which the backlog outgrows its budget, even if a partition cuts off a third of the sessions. */
function overflowMsAt(sessionsPerSecond: number): number {
  const bytesPerMs = ((2 / 3) * sessionsPerSecond * SESSION_BYTES) / 1_000
  return Math.max(KEEP_MS, Math.round((BACKLOG_SHARE * LIMIT_BYTES) / bytesPerMs))
}

/** Injects one fault, ends it, and checks all nodes. Returns the time from its end until they had caught up, ms. */
async function survive(soak: Soak, fault: Fault): Promise<number> {
  const { cluster, load, application, samples, spans } = soak
  const { kind, victim, durationMs } = fault
  if (LOSING_DISK.includes(kind)) {
    // A lost disk takes the writes that no other node has.
    load.serving.delete(victim)
    await load.stopChecked()
    await untilCaughtUp(soak)
    load.resumeChecked()
  }
  load.records.faultBegins(fault)
  spans.push({ ...fault, fromMs: samples.elapsedMs })
  if (kind !== 'partition' && kind !== 'backup') load.serving.delete(victim)
  const end = await inject(cluster, fault)
  await sleep(durationMs)
  const endedMs = samples.elapsedMs
  await Promise.race([end(), failWhenStuck(`the ${kind} of n${victim + 1} has not ended`)])
  load.serving.add(victim)
  await untilCaughtUp(soak)
  const catchUpMs = samples.elapsedMs - endedMs
  await load.stopChecked()
  const durableKeys = [...application.durableKeys]
  await untilCaughtUp(soak)
  await load.check()
  await application.check(durableKeys)
  load.resumeChecked()
  return catchUpMs
}

async function failWhenStuck(what: string): Promise<never> {
  await sleep(STUCK_MS, undefined, { ref: false })
  throw new Error(`${what} within ${inSeconds(STUCK_MS)}`)
}

/** Resolves when every node holds all writes that were made before the call. */
async function untilCaughtUp(soak: Soak): Promise<void> {
  const calledMs = Date.now()
  // A dead member that nobody forgets stops the stable time.
  const hasStableTime = soak.spans.every(({ kind }) => kind !== 'abandon')
  await until('all nodes have caught up', STUCK_MS, () => {
    assertRunning(soak)
    return hasStableTime ? soak.samples.stableTimesMs.every((timeMs) => timeMs > calledMs) : soak.load.reachesAllDisks()
  })
}

function assertRunning({ cluster, containers }: Soak): void {
  for (const [at, { end }] of cluster.nodes.entries()) {
    if (containers[at]?.kills() !== 0) throw new Error(`the kernel killed n${at + 1} for lack of memory`)
    if (end !== undefined) throw new Error(`n${at + 1} ended: ${end}`)
  }
}
