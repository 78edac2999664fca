/**
 * Compares what an application gets from hearsay and from Redis: single workloads, a whole Express application, and the
 * latency of a lone call. The three deployments take turns, and each finishes its background work before the next begins.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../until.ts'
import type { BenchOptions } from '../options.ts'
import { redisVersion } from '../redis-server.ts'
import { type Bench, quantile, type Row } from '../rounds.ts'
import { type Deployment, deployClient, deployEmbedded, deployRedis } from './deployments.ts'
import { logIn, visit } from './visitors.ts'
import { WORKLOADS } from './workloads.ts'

const CALLERS = 64
/** V8 needs a few seconds to compile a workload while all cores are busy. */
const WARM_UP_ROUNDS = 3
/** A deployment is idle if its processes together use less than this share of a core during one interval. */
const IDLE_SHARE = 0.2
const IDLE_INTERVAL_MS = 30
const IDLE_WAIT_MS = 60_000

const STORES = ['embedded', 'client', 'redis'] as const
type PerStore<T> = Readonly<Record<(typeof STORES)[number], T>>

interface Round {
  readonly requestsPerSecond: number
  /** CPU time per request in each process, including the background work that follows the round, µs. */
  readonly cpuUs: ReadonlyMap<string, number>
}

export const applications: Bench = {
  name: 'applications',
  about: `requests of ${CALLERS} callers to a store with a log and a replica; bare: Redis with a log and a replica`,
  async run(options, scope, say) {
    if (redisVersion() === undefined) {
      say('SKIPPED: redis-server 7 or later is not installed')
      return []
    }
    const deployments = {
      embedded: await deployEmbedded(scope, options.dir),
      client: await deployClient(scope, options.dir),
      redis: await deployRedis(scope, options.dir),
    }
    for (const store of STORES) await deployments[store].application.ask('fill', options.users)
    const rows: Row[] = []
    for (const workload of WORKLOADS) {
      const rounds = await takeTurns(deployments, options, (deployment, ms) =>
        measure(deployment, () => deployment.application.ask('repeat', workload, CALLERS, ms)),
      )
      rows.push(...throughputRows(workload, rounds))
    }
    for (const workload of ['read a flag', 'save a session'] as const) {
      const rounds = await takeTurns(deployments, options, ({ application }, ms) =>
        application.ask('loneLatencyUs', workload, ms),
      )
      for (const store of ['embedded', 'client'] as const)
        rows.push({ what: `${workload}, lone call, ${store}`, unit: 'µs', ours: rounds[store], bare: rounds.redis })
    }
    return [...rows, ...(await expressRows(deployments, options))]
  },
}

async function expressRows(deployments: PerStore<Deployment>, options: BenchOptions): Promise<readonly Row[]> {
  const loads = new Map<Deployment, (ms: number) => Promise<number>>()
  for (const deployment of Object.values(deployments)) {
    const port = await deployment.application.ask('listen')
    const requests = await logIn(port, CALLERS)
    loads.set(deployment, (ms) => visit(port, requests, ms))
  }
  const rounds = await takeTurns(deployments, options, (deployment, ms) =>
    measure(deployment, async () => (await loads.get(deployment)?.(ms)) ?? 0),
  )
  return throughputRows('Express with sessions and a rate limit', rounds)
}

async function takeTurns<T>(
  deployments: PerStore<Deployment>,
  { rounds, roundMs }: BenchOptions,
  run: (deployment: Deployment, ms: number) => Promise<T>,
): Promise<PerStore<T[]>> {
  const results: PerStore<T[]> = { embedded: [], client: [], redis: [] }
  for (const store of STORES) await run(deployments[store], WARM_UP_ROUNDS * roundMs)
  for (let round = 0; round < rounds; round++)
    for (const store of STORES) results[store].push(await run(deployments[store], roundMs))
  return results
}

/** `load` resolves with the number of its requests. */
async function measure(deployment: Deployment, load: () => Promise<number>): Promise<Round> {
  const before = await readCpuUs(deployment)
  const startMs = performance.now()
  const requests = await load()
  const requestsPerSecond = (1_000 * requests) / (performance.now() - startMs)
  await until('the background work ends', IDLE_WAIT_MS, () => isIdle(deployment))
  const cpuUs = new Map<string, number>()
  for (const [role, us] of await readCpuUs(deployment)) cpuUs.set(role, (us - (before.get(role) ?? 0)) / requests)
  return { requestsPerSecond, cpuUs }
}

async function isIdle(deployment: Deployment): Promise<boolean> {
  const totalUs = async (): Promise<number> =>
    [...(await readCpuUs(deployment)).values()].reduce((sum, us) => sum + us, 0)
  const beforeUs = await totalUs()
  await sleep(IDLE_INTERVAL_MS)
  return (await totalUs()) - beforeUs < IDLE_SHARE * IDLE_INTERVAL_MS * 1_000
}

async function readCpuUs({ cpuMeters }: Deployment): Promise<ReadonlyMap<string, number>> {
  const readings = Object.entries(cpuMeters).map(async ([role, read]) => [role, await read()] as const)
  return new Map(await Promise.all(readings))
}

function throughputRows(what: string, rounds: PerStore<readonly Round[]>): readonly Row[] {
  const rates = (of: readonly Round[]): number[] => of.map(({ requestsPerSecond }) => requestsPerSecond)
  return (['embedded', 'client'] as const).map((store) => ({
    what: `${what}, ${store}`,
    unit: 'requests/s',
    ours: rates(rounds[store]),
    bare: rates(rounds.redis),
    note: `CPU per request, µs: ${cpuText(rounds[store])}; with Redis: ${cpuText(rounds.redis)}`,
  }))
}

function cpuText(rounds: readonly Round[]): string {
  const roles = [...(rounds[0]?.cpuUs.keys() ?? [])]
  const usedBy = (role: string): number[] => rounds.map(({ cpuUs }) => cpuUs.get(role) ?? 0)
  return roles.map((role) => `${role} ${quantile(usedBy(role), 0.5).toFixed(1)}`).join(', ')
}
