/** Four servers, which start with the latest release and are upgraded. One client that fails over is never upgraded. */

import type { Scope } from '../../../support/scope.ts'
import { CURRENT, LATEST_RELEASE, unpackRelease } from '../../release.ts'
import { boundTo } from '../event.ts'
import { type Shape, TWO_COPIES } from '../shape.ts'
import { untilAllHaveAll, untilTombstonesAreCollected } from '../waits.ts'
import { EVERYDAY_EVENTS, UPGRADE } from './events.ts'
import { Site } from './site.ts'

export async function serversShape(scope: Scope): Promise<Shape> {
  const released = await unpackRelease(LATEST_RELEASE)
  scope.defer(released.remove)
  const site = await Site.start(scope, released)
  const { urls, nodes } = site.cluster
  const callers = urls.map((url, at) => ({
    name: `server${at + 1}`,
    build: CURRENT,
    client: scope.keep(CURRENT.connect(url, { discover: false })),
    redisUrl: `redis://127.0.0.1:${site.redisPorts[at]}`,
  }))
  return {
    durable: TWO_COPIES,
    callers,
    failoverClients: [released, CURRENT].map((build) => ({
      name: build.name,
      build,
      client: scope.keep(build.connect(urls)),
    })),
    firstEvents: boundTo(site, [UPGRADE]),
    everydayEvents: boundTo(site, EVERYDAY_EVENTS),
    startWorkloads: () => [],
    async untilComplete() {
      await site.untilComplete()
      await site.untilThreeVote()
    },
    untilReplicated: () => untilAllHaveAll(callers),
    async finish(say) {
      say(await untilTombstonesAreCollected(callers))
    },
    runningUrls: () => urls,
    logs: () => new Map(nodes.map((node, at) => [site.nameOf(at), node.stderr.text])),
  }
}
