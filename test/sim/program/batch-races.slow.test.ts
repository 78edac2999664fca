/** Races in which an agreed batch could tear, or undo other writes. */

import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { Client } from '../../../src/client/client.ts'
import type { HearsayError } from '../../../src/core/errors.ts'
import { holds } from './simulate-setup.ts'

const agree = true
/** From its claim to its answer. */
const CUTS_MS = [3, 5, 8, 11, 14, 17]
const VOTERS = ['n1', 'n2', 'n3']

const connectTo = (cluster: Cluster, node: string): Client<string> => cluster.connect(node, { discover: false })
const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'works',
    (error: HearsayError) => error.code,
  )

/** What n4 sends from then on is lost. */
async function muteAfter(cluster: Cluster, ms: number): Promise<void> {
  await cluster.sleep(ms)
  for (const node of cluster.nodes) if (node !== 'n4') cluster.hold('n4', node)
  await cluster.sleep(100)
}

it('does not land after a successor has taken the lock that it checks, and has read the old data', async () => {
  const faults = [{ kind: 'skew', node: 'n3', offMs: 1_500, atMs: 13_050, forMs: 15_000 }] as const
  const workload = async (cluster: Cluster): Promise<void> => {
    const startMs = cluster.now()
    const [holder, successor, reader] = [connectTo(cluster, 'n4'), connectTo(cluster, 'n3'), connectTo(cluster, 'n5')]
    const ifVersion = await holder.put('lock', 'first', { agree })
    await holder.put('data', 'old', { agree })
    await Promise.all([successor.get('lock'), reader.get('data')])
    await cluster.sleep(startMs + 11_900 - cluster.now())
    const held = new Map<string, () => void>()
    const hold = (from: string, to: string): unknown => held.set(from + to, cluster.hold(from, to))
    const freeFor = async (ms: number, one: string, other: string): Promise<void> => {
      for (const link of [one + other, other + one]) {
        held.get(link)?.()
        held.delete(link)
      }
      await cluster.sleep(ms)
    }
    for (const from of cluster.nodes) for (const to of cluster.nodes) if (from !== to) hold(from, to)
    await cluster.sleep(200)
    const patient = { agree, timeout: 20_000 }
    const guarded = [
      { type: 'check', key: 'lock', ifVersion },
      { type: 'put', key: 'data', value: 'stale' },
    ] as const
    // Only n1 gets the claim. Then it hands the lock over together with n3.
    const batch = outcomeOf(holder.batch(guarded, patient))
    await freeFor(40, 'n4', 'n1')
    hold('n1', 'n4')
    const takeover = outcomeOf(successor.put('lock', 'second', { ...patient, ifVersion }))
    const seen = takeover.then(() => reader.get('data', patient))
    await freeFor(100, 'n1', 'n3')
    // The voters n2 and n3 answer the read, and only then n2 gets the claim.
    await freeFor(40, 'n5', 'n2')
    hold('n5', 'n2')
    await freeFor(40, 'n5', 'n3')
    await freeFor(100, 'n4', 'n2')
    await cluster.heal()
    await Promise.all([batch, seen])
    await cluster.sleep(3_000)
    expect(await reader.get('data', patient)).toBe(await seen)
  }
  await holds({ seed: 2, nodes: 5, seconds: 30, likeLocal: true, faults, workload })
})

describe.each(CUTS_MS)('a batch whose coordinator is cut off after %i ms', (cutMs) => {
  it('does not make the next check undo a plain write', async () => {
    const workload = async (cluster: Cluster): Promise<void> => {
      const [kv, other, shop] = [connectTo(cluster, 'n4'), connectTo(cluster, 'n2'), connectTo(cluster, 'n5')]
      await other.put('warm', 'up', { agree })
      const ifVersion = await other.put('plan', 'free')
      await cluster.sleep(12_000)
      const order = (client: Client<string>, key: string): Promise<string> =>
        outcomeOf(
          client.batch(
            [
              { type: 'check', key: 'plan', ifVersion },
              { type: 'put', key, value: 'v' },
            ],
            { agree },
          ),
        )
      void order(kv, 'orders/1')
      await muteAfter(cluster, cutMs)
      await cluster.crash('n4')
      cluster.partition(['n5'], VOTERS)
      await cluster.sleep(2_000)
      await shop.put('plan', 'paid')
      await cluster.sleep(2_000)
      expect(await order(other, 'orders/2')).toBe('works')
      await cluster.heal()
      await cluster.converged()
      expect(await other.get('plan')).toBe('paid')
    }
    await holds({ seed: 2, nodes: 5, seconds: 30, likeLocal: true, workload })
  })
})

it('keeps the versions of an answered batch and a later plain write, although its coordinator has crashed', async () => {
  const workload = async (cluster: Cluster): Promise<void> => {
    const [kv, other, shop] = [connectTo(cluster, 'n4'), connectTo(cluster, 'n2'), connectTo(cluster, 'n5')]
    await other.put('warm', 'up', { agree })
    await cluster.sleep(8_000)
    const batch = kv.batch(
      ['profile', 'lock'].map((key) => ({ type: 'put', key, value: 'batch', ifVersion: null })),
      { agree },
    )
    // The values have left n4 once a voter shows them. The delete of the notice has not.
    const isAtVoter = async (node: string): Promise<void> => {
      for await (const event of connectTo(cluster, node).watch('lock')) if (event.type === 'put') return
    }
    await Promise.all(VOTERS.map(isAtVoter))
    await muteAfter(cluster, 0)
    const ifVersion = await batch
    await cluster.crash('n4')
    await cluster.sleep(5_000)
    cluster.partition(['n5'], VOTERS)
    await shop.put('profile', 'edited later')
    await cluster.sleep(20_000)
    await cluster.heal()
    await cluster.converged()
    expect(await outcomeOf(other.delete('lock', { agree, ifVersion }))).toBe('works')
    expect(await other.get('profile')).toBe('edited later')
  }
  await holds({ seed: 2, nodes: 5, seconds: 40, likeLocal: true, workload })
})

it('updates several keys through another node while its own is cut off, and reads its writes afterwards', async () => {
  const workload = async (cluster: Cluster): Promise<void> => {
    const kv = cluster.connect<number>(['n3', 'n1', 'n2'])
    await kv.update(['a', 'b'], () => [5, 0])
    await cluster.converged()
    cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.sleep(15_000)
    for (const left of [4, 3])
      expect(await kv.update(['a', 'b'], ([a = 0, b = 0]) => [a - 1, b + 1])).toEqual([left, 5 - left])
    expect([await kv.get('a'), await kv.get('b')]).toEqual([3, 2])
  }
  await holds({ seed: 1, seconds: 1, likeLocal: true, workload })
})
