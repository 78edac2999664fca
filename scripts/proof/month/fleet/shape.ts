/** A fleet under constant turnover. All pods use their embedded nodes, and the callers are clients of three of them. */

import type { Scope } from '../../../support/scope.ts'
import { CURRENT } from '../../release.ts'
import type { Caller } from '../../upgrade/workload.ts'
import { boundTo } from '../event.ts'
import { MessageWorkload } from '../message-workload.ts'
import type { Shape } from '../shape.ts'
import { StalenessWorkload } from '../staleness-workload.ts'
import { untilEqual, untilTombstonesAreCollected, writeAtEach } from '../waits.ts'
import { EmbeddedWorkload, STALENESS_MS_MAX } from './embedded-workload.ts'
import { EVERYDAY_EVENTS } from './events.ts'
import { CALLER_HOSTS, Fleet, PODS, SMALL_ZONE_PODS } from './fleet.ts'

/** Every write reaches 40 nodes, and all of them must fit into two cores. */
const PAUSE_MS_MAX = 6_000
/** The pods of the small zone are killed together. */
const DURABLE = { ack: SMALL_ZONE_PODS + 1 }

export async function fleetShape(scope: Scope): Promise<Shape> {
  const fleet = await Fleet.start(scope)
  const callerOf = (name: string, hosts: readonly string[]): Caller => {
    const urls = hosts.map((host) => fleet.urlOf(host))
    const client = scope.keep(CURRENT.connect(urls, { discover: false }))
    return { name, build: CURRENT, client, pauseMsMax: PAUSE_MS_MAX }
  }
  const callers = CALLER_HOSTS.map((host) => ({
    ...callerOf(host, [host]),
    redisUrl: `redis://${host}:${fleet.redisPort}`,
  }))
  return {
    durable: DURABLE,
    callers,
    failoverClients: [callerOf(CURRENT.name, CALLER_HOSTS)],
    firstEvents: [],
    everydayEvents: boundTo(fleet, EVERYDAY_EVENTS),
    startWorkloads: () => [
      new MessageWorkload(callers),
      new StalenessWorkload(callers, DURABLE, STALENESS_MS_MAX, () => fleet.untilForgotten()),
      new EmbeddedWorkload(fleet, callerOf('checks', CALLER_HOSTS).client),
    ],
    untilComplete: () => fleet.untilComplete(),
    async untilReplicated() {
      // `ack: 'all'` fails while a killed pod is a member.
      const mark = await writeAtEach(callers, 1)
      const keys = callers.map(({ name }) => `audits/${name}`)
      const marks = keys.map(() => mark)
      for (const { name, client } of callers)
        await untilEqual<unknown>(`${name} has the writes of all callers`, marks, () => client.getMany(keys))
    },
    async finish(say) {
      say(`during the turnover, ${await untilTombstonesAreCollected(callers)}`)
      await fleet.stopTurnoverAndOrders()
      await fleet.untilEach(
        'lists only the running pods',
        PODS,
        async ({ name, program }) => (await program.ask('members', name)).length,
      )
      say(`members: ${PODS} on every node, of ${fleet.pods.length} pods that have started`)
    },
    runningUrls: () => fleet.running.map(({ host }) => fleet.urlOf(host)),
    logs: () => new Map(fleet.pods.map(({ program }) => [program.name, program.stderr.text])),
  }
}
