/** Starts a workload for each feature. */

import type { Scope } from '../../support/scope.ts'
import { type Build, CURRENT } from '../release.ts'
import { AgreedWorkload } from './agreed-workload.ts'
import { LeaseWorkload } from './lease-workload.ts'
import { LockWorkload } from './lock-workload.ts'
import { MarkerWorkload } from './marker-workload.ts'
import { MergedWorkload } from './merged-workload.ts'
import { TextWorkload } from './text-workload.ts'
import { type Caller, PATIENCE_MS, type Workload } from './workload.ts'

interface Setting {
  readonly released: Build
  /** The addresses of the nodes n1, n2 and n3, which run the release. */
  readonly urls: readonly string[]
  readonly redisPorts: readonly number[]
}

export async function startWorkloads(scope: Scope, setting: Setting): Promise<readonly Workload[]> {
  const { released, urls, redisPorts } = setting
  const callers = [released, CURRENT].flatMap((build) =>
    urls.map((url, at): Caller => {
      const client = scope.keep(build.connect(url, { discover: false }))
      return { name: `${build.name}@n${at + 1}`, build, client }
    }),
  )
  const voters = urls.map((_, at) => `n${at + 1}`)
  await callers[0]?.client.admin.setVoters(voters, { timeout: PATIENCE_MS })
  const lockers = redisPorts.map((port, at) => ({ name: `redis@n${at + 1}`, redisUrl: `redis://127.0.0.1:${port}` }))
  const workloads = [
    new AgreedWorkload(callers),
    new LeaseWorkload(callers),
    new LockWorkload(lockers),
    new MergedWorkload(callers),
    new MarkerWorkload(callers),
    new TextWorkload(callers),
  ]
  return workloads.map((workload) => scope.keep(workload))
}
