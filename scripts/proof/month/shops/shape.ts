/** A chain of shops, of which one is always switched off. The application runs at the head office and in every shop. */

import type { Scope } from '../../../support/scope.ts'
import { CURRENT } from '../../release.ts'
import { boundTo } from '../event.ts'
import { MessageWorkload } from '../message-workload.ts'
import { type Shape, TWO_COPIES } from '../shape.ts'
import { StalenessWorkload } from '../staleness-workload.ts'
import { untilTombstonesAreCollected, writeAtEach } from '../waits.ts'
import { Chain } from './chain.ts'
import { EVERYDAY_EVENTS, SWITCH_OFF, switchOn } from './events.ts'
import { Trade } from './trade.ts'

/** With shorter pauses the locks would never be free, since each holder needs several round trips over its line. */
const PAUSE_MS_MAX = 4_000
/** The manual expects about 3 seconds on a healthy line. */
const STALENESS_MS_MAX = 5_000
const TOKEN_TTL_MS = 7 * 86_400_000

export async function shopsShape(scope: Scope): Promise<Shape> {
  const chain = await Chain.start(scope)
  const trade = new Trade(chain)
  const { secret, headOffice, hubs, shops } = chain
  const token = await headOffice.client.token({ name: 'locks', write: ['lock'], ttl: TOKEN_TTL_MS })
  const callers = [headOffice, ...shops].map((machine) => ({
    name: machine.name,
    build: CURRENT,
    client: machine.client,
    redisUrl: `redis://default:${token}@${machine.redisAddress}`,
    pauseMsMax: PAUSE_MS_MAX,
    isSwitchedOff: () => machine === chain.switchedOff,
  }))
  const shopUrls = shops.map(({ url }) => url)
  const till = scope.keep(CURRENT.connect(shopUrls, { discover: false, secret }))
  return {
    secret,
    durable: TWO_COPIES,
    callers,
    failoverClients: [{ name: CURRENT.name, build: CURRENT, client: till }],
    firstEvents: boundTo(trade, [SWITCH_OFF]),
    everydayEvents: boundTo(trade, EVERYDAY_EVENTS),
    startWorkloads: () => [
      new MessageWorkload(callers),
      new StalenessWorkload(callers, TWO_COPIES, STALENESS_MS_MAX),
      trade,
    ],
    async untilComplete() {
      await chain.untilComplete()
      await chain.untilHubsVote()
    },
    async untilReplicated() {
      await writeAtEach(callers, chain.running.length)
    },
    async finish(say) {
      if (chain.switchedOff !== undefined) await switchOn(chain.switchedOff)
      chain.switchedOff = undefined
      await chain.untilComplete()
      say(
        `members: ${chain.running.length} on every node; breaks of the lines: ${shops.map(({ breaks }) => breaks).join(', ')}`,
      )
      say(await untilTombstonesAreCollected(callers))
    },
    runningUrls: () => chain.running.map(({ url }) => url),
    logs: () => new Map([...hubs, ...shops].map(({ name, log }) => [name, log])),
  }
}
