/** While a voter is down, two candidates can each get one of the remaining votes. Both must still get their turn. */

import { describe, it } from 'vitest'
import { holds } from './simulate-setup.ts'

const SEEDS = Array.from({ length: 12 }, (_, at) => at + 1)

describe.each([
  { leaseMs: 2_000, delayMs: 20 },
  { leaseMs: 10_000, delayMs: 150 },
])('with a lease of $leaseMs ms and lines of $delayMs ms', ({ leaseMs, delayMs }) => {
  it.each(SEEDS)('two voters that ask at the same time both get the lease: seed %i', async (seed) => {
    await holds({
      seed,
      seconds: 1,
      likeLocal: true,
      sites: ['n1', 'n2', 'n3'].map((name) => ({ nodes: [name], delayMs })),
      async workload(cluster) {
        const clients = ['n1', 'n3'].map((name) => cluster.connect(name, { discover: false }))
        await cluster.sleep(4_000)
        await cluster.crash('n2')
        // Each seed meets the ticks of the nodes at another moment.
        await cluster.sleep(1_000 + 37 * seed)
        const turns = clients.map(async (client) => {
          const lease = await client.acquire('job', { leaseMs, timeout: 2 * leaseMs })
          await lease.release()
        })
        await Promise.all(turns)
      },
    })
  })
})
