/** The events of a month in a chain of shops. None of them uses an operator command. */

import { setTimeout as sleep } from 'node:timers/promises'
import { anyOf, shuffled } from '../../../../sim/faults/family/draw.ts'
import type { Rng } from '../../../../src/core/model/rng.ts'
import { type Event, ROLLING_PAUSE_MS, waitOutOutage } from '../event.ts'
import { untilReady } from '../waits.ts'
import type { Shop } from './shop.ts'
import { DOCUMENT_BYTES, DOCUMENTS, PRICES, TRANSFER_MS_MAX, type Trade } from './trade.ts'

/** Too short for the backlog, so that its transfer must resume. */
const UNSTEADY_LINE_MS = [4_000, 8_000] as const

export const SWITCH_OFF: Event<Trade> = { kind: 'shop switched off', run: switchOffNext }

export const EVERYDAY_EVENTS: readonly Event<Trade>[] = [
  SWITCH_OFF,
  { kind: 'line down', run: sellOffline },
  { kind: 'backlog', run: uploadBacklog },
  { kind: 'price import', run: importPrices },
  { kind: 'power cut', run: cutPower },
  { kind: 'new disk', run: replaceDisk },
  { kind: 'hub crash', run: crashHub },
  { kind: 'deploy of the hubs', run: deployHubs },
]

export async function switchOn(shop: Shop): Promise<void> {
  await shop.start()
  await untilReady(shop.name, shop.address, TRANSFER_MS_MAX)
}

/** The shop keeps its last sales until it returns. The previous one starts afterwards, so the members never all run. */
async function switchOffNext(trade: Trade, rng: Rng): Promise<string> {
  const { chain } = trade
  const previous = chain.switchedOff
  const shop = anyOf(rng, chain.openShops)
  await shop.line.whileDown(async () => {
    await trade.sell(shop)
    await shop.stop()
  })
  chain.switchedOff = shop
  if (previous === undefined) return shop.name
  await switchOn(previous)
  return `${shop.name} instead of ${previous.name}`
}

function sellOffline(trade: Trade, rng: Rng): Promise<string> {
  const { openShops } = trade.chain
  const shop = anyOf(rng, openShops)
  return shop.line.whileDown(async () => {
    await Promise.all(openShops.map((each) => trade.sell(each)))
    const details = await waitOutOutage(shop.name, rng)
    await trade.sell(shop)
    return details
  })
}

async function uploadBacklog(trade: Trade, rng: Rng): Promise<string> {
  const shop = anyOf(rng, trade.chain.openShops)
  await shop.line.whileDown(() => Promise.all([trade.scanDocuments(shop), trade.sell(shop)]))
  const breaksBefore = shop.breaks
  const stopBreaking = shop.keepBreaking(...UNSTEADY_LINE_MS)
  await trade.untilTransferred(shop).finally(stopBreaking)
  return `${(DOCUMENTS * DOCUMENT_BYTES) / 1e6} MB from ${shop.name} across ${shop.breaks - breaksBefore} breaks`
}

async function importPrices(trade: Trade, rng: Rng): Promise<string> {
  const hub = anyOf(rng, trade.chain.hubs)
  await trade.importPrices(hub)
  return `${PRICES} at ${hub.name}`
}

/** The router fails first and returns last, so some sales exist only on the shop's disk, and its node starts alone. */
function cutPower(trade: Trade, rng: Rng): Promise<string> {
  const shop = anyOf(rng, trade.chain.openShops)
  return shop.line.whileDown(async () => {
    await trade.sell(shop)
    await shop.kill()
    const details = await waitOutOutage(shop.name, rng)
    await shop.start()
    await trade.sell(shop)
    return details
  })
}

async function replaceDisk(trade: Trade, rng: Rng): Promise<string> {
  const shop = anyOf(rng, trade.chain.openShops)
  await shop.kill()
  shop.eraseDisk()
  const details = await waitOutOutage(shop.name, rng)
  await switchOn(shop)
  await trade.sell(shop)
  return details
}

async function crashHub(trade: Trade, rng: Rng): Promise<string> {
  const hub = anyOf(rng, trade.chain.hubs)
  await hub.kill()
  await trade.sell(anyOf(rng, trade.chain.openShops))
  const details = await waitOutOutage(hub.name, rng)
  await hub.start()
  return details
}

async function deployHubs({ chain }: Trade, rng: Rng): Promise<string> {
  const order = shuffled(rng, chain.hubs)
  for (const [step, hub] of order.entries()) {
    if (step > 0) await sleep(ROLLING_PAUSE_MS)
    await hub.stop()
    await hub.start()
    await untilReady(hub.name, hub.address)
  }
  return order.map(({ name }) => name).join(', then ')
}
