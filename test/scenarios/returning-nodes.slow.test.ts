/** Whole clusters through long partitions: what a returning node must keep, and what must keep working beside that. */

import { describe, expect, it } from 'vitest'
import { REAL_LIMITS } from '../../sim/cluster/sim-limits.ts'
import { addNode, killNode } from '../../sim/index.ts'
import type { Plan } from '../../sim/plan/plan.ts'
import { runProgram, type Workload } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

type Cluster = Parameters<Workload>[0]
type Client = ReturnType<Cluster['connect']>

async function tell(options: Pick<Plan, 'nodes'> & Partial<Plan>, story: Workload): Promise<void> {
  const plan = planWith({ seed: 1, clients: 0, lengthMs: 1_000, forgetAfterMs: 10_000, steps: [], ...options })
  const workload: Workload = async (cluster) => {
    await cluster.sleep(5_000)
    await story(cluster)
  }
  const { result } = await runProgram(plan, workload, {}, REAL_LIMITS, { isRehearsal: false, verdicts: undefined })
  expect(result.violation?.message).toBeUndefined()
}

function clientAt(cluster: Cluster, node: string): Client {
  return cluster.connect(node, { discover: false })
}

function namesOf(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `member-${index}`)
}

function shops(...names: readonly string[]): Partial<Plan> {
  const sites = names.map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, delayMs: 25 }))
  return { seedCount: 1, sites }
}

async function forgetMissed(kv: Client): Promise<void> {
  for (const name of (await kv.admin.status()).missedMembers ?? []) await kv.admin.forget(name)
}

describe('values that the others have renewed survive the return', () => {
  it.each([
    { of: 'two of five nodes', options: { nodes: 5 }, site: ['n4', 'n5'], restarts: false },
    { of: 'half of the nodes', options: { nodes: 4 }, site: ['n3', 'n4'], restarts: false },
    { of: 'a node that has restarted alone', options: { nodes: 3 }, site: ['n3'], restarts: true },
    { of: 'a shop', options: { nodes: 3, ...shops('n2', 'n3') }, site: ['n3'], restarts: false },
  ])('of $of', ({ options, site, restarts }) =>
    tell(options, async (cluster) => {
      const kv = clientAt(cluster, 'n2')
      const keys = ['session', 'counter', 'small', 'large']
      await kv.put('session', 'signed in')
      await kv.counter('counter').add(51)
      await kv.set('small').add('a', 'b')
      await kv.set('large').add(...namesOf(300))
      for (const key of keys) await kv.touch(key, { ttl: 8_000, ack: 'all' })
      await cluster.partition(
        cluster.nodes.filter((node) => !site.includes(node)),
        site,
      )
      for (const key of keys) await kv.touch(key, { ttl: 600_000 })
      await cluster.sleep(20_000)
      for (const node of restarts ? site : []) {
        await cluster.crash(node)
        await cluster.start(node)
      }
      await cluster.sleep(20_000)
      await cluster.heal()
      await cluster.sleep(20_000)
      for (const one of cluster.nodes.map((node) => clientAt(cluster, node))) {
        expect(await one.get('session')).toBe('signed in')
        expect(await one.get('counter')).toBe(51)
        expect(await one.set('small').size()).toBe(2)
        expect(await one.set('large').size()).toBe(300)
      }
    }),
  )
})

it('a later touch restores no value that the other side has deleted or replaced', () =>
  tell({ nodes: 3 }, async (cluster) => {
    const [near, far] = [clientAt(cluster, 'n1'), clientAt(cluster, 'n3')]
    const keysOf = (side: string): string[] => ['deleted', 'replaced', 'small', 'large'].map((key) => `${side}/${key}`)
    for (const side of ['near', 'far']) {
      for (const key of ['deleted', 'replaced']) await near.put(`${side}/${key}`, 'old')
      await near.set(`${side}/small`).add('a', 'b')
      await near.set(`${side}/large`).add(...namesOf(300))
      for (const key of keysOf(side)) await near.touch(key, { ttl: 25_000, ack: 'all' })
    }
    await cluster.partition(['n1', 'n2'], ['n3'])
    for (const [side, kv] of Object.entries({ near, far })) {
      for (const key of ['deleted', 'small', 'large']) await kv.delete(`${side}/${key}`)
      await kv.put(`${side}/replaced`, 'new', { ttl: 1_000 })
    }
    await cluster.sleep(2_000)
    for (const key of keysOf('far')) await near.touch(key, { ttl: null })
    for (const key of keysOf('near')) await far.touch(key, { ttl: null })
    await cluster.sleep(45_000)
    await cluster.heal()
    await cluster.sleep(25_000)
    for (const kv of [near, far]) expect(await kv.count()).toBe(0)
  }))

describe('all nodes agree on the members and collect tombstones again', () => {
  async function expectCollection(cluster: Cluster): Promise<void> {
    await cluster.sleep(10_000)
    const kv = clientAt(cluster, 'n1')
    await kv.put('key', 1)
    await kv.delete('key')
    await cluster.sleep(15_000)
    for (const one of cluster.nodes.map((node) => clientAt(cluster, node))) {
      expect(await one.admin.members()).toHaveLength(cluster.nodes.length)
      expect((await one.admin.status()).tombstones).toBe(0)
    }
    await forgetMissed(kv)
  }

  it('after the return of a shop that has forgotten the other shops', () =>
    tell({ nodes: 4, ...shops('n2', 'n3', 'n4') }, async (cluster) => {
      await cluster.partition(['n1', 'n2', 'n3'], ['n4'])
      await cluster.sleep(25_000)
      await cluster.heal()
      await expectCollection(cluster)
    }))

  it('after a machine with long dead members returns to a lone survivor', () =>
    tell({ nodes: 4, forgetAfterMs: 60_000 }, async (cluster) => {
      await cluster.crash('n2')
      for (const node of ['n3', 'n4']) killNode(cluster, node)
      await cluster.sleep(70_000)
      await cluster.start('n2')
      await expectCollection(cluster)
    }))
})

it('a shop that returns while another is switched off knows how stale it is towards the hub', () =>
  tell({ nodes: 3, ...shops('n2', 'n3'), forgetAfterMs: 40_000, stalenessFrom: ['n1'] }, async (cluster) => {
    await cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.sleep(50_000)
    await cluster.stop('n2')
    await cluster.heal()
    await cluster.sleep(15_000)
    expect(await clientAt(cluster, 'n1').admin.members()).toHaveLength(3)
    expect((await clientAt(cluster, 'n3').admin.status()).stalenessMs).toBeLessThan(5_000)
    await cluster.start('n2')
  }))

it('the garbage of a survivor grows neither with time, nor with deaths or restarts', () =>
  tell({ nodes: 3, forgetAfterMs: 8_000 }, async (cluster) => {
    const kv = clientAt(cluster, 'n1')
    const memory = async () => (await kv.admin.status()).memory ?? expect.unreachable()
    let sessions = 0
    const serve = async (seconds: number): Promise<void> => {
      for (let second = 0; second < seconds; second++) {
        await kv.put(`sessions/${sessions++}`, 'x'.repeat(4_000), { ttl: 20_000 })
        await cluster.sleep(1_000)
      }
    }
    await serve(25)
    const { usedBytes } = await memory()
    for (const node of ['n2', 'n3']) killNode(cluster, node)
    await serve(35)
    for (let round = 0; round < 4; round++) {
      const pod = addNode(cluster, { isDiskless: true })
      await serve(3)
      killNode(cluster, pod)
      await serve(25)
      if (round % 2 === 1) continue
      await cluster.stop('n1')
      await cluster.start('n1')
      await cluster.sleep(5_000)
    }
    await serve(30)
    await cluster.sleep(35_000)
    await kv.put('mark', 1, { ack: 'all' })
    expect((await memory()).backlogBytes).toBeLessThan(2.6 * usedBytes)
    await forgetMissed(kv)
    await cluster.sleep(10_000)
    expect((await memory()).backlogBytes).toBe(0)
  }))
