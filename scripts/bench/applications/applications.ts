/**
 * Compares what an application gets from hearsay, from Redis and from a bare store: single workloads, a whole Express
 * application, and the latency of a lone call and of a login. The deployments take turns, and each finishes its background
 * work before the next begins.
 */

import { fail } from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/until.ts'
import type { BenchOptions } from '../options.ts'
import { redisVersion } from '../redis-server.ts'
import { type Bench, quantile, type Row } from '../rounds.ts'
import { type Deployment, deployBare, deployClient, deployEmbedded, deployRedis } from './deployments.ts'
import { logIn, loginLatencyMs, visit } from './visitors.ts'
import { WORKLOADS } from './workloads.ts'

const CALLERS = 64
/** A warm-up lasts at least this many rounds, because V8 compiles in the background while all cores are busy. */
const WARM_UP_ROUNDS = 3
/** Rounds of Express are this much longer, so that opening the connections is a small part of them. */
const EXPRESS_ROUND_FACTOR = 3
/** The value that the manual recommends. */
const TOUCH_AFTER_MS = 60_000
/** A deployment is idle if its processes together use less than this share of a core during one interval. */
const IDLE_SHARE = 0.2
const IDLE_INTERVAL_MS = 30
const IDLE_WAIT_MS = 60_000

const ACCESSES = ['embedded', 'client'] as const
type StoreName = 'redis' | `${'' | 'bare '}${(typeof ACCESSES)[number]}`
type PerStore<T> = ReadonlyMap<StoreName, T>

/** Makes requests for so many ms, and resolves with their number. */
type Load = (deployment: Deployment, ms: number) => Promise<number>

interface Round {
  readonly requestsPerSecond: number
  /** CPU time per request in each process, including the background work that follows the round, µs. */
  readonly cpuUs: ReadonlyMap<string, number>
}

export const applications: Bench = {
  name: 'applications',
  about: `requests of ${CALLERS} callers to a store with a log and a replica; peer: Redis with a log and a replica`,
  async run(options, scope, say) {
    if (redisVersion() === undefined) {
      say('SKIPPED: redis-server 7 or later is not installed')
      return []
    }
    const deployments = new Map<StoreName, Deployment>([
      ['embedded', await deployEmbedded(scope, options.dir)],
      ['client', await deployClient(scope, options.dir)],
      ['redis', await deployRedis(scope, options.dir)],
    ])
    if (options.bareStore)
      for (const access of ACCESSES) deployments.set(`bare ${access}`, await deployBare(scope, options.dir, access))
    for (const { application } of deployments.values()) await application.ask('fill', options.users)
    return [...(await workloadRows(deployments, options)), ...(await expressRows(deployments, options))]
  },
}

async function workloadRows(deployments: PerStore<Deployment>, options: BenchOptions): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (const workload of WORKLOADS) {
    const load: Load = ({ application }, ms) => application.ask('repeat', workload, CALLERS, ms)
    // Every user gets a counter and a hash first. Otherwise a slow store would create them while a fast one updates them.
    await warmUp(deployments, options, load, Math.max(options.users, options.warmUpRequests))
    rows.push(...throughputRows(workload, await measureRounds(deployments, options, load)))
  }
  for (const workload of ['read a flag', 'save a session'] as const) {
    await warmUp(deployments, options, ({ application }, ms) => application.ask('repeat', workload, 1, ms))
    const latenciesUs = await takeTurns(deployments, options, ({ application }) =>
      application.ask('loneLatencyUs', workload, options.roundMs),
    )
    rows.push(...rowsOf(`${workload}, lone call`, 'µs', latenciesUs, (us) => us))
  }
  return rows
}

async function expressRows(deployments: PerStore<Deployment>, options: BenchOptions): Promise<readonly Row[]> {
  const sites = new Map<Deployment, { readonly port: number; readonly requests: readonly Buffer[] }>()
  for (const deployment of deployments.values()) {
    const port = await deployment.application.ask('listen')
    sites.set(deployment, { port, requests: await logIn(port, CALLERS) })
  }
  const siteOf = (deployment: Deployment) => sites.get(deployment) ?? fail('each deployment has a site')
  const load: Load = (deployment, ms) => visit(siteOf(deployment).port, siteOf(deployment).requests, ms)
  const measureRows = async (what: string): Promise<readonly Row[]> => {
    const rounds = await measureRounds(
      deployments,
      { ...options, roundMs: EXPRESS_ROUND_FACTOR * options.roundMs },
      load,
    )
    const cpuRows = rowsOf(`${what}, CPU of all processes`, 'µs', rounds, ({ cpuUs }) => sumOf(cpuUs))
    return [...throughputRows(what, rounds), ...cpuRows]
  }
  await warmUp(deployments, options, load)
  const defaultRows = await measureRows('Express with sessions and a rate limit')
  for (const { application } of deployments.values())
    await application.ask('configureSessions', { touchAfter: TOUCH_AFTER_MS })
  // The new options change only a small part of the code.
  await warmUp(deployments, options, load, options.warmUpRequests / 4)
  const touchAfterRows = await measureRows('Express with touchAfter')
  const loginsMs = await takeTurns(deployments, options, (deployment) =>
    loginLatencyMs(siteOf(deployment).port, options.roundMs),
  )
  return [...defaultRows, ...touchAfterRows, ...rowsOf('login', 'ms', loginsMs, (ms) => ms)]
}

async function warmUp(
  deployments: PerStore<Deployment>,
  { roundMs, warmUpRequests }: BenchOptions,
  load: Load,
  requestsMin: number = warmUpRequests,
): Promise<void> {
  for (const deployment of deployments.values()) {
    let requests = await load(deployment, WARM_UP_ROUNDS * roundMs)
    while (requests < requestsMin) requests += await load(deployment, roundMs)
    await awaitIdle(deployment)
  }
}

async function takeTurns<T>(
  deployments: PerStore<Deployment>,
  { rounds }: BenchOptions,
  run: (deployment: Deployment) => Promise<T>,
): Promise<PerStore<T[]>> {
  const results = new Map(Array.from(deployments.keys(), (store): [StoreName, T[]] => [store, []]))
  for (let round = 0; round < rounds; round++)
    for (const [store, deployment] of deployments) results.get(store)?.push(await run(deployment))
  return results
}

function measureRounds(
  deployments: PerStore<Deployment>,
  options: BenchOptions,
  load: Load,
): Promise<PerStore<Round[]>> {
  return takeTurns(deployments, options, (deployment) => measure(deployment, () => load(deployment, options.roundMs)))
}

/** `load` resolves with the number of its requests. */
async function measure(deployment: Deployment, load: () => Promise<number>): Promise<Round> {
  const before = await readCpuUs(deployment)
  const startMs = performance.now()
  const requests = await load()
  const requestsPerSecond = (1_000 * requests) / (performance.now() - startMs)
  await awaitIdle(deployment)
  const cpuUs = new Map<string, number>()
  for (const [role, us] of await readCpuUs(deployment)) cpuUs.set(role, (us - (before.get(role) ?? 0)) / requests)
  return { requestsPerSecond, cpuUs }
}

async function awaitIdle(deployment: Deployment): Promise<void> {
  await until('the background work ends', IDLE_WAIT_MS, async () => {
    const beforeUs = sumOf(await readCpuUs(deployment))
    await sleep(IDLE_INTERVAL_MS)
    return sumOf(await readCpuUs(deployment)) - beforeUs < IDLE_SHARE * IDLE_INTERVAL_MS * 1_000
  })
}

function sumOf(cpuUs: ReadonlyMap<string, number>): number {
  return [...cpuUs.values()].reduce((sum, us) => sum + us, 0)
}

async function readCpuUs({ cpuMeters }: Deployment): Promise<ReadonlyMap<string, number>> {
  const readings = Object.entries(cpuMeters).map(async ([role, read]) => [role, await read()] as const)
  return new Map(await Promise.all(readings))
}

/** One row for the embedded node, and one for the client. */
function rowsOf<T>(
  what: string,
  unit: string,
  rounds: PerStore<readonly T[]>,
  figureOf: (round: T) => number,
  noteOf?: (store: StoreName) => string,
): readonly Row[] {
  const figuresOf = (store: StoreName): number[] => rounds.get(store)?.map(figureOf) ?? []
  return ACCESSES.map((access) => ({
    what: `${what}, ${access}`,
    unit,
    peer: 'Redis',
    ours: figuresOf(access),
    bare: figuresOf('redis'),
    bareStore: figuresOf(`bare ${access}`),
    note: noteOf?.(access),
  }))
}

function throughputRows(what: string, rounds: PerStore<readonly Round[]>): readonly Row[] {
  const noteOf = (store: StoreName): string =>
    `CPU per request, µs: ${cpuText(rounds.get(store))}; with Redis: ${cpuText(rounds.get('redis'))}`
  return rowsOf(what, 'requests/s', rounds, ({ requestsPerSecond }) => requestsPerSecond, noteOf)
}

function cpuText(rounds: readonly Round[] = []): string {
  const roles = [...(rounds[0]?.cpuUs.keys() ?? [])]
  const usedBy = (role: string): number[] => rounds.map(({ cpuUs }) => cpuUs.get(role) ?? 0)
  return roles.map((role) => `${role} ${quantile(usedBy(role), 0.5).toFixed(1)}`).join(', ')
}
