/** Three pods without disks, the fewest that have three voters. Each deploy must pass every seat on to a new name. */

import { Scope } from '../../../support/scope.ts'
import { CURRENT, LATEST_RELEASE, unpackRelease } from '../../release.ts'
import { type Shape, TWO_COPIES } from '../shape.ts'
import { untilAllHaveAll, untilAllVote, untilTombstonesAreCollected } from '../waits.ts'
import { Deployment, PLACES } from './deployment.ts'

export async function podsShape(scope: Scope): Promise<Shape> {
  // The pods have a scope of their own, so that they end after the callers.
  const deployment = await Deployment.start(scope.keep(new Scope()))
  const urls = PLACES.map((place) => `ws://127.0.0.1:${deployment.portsOf(place)[0]}`)
  const callers = urls.map((url, place) => ({
    name: `server${place + 1}`,
    build: CURRENT,
    client: scope.keep(CURRENT.connect(url, { discover: false })),
    redisUrl: `redis://127.0.0.1:${deployment.portsOf(place)[1]}`,
  }))
  const newNames = (): string => `to ${deployment.pods.map(({ name }) => name).join(', ')}`
  return {
    durable: TWO_COPIES,
    callers,
    failoverClients: [{ name: CURRENT.name, build: CURRENT, client: scope.keep(CURRENT.connect(urls)) }],
    firstEvents: [{ kind: `deploys beside ${LATEST_RELEASE.name}`, run: deployBesideRelease }],
    everydayEvents: [
      { kind: 'deploy', run: () => deployment.roll().then(newNames) },
      { kind: 'deploy with a surge', run: () => deployment.surge().then(newNames) },
    ],
    startWorkloads: () => [deployment],
    untilComplete: () => untilAllVote(callers),
    untilReplicated: () => untilAllHaveAll(callers),
    async finish(say) {
      say(await untilTombstonesAreCollected(callers))
    },
    runningUrls: () => urls,
    logs: () => new Map(deployment.pods.map(({ name, log }) => [name, log])),
  }
}

/** Deploys in a second cluster, which also has two nodes of the latest release. */
async function deployBesideRelease(): Promise<string> {
  await using scope = new Scope()
  const released = await unpackRelease(LATEST_RELEASE)
  scope.defer(released.remove)
  const deployment = await Deployment.start(scope, released)
  await deployment.surge()
  await deployment.roll()
  return await deployment.judge()
}
