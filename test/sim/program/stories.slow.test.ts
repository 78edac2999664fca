/** Stories without sleeps, as they are written for a local cluster, pass in the simulator with any seed. */

import { describe, expect, it } from 'vitest'
import type { TestCluster } from '../../../sim/index.ts'
import { depth } from '../../support/depth.ts'
import { holds } from './simulate-setup.ts'

type Story = (cluster: TestCluster) => Promise<void>

const SEEDS = depth(2, 20)
const PINNED = { discover: false }
const AGREE = { agree: true }

const FOR_ANY_SIZE: Record<string, Story> = {
  async 'begins with a lock'(cluster) {
    const lease = await cluster.connect(cluster.nodes.at(-1)).acquire('job')
    await lease.release()
  },
  async 'begins with a write to all members'(cluster) {
    await cluster.connect('n1').put('k', 1, { ack: 'all' })
    for (const node of cluster.nodes) expect(await cluster.connect(node).get('k')).toBe(1)
  },
  async 'reads immediately after a crash and a start'(cluster) {
    const kv = cluster.connect('n1', PINNED)
    await kv.put('k', 1, AGREE)
    await cluster.crash('n1')
    await cluster.start('n1')
    expect(await kv.get('k', AGREE)).toBe(1)
    await kv.put('other', 2, { ack: 'all' })
  },
  async 'stops and starts all nodes'(cluster) {
    await cluster.connect().put('k', 1, AGREE)
    for (const node of cluster.nodes) await cluster.stop(node)
    for (const node of cluster.nodes) await cluster.start(node)
    await cluster.converged()
    expect(await cluster.connect().get('k', AGREE)).toBe(1)
  },
}

const FOR_THREE_NODES: Record<string, Story> = {
  async 'writes on both sides of a partition, and the later write wins'(cluster) {
    const left = cluster.connect('n1')
    const right = cluster.connect('n3')
    await cluster.partition(['n1', 'n2'], ['n3'])
    await left.put('a', 'earlier')
    await right.put('a', 'later')
    await right.put('b', 'earlier')
    await left.put('b', 'later')
    await left.counter('count').add()
    await right.counter('count').add()
    await cluster.heal()
    await cluster.converged()
    expect(await left.get('a')).toBe('later')
    expect(await right.get('b')).toBe('later')
    expect(await right.counter('count').get()).toBe(2)
  },
  async 'makes agreed writes only in the majority'(cluster) {
    const heal = await cluster.partition(['n1'], ['n2', 'n3'])
    const alone = cluster.connect('n1')
    await cluster.connect('n2').put('k', 1, AGREE)
    await expect(alone.put('k', 2, AGREE)).rejects.toMatchObject({ code: 'ERR_NO_MAJORITY' })
    await heal()
    await alone.put('other', 1, { ack: 'all', timeout: 2_000 })
  },
  async 'acquires a lock while a voter is stopped'(cluster) {
    await cluster.stop('n1')
    await cluster.connect('n2').acquire('job')
  },
  async 'deletes a key while a node is paused'(cluster) {
    const kv = cluster.connect('n1')
    await kv.put('k', 1)
    await cluster.converged()
    await cluster.pause('n3')
    await kv.delete('k')
    await cluster.converged()
    await cluster.resume('n3')
    await cluster.converged()
    expect(await cluster.connect('n3').get('k')).toBeUndefined()
  },
  async 'names its own voters'(cluster) {
    const kv = cluster.connect('n2')
    await kv.admin.setVoters(['n2'])
    await kv.acquire('job')
  },
}

describe.each([1, 2, 3, 5])('a story on %i nodes', (nodes) => {
  it.each(Object.entries({ ...FOR_ANY_SIZE, ...(nodes === 3 ? FOR_THREE_NODES : {}) }))('%s', async (_, workload) => {
    for (let seed = 1; seed <= SEEDS; seed++) await holds({ seed, nodes, seconds: 0, likeLocal: true, workload })
  })
})
