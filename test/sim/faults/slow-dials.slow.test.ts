/** Nodes replicate while their dials are still slow. */

import { expect, it } from 'vitest'
import { simulateStrictly } from '../../../sim/program/simulate.ts'
import { holds } from '../program/simulate-setup.ts'

it('a shop with a round trip of 1.4 s and dials of 16 s links again, and stays linked', async () => {
  const { error } = await simulateStrictly({
    nodes: 2,
    seconds: 50,
    sites: [{ nodes: ['n2'], isUnreachable: true, dialOnly: true, delayMs: 700 }],
    faults: [{ kind: 'slowDial', atMs: 8_000, forMs: 42_000, node: 'n2', dialMs: 16_000 }],
    async workload(cluster) {
      const hub = cluster.connect('n1', { discover: false })
      await cluster.sleep(25_000)
      for (let price = 0; price < 10; price++) await hub.put('price', price, { ack: 2, timeout: 3_000 })
    },
  })
  expect(error).toBeUndefined()
})

it('does not blame a stranger for giving up its own slow dials', async () => {
  const during = { atMs: 1_000, forMs: 2_000, node: 'n2' }
  await holds({
    nodes: 2,
    seconds: 3,
    faults: [
      { kind: 'slowDial', ...during, dialMs: 1_800 },
      { kind: 'stranger', ...during, door: 'peers', says: 'garbage', everyMs: 12 },
    ],
    workload: (cluster) => cluster.sleep(3_000),
  })
})
