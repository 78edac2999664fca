/** The checkers accept programs that do nothing wrong, whatever they do to the cluster and however they end. */

import { expect, it } from 'vitest'
import { addNode, type Cluster, killNode, type SimulateOptions, type Site } from '../../../sim/index.ts'
import { holds } from './simulate-setup.ts'

function shops(line: Partial<Site>): Site[] {
  return ['n2', 'n3'].map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, ...line }))
}

/** A program that causes this fault in a settled cluster, and leaves it for a while. */
function lasting(fault: (cluster: Cluster) => unknown): (cluster: Cluster) => Promise<void> {
  return async (cluster) => {
    await cluster.sleep(15_000)
    await fault(cluster)
    await cluster.sleep(40_000)
  }
}

async function putLargeValue(cluster: Cluster): Promise<void> {
  await cluster.sleep(5_000)
  await cluster.connect('n1').put('k', 'v'.repeat(300_000))
}

const PROGRAMS: Record<string, SimulateOptions> = {
  'crashes the only hub': { sites: shops({ delayMs: 40 }), workload: lasting((cluster) => cluster.crash('n1')) },
  'removes the only hub, and adds a node without seeds': {
    sites: shops({}),
    workload: lasting((cluster) => {
      killNode(cluster, 'n1')
      addNode(cluster)
    }),
  },
  'holds a link for long': { nodes: 2, workload: lasting((cluster) => cluster.hold('n1', 'n2')) },
  'crashes a node beside a planned partition': {
    seconds: 5,
    faults: [{ kind: 'partition', atMs: 3_000, forMs: 1_000, parts: [['n1'], ['n2', 'n3']] }],
    workload: lasting((cluster) => cluster.crash('n3')),
  },
  'runs while a planned partition cuts off the only hub': {
    seconds: 60,
    sites: shops({}),
    faults: [{ kind: 'partition', atMs: 8_000, forMs: 50_000, parts: [['n1'], ['n2', 'n3']] }],
    workload: async () => {},
  },
  'saturates a line with one value': { sites: shops({ bytesPerSecond: 4_000 }), workload: putLargeValue },
  'leaves much data on diskless shops': {
    seed: 234,
    isDiskless: true,
    sites: shops({ bytesPerSecond: 20_000 }),
    workload: putLargeValue,
  },
  'expects the goodbye of a node on a slow line': {
    isDiskless: true,
    sites: shops({ bytesPerSecond: 20_000 }),
    async workload(cluster) {
      await cluster.sleep(5_000)
      await cluster.stop('n3')
      await cluster.sleep(6_000)
      const members = await cluster.connect('n1').admin.members()
      expect(members.map(({ name }) => name)).not.toContain('n3')
    },
  },
  'has lines that are slower than probes': { sites: shops({ delayMs: 600 }), workload: lasting(() => {}) },
  'has a hub with a line of its own': {
    sites: [{ nodes: ['n1'], delayMs: 50 }, ...shops({ delayMs: 50 })],
    workload: async () => {},
  },
  'has a voter behind a slow line': {
    likeLocal: true,
    sites: [{ nodes: ['n1'], delayMs: 600 }],
    workload: async () => {},
  },
  'has shops behind lines with a delay of seconds': { sites: shops({ delayMs: 2_000 }), workload: async () => {} },
  'reads an expired key over a connection that lasts only for that read': {
    likeLocal: true,
    workload: async (cluster) => {
      const client = cluster.connect('n1', { discover: false })
      await client.put('k', 1, { ttl: 1_000 })
      await cluster.sleep(90_000)
      // The client abandons each connection to a leaving node, because that refuses its write.
      await cluster.partition(['n1'], ['n2', 'n3'])
      await client.put('unreplicated', 1)
      const leaving = cluster.connect('n1').admin.leave({ timeout: 5_000 })
      await cluster.sleep(200)
      const settled = Promise.allSettled([leaving, client.put('other', 1, { timeout: 5_000 })])
      for (let read = 0; read < 5; read++) await cluster.sleep(100).then(() => client.get('k'))
      await settled
      killNode(cluster, 'n1')
    },
  },
  'waits for convergence after an idle period': {
    likeLocal: true,
    workload: async (cluster) => {
      await cluster.sleep(12_000)
      await cluster.converged({ timeout: 1_000 })
    },
  },
  'ends with a lease': {
    likeLocal: true,
    workload: async (cluster) => void (await cluster.connect().acquire('scheduler')),
  },
  'leaves a writer running': {
    async workload(cluster) {
      const kv = cluster.connect()
      const write = async (): Promise<void> => {
        for (;;) await Promise.all([kv.put('k', cluster.now()), cluster.sleep(500)])
      }
      void write()
    },
  },
  'has no quorum for minutes': {
    seconds: 5,
    async workload(cluster) {
      await cluster.connect().put('agreed/k', 1, { agree: true })
      cluster.partition(['n1'], ['n2'], ['n3'])
      await cluster.sleep(120_000)
    },
  },
  'names voters, and then wipes all nodes': {
    isDiskless: true,
    likeLocal: true,
    async workload(cluster) {
      await cluster.connect().admin.setVoters(['n1'])
      for (const node of cluster.nodes) cluster.crash(node)
    },
  },
  'removes one voter while another is down': {
    async workload(cluster) {
      cluster.crash('n2')
      killNode(cluster, 'n1')
    },
  },
  'removes the seed before a new node has reached it': {
    nodes: 1,
    async workload(cluster) {
      addNode(cluster)
      killNode(cluster, 'n1')
    },
  },
}

it('accepts the idle traffic of two nodes', async () => {
  for (let seed = 3; seed <= 18; seed += 3)
    await holds({
      seed,
      nodes: 2,
      seconds: 0,
      workload: (cluster) =>
        cluster
          .connect('n2')
          .put('k', 1, { ack: 'all' })
          .then(() => {}),
    })
})

// Seed 3 includes the long idle phase.
it.each(Object.entries(PROGRAMS))('accepts a program that %s', async (_, options) => {
  await holds({ seed: 3, seconds: 0, ...options })
})
