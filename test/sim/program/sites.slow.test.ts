/** Programs in a chain of shops that can only dial out. */

import { describe, expect, it } from 'vitest'
import type { Cluster, SimulateOptions } from '../../../sim/index.ts'
import { simulateStrictly } from '../../../sim/program/simulate.ts'

const SHOPS = ['n2', 'n3', 'n4', 'n5']

async function inChain(dialOnly: boolean, workload: SimulateOptions['workload'], seed = 1): Promise<void> {
  const sites = SHOPS.map((name) => ({ nodes: [name], isUnreachable: true, dialOnly, delayMs: 25 }))
  const { error } = await simulateStrictly({ seed, nodes: 5, seconds: 30, sites, workload })
  expect(error).toBeUndefined()
}

const stayAt = (cluster: Cluster, node: string) => cluster.connect(node, { discover: false })

describe.each([false, true])('with dialOnly: %s', (dialOnly) => {
  it('a shop makes the first agreed call of the cluster while another one is switched off', () =>
    inChain(dialOnly, async (cluster) => {
      await cluster.sleep(10_000)
      cluster.crash('n4')
      await cluster.sleep(20_000)
      await stayAt(cluster, 'n5').put('k', 1, { agree: true })
    }))

  it('locks work again after all shops have lost power', () =>
    inChain(dialOnly, async (cluster) => {
      await cluster.sleep(10_000)
      await stayAt(cluster, 'n5').put('k', 1, { agree: true })
      await cluster.sleep(2_000)
      for (const shop of SHOPS) cluster.crash(shop)
      await cluster.sleep(1_000)
      for (const shop of SHOPS) cluster.start(shop)
      await cluster.sleep(8_000)
      expect(await stayAt(cluster, 'n4').get('k', { agree: true })).toBe(1)
    }))
})

it('a dial-only shop gets a lock while all other shops are off', () =>
  inChain(true, async (cluster) => {
    await cluster.sleep(5_000)
    await stayAt(cluster, 'n5').put('k', 1, { agree: true })
    await cluster.sleep(2_000)
    for (const shop of ['n2', 'n3', 'n4']) cluster.crash(shop)
    const lease = await stayAt(cluster, 'n5').acquire('stock', { timeout: 2_000 })
    await lease.release()
  }))

describe('a till whose node has restarted', () => {
  /** Moves the till to the hub. Returns once its own node is starting again. */
  async function displaced(cluster: Cluster) {
    await cluster.sleep(5_000)
    await stayAt(cluster, 'n1').put('voters', 1, { agree: true })
    const till = cluster.connect<number>('n2')
    await till.put('opened', 1)
    await cluster.sleep(2_000)
    cluster.crash('n2')
    await till.get('opened')
    expect(till.node).toBe('n1')
    return till
  }

  it.each([1, 2, 3])('returns without failing a call, repeating an event or losing its lease, seed %i', (seed) =>
    inChain(
      true,
      async (cluster) => {
        const till = await displaced(cluster)
        const lease = await till.acquire('till', { leaseMs: 3_000 })
        const events: string[] = []
        const watching = (async () => {
          for await (const event of till.watch('sale/')) events.push('key' in event ? event.key : event.type)
        })()
        await cluster.sleep(100)
        cluster.start('n2')
        const sales: string[] = []
        const sell = async (lane: number): Promise<void> => {
          for (let i = 0; i < 100; i++) {
            sales.push(`sale/${lane}/${i}`)
            await Promise.all([till.put(`sale/${lane}/${i}`, i), till.counter('total').add(1), cluster.sleep(200)])
          }
        }
        await Promise.all([sell(1), sell(2)])
        expect(till.node).toBe('n2')
        await cluster.sleep(40_000)
        expect(lease.signal.aborted).toBe(false)
        expect(events.toSorted()).toEqual(['ready', ...sales].sort())
        expect(await till.counter('total').get()).toBe(200)
        await till.close()
        await watching.catch(() => {})
      },
      seed,
    ),
  )

  it('finishes a scan before it returns', () =>
    inChain(true, async (cluster) => {
      const till = await displaced(cluster)
      await till.batch(Array.from({ length: 2_500 }, (_, i) => ({ type: 'put', key: `item/${i}`, value: i })))
      cluster.start('n2')
      let items = 0
      for await (const _ of till.scan('item/')) if (++items % 100 === 0) await cluster.sleep(800)
      expect(items).toBe(2_500)
      await cluster.sleep(15_000)
      expect(till.node).toBe('n2')
    }))

  it('returns although it always has a short scan in flight', () =>
    inChain(true, async (cluster) => {
      const till = await displaced(cluster)
      cluster.start('n2')
      const untilMs = cluster.now() + 20_000
      while (till.node !== 'n2' && cluster.now() < untilMs) await till.scan('opened').toArray()
      expect(till.node).toBe('n2')
    }))

  it.each([0, 400])('returns between two scans of several pages, with %i ms of work for 100 items', (workMs) =>
    inChain(true, async (cluster) => {
      const till = await displaced(cluster)
      await till.batch(Array.from({ length: 1_500 }, (_, i) => ({ type: 'put', key: `item/${i}`, value: i })))
      cluster.start('n2')
      const untilMs = cluster.now() + 20_000
      while (till.node !== 'n2' && cluster.now() < untilMs) {
        let items = 0
        for await (const _ of till.scan('item/')) {
          items++
          if (items % 100 === 0 && items < 1_000) await cluster.sleep(workMs)
        }
        expect(items).toBe(1_500)
      }
      expect(till.node).toBe('n2')
    }),
  )

  it('returns as a leader after its connections to the hub have broken', () =>
    inChain(true, async (cluster) => {
      const till = await displaced(cluster)
      await till.acquire('before')
      const reconnect = cluster.disconnect(till)
      await cluster.sleep(9_000)
      reconnect()
      await till.acquire('after')
      cluster.start('n2')
      await cluster.sleep(20_000)
      expect(till.node).toBe('n2')
    }))

  it('stays away from a node that lacks its writes', () =>
    inChain(true, async (cluster) => {
      const till = await displaced(cluster)
      const heal = cluster.partition(['n1', 'n3', 'n4', 'n5'])
      await till.put('price', 5)
      cluster.start('n2')
      await cluster.sleep(30_000)
      expect(till.node).toBe('n1')
      heal()
      await cluster.sleep(20_000)
      expect(till.node).toBe('n2')
    }))
})

it('shops behind slow lines take turns at a contended lock', async () => {
  const shops = ['n4', 'n5', 'n6', 'n7', 'n8', 'n9']
  const sites = shops.map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, delayMs: 200 }))
  const workload = async (cluster: Cluster) => {
    await cluster.sleep(9_000)
    await stayAt(cluster, 'n1').admin.setVoters(['n1', 'n2', 'n3'])
    const takeTurns = async (shop: string) => {
      const kv = stayAt(cluster, shop)
      for (let turn = 0; turn < 3; turn++)
        await (await kv.acquire('stock', { timeout: 20_000, leaseMs: 5_000 })).release()
    }
    await Promise.all(shops.map(takeTurns))
  }
  const { error } = await simulateStrictly({ seed: 1, nodes: 9, seconds: 10, sites, workload })
  expect(error).toBeUndefined()
})
