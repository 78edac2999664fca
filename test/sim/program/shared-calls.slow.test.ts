/** The calls that simulated clusters share with local ones, and how a program learns of its mistakes. */

import { expect, expectTypeOf, it } from 'vitest'
import { type Cluster, type SimulateOptions, simulate, type TestCluster } from '../../../sim/index.ts'
import { warningsOf } from '../../support/warnings.ts'
import { holds } from './simulate-setup.ts'

async function onTwoNodes(workload: (cluster: Cluster) => Promise<void>): Promise<void> {
  await holds({ nodes: 2, seconds: 0, likeLocal: true, workload })
}

it('offers a TestCluster', () => {
  expectTypeOf<Cluster>().toExtend<TestCluster>()
  expectTypeOf<SimulateOptions['workload']>().parameter(0).toEqualTypeOf<Cluster>()
})

it('says which nodes have not converged', () =>
  onTwoNodes(async (cluster) => {
    cluster.partition(['n1'], ['n2'])
    await cluster.converged()
    await cluster.connect('n1').put('k', 1)
    await expect(cluster.converged({ timeout: 500 })).rejects.toThrow('differs between n1 | n2; a partition')
  }))

it('converges only when a crash cannot undo that', () =>
  onTwoNodes(async (cluster) => {
    await cluster.connect('n1').put('k', 1)
    await cluster.converged()
    cluster.crash('n1')
    cluster.crash('n2')
    await cluster.start('n2')
    expect(await cluster.connect('n2').get('k')).toBe(1)
  }))

it.each(['crash', 'stop'] as const)('resolves %s when clients have seen their connections close', (end) =>
  onTwoNodes(async (cluster) => {
    const kv = cluster.connect()
    await kv.put('k', 1)
    for (const node of [...cluster.nodes, ...cluster.nodes]) {
      await cluster[end](node)
      await kv.put('k', node)
      await cluster.start(node)
    }
  }),
)

it('ends faults in no simulated time without likeLocal', () =>
  holds({
    nodes: 2,
    seconds: 0,
    async workload(cluster) {
      await cluster.connect('n1').put('k', 1)
      const beganMs = cluster.now()
      const undo = cluster.partition(['n1'], ['n2'])
      await cluster.crash('n1')
      await cluster.start('n1')
      await cluster.resume('n2')
      await undo()
      await cluster.heal()
      expect(cluster.now()).toBe(beganMs)
    },
  }))

it('runs work that the program has not awaited', async () => {
  let writes = 0
  async function writeLater(cluster: Cluster): Promise<void> {
    for (const key of ['a', 'b']) {
      await cluster.sleep(1_500)
      await cluster.connect().put(key, 1)
      writes++
    }
  }
  await holds({ nodes: 1, seconds: 0, workload: async (cluster) => void writeLater(cluster) })
  expect(writes).toBe(2)
})

it('stops nodes that are paused or down', () =>
  onTwoNodes(async (cluster) => {
    cluster.pause('n1')
    cluster.crash('n2')
    await Promise.all([cluster.stop('n1'), cluster.stop('n2')])
    await expect(cluster.converged()).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  }))

it('starts a node that is still stopping when the program ends', () =>
  onTwoNodes(async (cluster) => void cluster.stop('n1')))

it('explains that the sides of a partition are arrays', () =>
  onTwoNodes(async (cluster) => {
    expect(() => cluster.partition('n1' as never, 'n2' as never)).toThrow('one array of names for each side')
  }))

it('names the call that gives a cluster voters', () =>
  holds({
    nodes: 1,
    seconds: 0,
    async workload(cluster) {
      const kv = cluster.connect()
      await expect(kv.acquire('job')).rejects.toThrow('admin.autoVoters()')
      await kv.admin.autoVoters()
      await kv.acquire('job')
    },
  }))

it('reports a failed assertion as a failure of the program', async () => {
  const result = await simulate({ nodes: 1, workload: () => Promise.reject(new Error('no milk')) })
  expect(result.violation?.message).toMatch(/^Your program failed: Error: no milk/)
  expect(result.trace()).toMatch(/^Your program failed at .*\n {2}Error: no milk$/m)
  expect(result.report()).toContain('<title>seed 1: Your program failed')
})

it.each([0, 5_000])('accepts a program that ends %i ms after a node has left', (ms) =>
  onTwoNodes(async (cluster) => {
    const kv = cluster.connect('n2')
    await kv.put('k', 1)
    await kv.admin.leave()
    await cluster.sleep(ms)
  }),
)

it.each([
  ['crash', ['n1', 'n2'], 'crash takes only the name of one node'],
  ['sleep', ['10s'], 'sleep needs a number'],
  ['partition', [['n1', 'n2'], ['n2']], 'n2 can be on one side only'],
] as const)('warns about %s with %j', async (call, args, words) => {
  const warnings = await warningsOf(() => onTwoNodes(async (cluster) => Reflect.apply(cluster[call], cluster, args)))
  expect(warnings).toEqual([expect.stringContaining(words)])
})

it.each([
  ['pause', 'start', ['hearsay: n1 is paused, so start has no effect: call resume']],
  ['crash', 'resume', ['hearsay: n1 is down, so resume has no effect: call start']],
  ['crash', 'pause', ['hearsay: n1 is down, so pause has no effect: call start']],
  ['pause', 'resume', []],
  ['crash', 'start', []],
  ['crash', 'stop', []],
] as const)('after %s, the warnings of %s are %j', async (first, second, expected) => {
  const workload = async (cluster: Cluster): Promise<void> => {
    await cluster[first]('n1')
    await cluster[second]('n1')
  }
  expect(await warningsOf(() => onTwoNodes(workload))).toEqual(expected)
})

it.each([
  [[['n3']], 1],
  [[['n1', 'n2']], 0],
  [[['n1'], ['n2'], ['n3']], 0],
])('a partition of three nodes into %j has %i warnings', async (groups, count) => {
  const workload = async (cluster: Cluster): Promise<void> => void cluster.partition(...groups)
  expect(await warningsOf(() => holds({ nodes: 3, seconds: 0, workload }))).toHaveLength(count)
})
