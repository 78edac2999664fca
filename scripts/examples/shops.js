/**
 * A head office and three shops that can only dial out, all in this process. The shops receive prices, redeem a coupon
 * once, share a lock, and keep selling while the office is down.
 *
 *   node scripts/examples/shops.js
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from 'hearsay'

const folder = await mkdtemp(join(tmpdir(), 'shops-'))
const start = (name, options) =>
  createNode({ name, listen: '127.0.0.1:0', dataDir: join(folder, name), logLevel: 'error', ...options })
const until = async (isDone) => {
  while (!(await isDone())) await sleep(50)
}

let office = await start('office')
const shopOptions = { seeds: [office.url], dialOnly: true, stalenessFrom: ['office'] }
const shops = await Promise.all(['north', 'south', 'west'].map((name) => start(name, shopOptions)))
const [north, south, west] = shops

await office.put('prices/tea', 4)
await until(async () => (await south.get('prices/tea')) === 4)
console.log('south sells tea for', await south.get('prices/tea'))

// `ack: 'all'` counts the members that north knows, and the other shops have only just joined.
await until(() => north.status().members.alive === 4)
// The office relays the write and the acknowledgements, since the shops have no link to each other.
await north.put('orders/17', 'two crates', { ack: 'all' })
console.log('west has the order of north:', await west.get('orders/17'))

// The first agreed call selects the voters, which end up at the office.
await south.put('coupons/A7', 'south', { ifVersion: null, agree: true })
console.log('south has redeemed the coupon')
const lease = await west.acquire('stocktaking')
console.log('west holds the lock')
await lease.release()

await office.close()
for (const shop of shops) await shop.counter('sales').add(5)
console.log('without the office, north counts', await north.counter('sales').get())

office = await start('office', { listen: new URL(office.url).host })
await until(async () => (await north.counter('sales').get()) === 15)
console.log('with the office, north counts', await north.counter('sales').get())

await Promise.all([office, ...shops].map((node) => node.close()))
await rm(folder, { recursive: true })
