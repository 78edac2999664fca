/** A cluster of the latest release under the load of two clients: one of the release, and one of this version. */

import { connect, string } from '../../src/client/index.ts'
import type { Scope } from '../support/scope.ts'
import { FollowedLoad } from './followed-load.ts'
import { type Build, LATEST_RELEASE, unpackRelease } from './release.ts'
import { ServedCluster } from './served-cluster.ts'

interface ReleaseCluster {
  readonly released: Build
  readonly cluster: ServedCluster
  readonly loads: readonly [ofRelease: FollowedLoad, ofThisVersion: FollowedLoad]
  closeOldClient(): Promise<void>
}

interface ReleaseClusterOptions {
  /** For the client of this version. */
  readonly secret?: string
  readonly flagsOf?: (at: number) => readonly string[]
  /** The pause of each lane of the load after a key. Without one, the load uses all processor time. */
  readonly pauseMs?: number
}

export async function startReleaseCluster(
  scope: Scope,
  { secret, flagsOf, pauseMs }: ReleaseClusterOptions,
): Promise<ReleaseCluster> {
  const released = await unpackRelease(LATEST_RELEASE)
  scope.defer(released.remove)
  const cluster = await ServedCluster.start(scope, { main: released.main }, (at) => ({ flags: flagsOf?.(at) ?? [] }))
  const old = released.connect(cluster.urls, { codec: string })
  const closeOldClient = (): Promise<void> => old.close()
  scope.defer(closeOldClient)
  const client = scope.keep(connect(cluster.urls, { codec: string, secret }))
  const oldLoad = scope.keep(new FollowedLoad(old.sub('0/'), pauseMs))
  const newLoad = scope.keep(new FollowedLoad(client.sub('1/'), pauseMs))
  return { released, cluster, loads: [oldLoad, newLoad], closeOldClient }
}
