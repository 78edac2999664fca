/** The run of a user's program fails only for a broken guarantee, and still does fail for one. */

import { afterEach, expect, it, vi } from 'vitest'
import { Bounds } from '../../../sim/checkers/traffic/bounds.ts'
import { AgreedHistory } from '../../../sim/checkers/values/agreed-history.ts'
import { addNode, type Cluster, type SimulateOptions, simulate, stopNode } from '../../../sim/index.ts'
import { simulateQuietly, simulateStrictly } from '../../../sim/program/simulate.ts'
import { Effects } from '../../../src/core/state/effects.ts'
import { depth } from '../../support/depth.ts'
import { randomProgram } from './random-programs.ts'

type Options = SimulateOptions

const agree = true
const SHORT = { seconds: 0, likeLocal: true }

afterEach(() => vi.restoreAllMocks())

it.each(Array.from({ length: depth(12, 300) }, (_, at) => at + 1))('accepts the random program %i', async (seed) => {
  expect((await simulateQuietly(randomProgram(seed))).violation?.message).toBeUndefined()
})

async function updateFixture(cluster: Cluster): Promise<void> {
  const kv = cluster.connect<number>('n1')
  await kv.put('stock', 5, { ack: 'all' })
  expect(await kv.update('stock', (left = 0) => left - 1)).toBe(4)
}

async function saveFallingNumbers(cluster: Cluster): Promise<void> {
  const lease = await cluster.connect('n1').acquire('jobs')
  for (const left of [3, 3, 2]) await lease.save(left)
  await lease.release()
  await cluster.connect('n2').acquire('jobs')
}

const PROGRAMS: Record<string, Options> = {
  'updates a plain fixture': { workload: updateFixture },
  'saves falling numbers in a lease': { workload: saveFallingNumbers },
  'checks a key that its node has once written, and another node has changed since': {
    async workload(cluster) {
      const kv = cluster.connect('n1')
      await kv.put('plan', 'free', { agree })
      await cluster.connect('n2').put('plan', 'paid', { agree })
      await cluster.converged()
      const check = { type: 'check', key: 'plan', ifVersion: (await kv.getEntry('plan'))?.version ?? null } as const
      await kv.batch([check, { type: 'put', key: 'seats', value: 5 }], { agree })
      await kv.batch([check], { agree })
    },
  },
  'reads the date in a callback': {
    workload: async (cluster) => void (await cluster.connect('n1', { onStatus: () => Date.now() }).put('a', 1)),
  },
  'replaces a counter under a condition': {
    nodes: 1,
    async workload(cluster) {
      const kv = cluster.connect()
      await kv.counter('agreed/visits').add()
      await kv.put('agreed/visits', 0, { ifVersion: (await kv.getEntry('agreed/visits'))?.version ?? null })
      await kv.counter('agreed/visits').add()
    },
  },
  'increments a key while the other side puts it with a ttl': {
    async workload(cluster) {
      await cluster.partition(['n1', 'n2'], ['n3'])
      await cluster.connect('n3').counter('calls').add()
      await cluster.sleep(100)
      await cluster.connect('n1').put('calls', 0, { ttl: 1_000 })
      await cluster.sleep(2_000)
    },
  },
  'makes many concurrent agreed puts, and a long series': {
    async workload(cluster) {
      const clients = cluster.nodes.map((node) => cluster.connect(node))
      await Promise.all(Array.from({ length: 60 }, (_, at) => clients[at % 3]?.put('k', at, { agree })))
      for (let at = 0; at < depth(600, 6_000); at++) await clients[0]?.get('k', { agree })
    },
  },
  'restarts all nodes without their disks': {
    nodes: 1,
    isDiskless: true,
    async workload(cluster) {
      await cluster.connect().put('k', 1, { agree })
      await cluster.crash('n1')
      await cluster.start('n1')
      expect(await cluster.connect().get('k', { agree })).toBeUndefined()
    },
  },
}

it.each(Object.entries(PROGRAMS))('accepts a program that %s', async (_, options) => {
  expect((await simulate({ ...SHORT, ...options })).violation?.message).toBeUndefined()
})

it('still checks the agreed calls of a key with a fixture', async () => {
  const { registerCalls } = AgreedHistory.prototype
  // Without the fixture, the update has read a value that nobody wrote.
  vi.spyOn(AgreedHistory.prototype, 'registerCalls').mockImplementation(function (this: AgreedHistory, clock) {
    return registerCalls.call(this, clock).slice(1)
  })
  expect((await simulate({ ...SHORT, workload: updateFixture })).violation?.id).toBe('I32')
})

it('still checks that a holder finds the last saved state', async () => {
  const { add } = Effects.prototype
  vi.spyOn(Effects.prototype, 'add').mockImplementation(function (this: Effects, effect) {
    const isHandOver = effect.kind === 'lease' && effect.event.kind === 'held' && effect.event.state !== undefined
    add.call(this, isHandOver ? { ...effect, event: { ...effect.event, state: Buffer.from('3') } } : effect)
  })
  expect((await simulate({ ...SHORT, workload: saveFallingNumbers })).violation?.id).toBe('I28')
})

it("notes an invariant that is no guarantee in the trace, but fails hearsay's own tests for it", async () => {
  vi.spyOn(Bounds.prototype, 'sample').mockImplementation(function (this: Bounds) {
    throw this.broken('a long queue')
  })
  const options = { seed: 3, seconds: 0, workload: async () => {} }
  const lenient = await simulate(options)
  expect(lenient.ok).toBe(true)
  expect(lenient.trace()).toContain('I13 is no longer checked')
  expect((await simulateStrictly(options)).violation?.id).toBe('I13')
})

it('accepts a program that removes its only node while that refuses the successor', async () => {
  async function workload(cluster: Cluster): Promise<void> {
    await cluster.sleep(1_000)
    addNode(cluster)
    await cluster.sleep(2_000)
    await stopNode(cluster, 'n1')
  }
  const faults = [{ kind: 'otherSecret', node: 'n1', atMs: 500, forMs: 9_000 }] as const
  const { violation } = await simulate({ seed: 1, nodes: 1, seconds: 10, faults, workload })
  expect(violation).toBeUndefined()
})

it('warns about a plain write after agreed calls, but not about a fixture', async () => {
  async function workload(cluster: Cluster): Promise<void> {
    await updateFixture(cluster)
    await cluster.connect('n2').batch([
      { type: 'put', key: 'log', value: 'emptied' },
      { type: 'put', key: 'stock', value: 0 },
    ])
  }
  const warnings = [expect.stringContaining('stock is written without `agree`')]
  expect(await simulateQuietly({ ...SHORT, workload })).toMatchObject({ ok: true, warnings })
  expect(await simulateQuietly({ ...SHORT, workload: updateFixture })).toMatchObject({ ok: true, warnings: [] })
})
