/**
 * What a shop's line carries: real nodes with a secret, in network namespaces, so that all figures include TLS, TCP and
 * IP. The baseline is the same shop without compression. Needs root on Linux.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Need, whyNot } from '../../chaos/chaos-part.ts'
import { OwnNetwork } from '../../chaos/own-network.ts'
import { machineMs } from '../../support/machine-clock.ts'
import { RemoteModule } from '../../support/remote-module.ts'
import { Scope } from '../../support/scope.ts'
import { until } from '../../support/until.ts'
import { type BenchOptions, numbersIn } from '../options.ts'
import type { Bench, Row } from '../rounds.ts'
import type * as SiteChild from './site-child.ts'

const LINE_BYTES_PER_SECOND = 250_000
const MONTH_MS = 30 * 86_400_000
const GATHER_MS_MAX = 120_000
/** The indexes of the machines. */
const [HUB, SHOP, OTHER_SHOPS] = [0, 1, 2]

const SHAPED_NETWORK: Need = {
  right: 'create and slow down network namespaces',
  attempt: (scope) => new OwnNetwork(scope, 1).limit(0, LINE_BYTES_PER_SECOND),
}

type Site = RemoteModule<typeof SiteChild>

interface Chain {
  readonly network: OwnNetwork
  readonly hub: Site
  readonly shop: Site
}

/** A figure by its name and unit. */
type Figures = (readonly [what: string, unit: string, value: number])[]

export const sites: Bench = {
  name: 'sites',
  about: 'a dial-only shop behind 2 Mbit/s, against one without compression: --shops 6,100',
  async run(options, _, say) {
    const obstacle = await whyNot(SHAPED_NETWORK)
    if (obstacle !== undefined) {
      say(`skipped: ${obstacle}`)
      return []
    }
    const ours = await measure(options, true)
    const bare = await measure(options, false)
    return ours.map(([what, unit, value], at): Row => ({ what, unit, ours: [value], bare: [bare[at]?.[2] ?? 0] }))
  },
}

async function measure({ shops, orders, 'idle-ms': idleMs }: BenchOptions, compression: boolean): Promise<Figures> {
  const figures: Figures = []
  for (const count of numbersIn(shops)) {
    await using scope = new Scope()
    const chain = await openChain(scope, count, compression)
    figures.push([`idle among ${count} shops, for 30 days`, 'GB', await idleGigabytes(chain, idleMs)])
  }
  await using scope = new Scope()
  const chain = await openChain(scope, 1, compression)
  for (const kind of ['random', 'json'] as const) figures.push(...(await catchUp(chain, orders, kind)))
  return [...figures, ...(await pushes(chain, Math.ceil(orders / 4)))]
}

async function openChain(scope: Scope, shopCount: number, compression: boolean): Promise<Chain> {
  const network = new OwnNetwork(scope, 3)
  network.limit(SHOP, LINE_BYTES_PER_SECOND)
  const siteAt = (at: number): Site =>
    new RemoteModule(scope, `site ${at}`, new URL('./site-child.js', import.meta.url), network.hosts[at]?.inside)
  const [hub, shop, others] = [siteAt(HUB), siteAt(SHOP), siteAt(OTHER_SHOPS)]
  const address = network.hosts[HUB]?.address ?? ''
  const common = { secret: randomBytes(32).toString('hex'), seeds: [address] }
  const ofShops = { ...common, dialOnly: true, compression }
  await hub.ask('open', ['hub'], { ...common, listen: address })
  await shop.ask('open', ['shop1'], ofShops)
  await others.ask(
    'open',
    Array.from({ length: shopCount - 1 }, (_, at) => `shop${at + 2}`),
    ofShops,
  )
  await until('all members are alive', GATHER_MS_MAX, async () => (await shop.ask('aliveCount')) === shopCount + 1)
  return { network, hub, shop }
}

async function idleGigabytes({ network, hub, shop }: Chain, idleMs: number): Promise<number> {
  await hub.ask('putOrders', 'first/', 1, 'json')
  await shop.ask('untilKey', 'first/0')
  await sleep(idleMs / 2)
  const bytesBefore = bothWays(network)
  await sleep(idleMs)
  return ((bothWays(network) - bytesBefore) * MONTH_MS) / idleMs / 1e9
}

/** The shop uploads what it has written while it was offline. */
async function catchUp({ network, hub, shop }: Chain, count: number, kind: SiteChild.ValueKind): Promise<Figures> {
  network.setLine(SHOP, 'down')
  await Promise.all([hub.ask('untilLinks', 0), shop.ask('untilLinks', 0)])
  const dataBytes = await shop.ask('putOrders', `${kind}/`, count, kind)
  network.setLine(SHOP, 'up')
  await hub.ask('untilLinks', 1)
  const { sentBytes } = network.traffic(SHOP)
  const beganMs = machineMs()
  await hub.ask('untilKey', `${kind}/${count - 1}`)
  const lineBytes = (LINE_BYTES_PER_SECOND * (machineMs() - beganMs)) / 1_000
  return [
    [`catch-up, ${kind} values, time over that of their bytes alone`, '×', lineBytes / dataBytes],
    [
      `catch-up, ${kind} values, bytes on the line over their size`,
      '×',
      (network.traffic(SHOP).sentBytes - sentBytes) / dataBytes,
    ],
  ]
}

/** The cost of a write for the hub, including the write itself. */
async function pushes({ network, hub, shop }: Chain, count: number): Promise<Figures> {
  network.limit(SHOP, 100 * LINE_BYTES_PER_SECOND)
  await hub.ask('putOrdersSingly', 'warm/', count)
  await shop.ask('untilKey', `warm/${count - 1}`)
  const bytesBefore = bothWays(network)
  const beforeUs = await hub.ask('cpuUs')
  await hub.ask('putOrdersSingly', 'single/', count)
  await shop.ask('untilKey', `single/${count - 1}`)
  return [
    ['single write, CPU of the hub', 'µs', ((await hub.ask('cpuUs')) - beforeUs) / count],
    ['single write, on the line', 'bytes', (bothWays(network) - bytesBefore) / count],
  ]
}

function bothWays(network: OwnNetwork): number {
  const { sentBytes, receivedBytes } = network.traffic(SHOP)
  return sentBytes + receivedBytes
}
