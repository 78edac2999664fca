/** Compares writes and reads of values with the sizes of sessions, API responses and cached pages, in hearsay and in Redis. */

import type { BenchOptions } from '../options.ts'
import { redisVersion } from '../redis-server.ts'
import type { Bench, Row } from '../rounds.ts'
import { type Deployment, deployClient, deployEmbedded, deployRedis } from './deployments.ts'
import { cpuNote, type Load, measureRounds, type PerStore, type StoreName, warmUp } from './turns.ts'

const CALLERS = 16
const SIZES = [
  ['100 B', 100],
  ['2 kB', 2_000],
  ['20 kB', 20_000],
  ['500 kB', 500_000],
] as const
/** The values of each size fill this much, unless they would need more keys than there are users. */
const DATA_BYTES = 20_000_000
const ACCESSES = ['embedded', 'client', 'Redis port'] as const

export const sizes: Bench = {
  name: 'sizes',
  about: `writes and reads of ${CALLERS} callers, by the size of the value; peer: Redis, each with a log and a replica`,
  async run(options, scope, say) {
    if (redisVersion() === undefined) {
      say('SKIPPED: redis-server 7 or later is not installed')
      return []
    }
    const deployments = new Map<StoreName, Deployment>([
      ['embedded', await deployEmbedded(scope, options.dir)],
      ['client', await deployClient(scope, options.dir)],
      ['Redis port', await deployClient(scope, options.dir, 'ioredis')],
      ['redis', await deployRedis(scope, options.dir)],
    ])
    const rows: Row[] = []
    for (const [size, valueBytes] of SIZES) {
      const keyCount = Math.min(DATA_BYTES / valueBytes, options.users)
      for (const { application } of deployments.values()) await application.ask('fillValues', keyCount, valueBytes)
      for (const work of ['write', 'read'] as const) {
        const load: Load = ({ application }, ms) => application.ask('repeatWithValues', work, CALLERS, ms)
        rows.push(...(await measureRows(`${work} ${size}`, deployments, options, load)))
      }
    }
    return rows
  },
}

async function measureRows(
  what: string,
  deployments: PerStore<Deployment>,
  options: BenchOptions,
  load: Load,
): Promise<readonly Row[]> {
  // The warm-up is limited by time alone, since thousands of large values would take minutes.
  await warmUp(deployments, options, load, 0)
  const rounds = await measureRounds(deployments, options, load)
  const ratesOf = (store: StoreName): number[] => rounds.get(store)?.map((round) => round.requestsPerSecond) ?? []
  return ACCESSES.map((access) => ({
    what: `${what}, ${access}`,
    unit: 'requests/s',
    peer: 'Redis',
    ours: ratesOf(access),
    bare: ratesOf('redis'),
    note: cpuNote(rounds, access),
  }))
}
