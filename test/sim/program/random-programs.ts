/**
 * Generates correct programs: several clients make random calls of every kind in the manual on a few shared keys, while
 * the program or the plan causes faults. They assert nothing and expect any call to fail, so only a checker can fail one.
 */

import type { Cluster, SimulatedProcess, SimulateOptions } from '../../../sim/index.ts'
import { addNode, runProcess, stopNode } from '../../../sim/index.ts'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { bytes, type Client, HearsayError, string } from '../../../src/client/index.ts'
import { conditionIfAny } from '../../../src/client/store/consistency-options.ts'

/** Includes names that the simulator's own workloads use. */
const KEYS = ['stock', 'agreed/0', 'k1', 'last/n1', 'cart/ä']
const VALUES = [0, 1, 1, 5, 'free', 'é', { left: 3 }, null, 'long '.repeat(300)]
const LEASES = ['scheduler', 'jobs']
const KINDS = ['partition', 'crash', 'pause', 'powerLoss', 'clientReset', 'rollingRestart', 'emptyDisk', 'skew', 'loss']

interface Caller {
  readonly cluster: Cluster
  readonly kv: Client
  readonly key: string
  readonly value: unknown
  readonly ttl: number | undefined
  anyOf<T>(items: readonly T[]): T
}

type Call = (caller: Caller) => Promise<unknown>

const agree = true
/** Not all values are JSON. */
const QUIET = { onError: () => {} }

const PLAIN: readonly Call[] = [
  ({ kv, key, value, ttl }) => kv.put(key, value, { ttl }),
  ({ kv, key, value, anyOf }) => kv.put(key, value, { ack: anyOf([2, 'majority', 'all'] as const) }),
  async ({ kv, key, value }) => kv.put(key, value, { ifVersion: (await kv.getEntry(key))?.version ?? null }),
  async ({ kv, key }) => kv.delete(key, conditionIfAny((await kv.getEntry(key))?.version)),
  async ({ kv, key, value, cluster }) => cluster.connect().get(key, { after: await kv.put(key, value) }),
  ({ kv, key }) => kv.delete(key),
  ({ kv, key }) => kv.get(key),
  ({ kv, key }) => kv.has(key, { maxStaleness: 3_000 }),
  ({ kv, key, ttl }) => kv.touch(key, { ttl: ttl ?? null }),
  ({ kv, key, anyOf }) => kv.sub('', string).put(key, anyOf(['', 'text'])),
  ({ kv, key, value, ttl, anyOf }) =>
    kv.batch([
      { type: 'put', key, value, ttl },
      { type: 'del', key: anyOf(KEYS) },
      { type: 'put', key: anyOf(KEYS), value },
    ]),
  ({ kv, anyOf }) => kv.deletePrefix(anyOf(['cart/', 'k', 's'])),
  ({ kv }) => Promise.all([kv.getMany(KEYS, QUIET), kv.count(), kv.scan(QUIET).toArray(), kv.keys().toArray()]),
]

const AGREED: readonly Call[] = [
  ({ kv, key, value, ttl }) => kv.put(key, value, { agree, ttl }),
  ({ kv, key, value, ttl }) => kv.put(key, value, { agree, ttl, ifVersion: null }),
  async ({ kv, key, value }) => kv.put(key, value, { agree, ifVersion: (await kv.getEntry(key))?.version ?? null }),
  ({ kv, key }) => kv.get(key, { agree }),
  ({ kv, key }) => kv.has(key, { agree }),
  ({ kv, key }) => kv.delete(key, { agree }),
  ({ kv, key, value, ttl }) => kv.update(key, () => value, { ttl }),
  ({ kv, key }) => kv.update(key, (count) => (typeof count === 'number' ? count + 1 : 0)),
  ({ kv, key, anyOf }) => kv.sub('', bytes).put(key, Uint8Array.from(anyOf([[], [0xfe], [0xff]])), { agree }),
  ({ kv, key, value }) =>
    kv.batch(
      [
        { type: 'del', key },
        { type: 'put', key, value },
      ],
      { agree },
    ),
  ({ kv, key }) => Promise.allSettled(Array.from({ length: 20 }, (_, at) => kv.put(key, at, { agree }))),
]

const MERGED: readonly Call[] = [
  ({ kv, key, ttl }) => kv.counter(key).add(1, { ttl }),
  ({ kv, key, ttl }) => kv.counter(key).add(-2, { ttl }),
  ({ kv, key, ttl }) => kv.counter(key).set(7, { ttl }),
  ({ kv, key }) => kv.counter(key).get(),
  ({ kv, key, value, anyOf }) => kv.map(key).set(anyOf(['a', 'b']), value),
  ({ kv, key, ttl }) => kv.map(key).add('c', 1, { ttl }),
  ({ kv, key }) => Promise.all([kv.map(key).delete('a'), kv.map(key).entries(QUIET)]),
  ({ kv, key }) => kv.set(key).add('a', 'b'),
  ({ kv, key }) => kv.set(key).add(...Array.from({ length: 300 }, (_, at) => `m${at}`)),
  ({ kv, key }) => Promise.all([kv.set(key).delete('a'), kv.set(key).values()]),
  ({ kv, key }) => Promise.all([kv.ranking(key).set('a', 1), kv.ranking(key).add('b', 2), kv.ranking(key).top()]),
  ({ kv, key, value, ttl, anyOf }) =>
    kv.batch([
      { type: 'put', key: anyOf(KEYS), value },
      { type: 'add', key, by: 1, ttl },
    ]),
]

const STREAMS: readonly Call[] = [
  async ({ kv, cluster, anyOf }) => {
    const watch = kv.watch({ changesOnly: anyOf([false, true]), onError: () => Date.now() })
    await Promise.race([watch.next(), cluster.sleep(1_000)])
    await watch.return()
  },
  async ({ kv, cluster }) => {
    const mirror = kv.mirror({ onError: () => {}, onReset: () => {} })
    mirror.subscribe(() => new Date())
    await cluster.sleep(500)
  },
  async ({ kv, cluster }) => {
    kv.subscribe('news').ready.catch(() => {})
    await cluster.sleep(100)
  },
  ({ kv, value }) => kv.publish('news', value),
]

const LEASE_CALLS: readonly Call[] = [
  async ({ kv, cluster, anyOf }) => {
    const lease = await kv.acquire(anyOf(LEASES), { leaseMs: anyOf([2_000, 10_000]), timeout: 5_000 })
    lease.signal.addEventListener('abort', () => Date.now())
    await lease.save(anyOf([3, 2, 'done']))
    await cluster.sleep(anyOf([0, 1_500]))
    await Promise.all([lease.save(3), lease.save(anyOf([3, { at: 1 }]))])
    await lease.release()
  },
  ({ kv, anyOf }) => kv.acquire(anyOf(LEASES), { timeout: 2_000 }),
  ({ kv, cluster, anyOf }) => kv.lead(anyOf(LEASES), () => cluster.sleep(300), { timeout: 3_000 }),
]

const OPERATIONS: readonly Call[] = [
  ({ kv }) => kv.admin.autoVoters(),
  ({ kv, cluster, anyOf }) => kv.admin.setVoters([anyOf(cluster.nodes)]),
  ({ kv, cluster }) => kv.admin.setVoters(cluster.nodes.slice(-3)),
  ({ kv, cluster, anyOf }) => kv.admin.replaceVoter(anyOf(cluster.nodes), anyOf(cluster.nodes)),
  ({ kv, cluster, anyOf }) => kv.admin.forget(anyOf(cluster.nodes)),
  ({ kv }) => Promise.all([kv.admin.sync(), kv.admin.status(), kv.admin.members(), kv.admin.conflicts()]),
]

/** A fault that lasts for a while. */
function outage(begin: 'crash' | 'stop' | 'pause', end: 'start' | 'resume'): Call {
  return async ({ cluster, anyOf }) => {
    const node = anyOf(cluster.nodes)
    await cluster[begin](node)
    await cluster.sleep(anyOf([100, 4_000]))
    await cluster[end](node)
  }
}

const FAULTS: readonly Call[] = [
  outage('crash', 'start'),
  outage('stop', 'start'),
  outage('pause', 'resume'),
  async ({ cluster, anyOf }) => {
    const lone = anyOf(cluster.nodes)
    const others = cluster.nodes.filter((node) => node !== lone)
    cluster.partition([lone], others)
    await cluster.sleep(anyOf([500, 8_000]))
    await cluster.heal()
  },
  async ({ cluster, kv, anyOf }) => {
    const undo = anyOf([true, false])
      ? cluster.disconnect(kv)
      : cluster.hold(anyOf(cluster.nodes), anyOf(cluster.nodes))
    await cluster.sleep(2_000)
    undo()
  },
  async ({ cluster, anyOf }) => {
    const former = anyOf(cluster.nodes)
    addNode(cluster)
    await cluster.sleep(3_000)
    await stopNode(cluster, former)
  },
]

/** With `hasProcesses`, each client belongs to a process, which faults also strike. */
export function randomProgram(seed: number, hasProcesses = false): SimulateOptions {
  const rng = seededRng(seed)
  const pick = <T>(items: readonly T[], random: () => number = rng): T =>
    items[Math.floor(random() * items.length)] as T
  // A program with few kinds of calls makes them meet more often.
  const someGroups = [PLAIN, AGREED, MERGED, STREAMS, LEASE_CALLS, OPERATIONS].filter(() => rng() < 0.6)
  const groups = someGroups.length > 0 ? someGroups : [PLAIN, AGREED]
  const keys = KEYS.slice(pick([0, 1, 2])).slice(0, pick([1, 2, 5]))
  const processKinds = hasProcesses ? ['processCrash', 'processPause'] : []
  const hasOwnFaults = rng() < 0.4
  const faults = pick<Pick<SimulateOptions, 'faults' | 'aimFaults'>>([
    hasProcesses ? { faults: processKinds, aimFaults: true } : {},
    { faults: 'all' },
    { faults: 'all', aimFaults: true },
    { faults: [pick(KINDS), pick(KINDS), ...processKinds], aimFaults: true },
  ])

  async function work(cluster: Cluster, count: number, callGroups: readonly (readonly Call[])[]): Promise<void> {
    const anyOf = <T>(items: readonly T[]): T => pick(items, cluster.random)
    const kv = cluster.connect(anyOf(cluster.nodes), { discover: anyOf([true, false]), timeout: 3_000 })
    for (let made = 0; made < count; made++) {
      const ttl = anyOf([undefined, undefined, 200, 2_000, 60_000])
      try {
        await anyOf(anyOf(callGroups))({ cluster, kv, key: anyOf(keys), value: anyOf(VALUES), ttl, anyOf })
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error
      }
      await cluster.sleep(anyOf([0, 0, 20, 400]))
    }
  }

  return {
    seed,
    seconds: 10,
    nodes: pick([1, 2, 3, 3, 3, 3, 4]),
    likeLocal: rng() < 0.8,
    isDiskless: rng() < 0.1,
    background: pick([0, 0, 0, 5]),
    ...faults,
    async workload(cluster) {
      const clients = [1, 2, 3].map((number) => {
        if (!hasProcesses) return work(cluster, 15, groups)
        return runProcess(cluster, `app${number}`, (own) => work(within(cluster, own), 15, groups))
      })
      await Promise.all([...clients, work(cluster, hasOwnFaults ? 2 : 0, [FAULTS])])
    },
  }
}

/** The cluster with the clients and sleeps of a process. */
function within(cluster: Cluster, own: SimulatedProcess): Cluster {
  return new Proxy(cluster, { get: (_, name) => Reflect.get(own, name) ?? Reflect.get(cluster, name) })
}
