/** A client whose node is cut off makes its agreed calls elsewhere, and still never silently reads an older state. */

import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { Program } from '../../../sim/program/program.ts'
import type { Client } from '../../../src/client/client.ts'
import { holds } from './simulate-setup.ts'

const agree = { agree: true } as const
const BEHIND = { code: 'ERR_BEHIND', maybeApplied: false }
const takeOne = (left = 0): number => left - 1

type Story = (kv: Client<number>, cluster: Cluster) => Promise<unknown>

async function connected(story: Story, seed = 1): Promise<void> {
  const workload = async (cluster: Cluster): Promise<void> => {
    const kv = cluster.connect<number>(['n3', 'n1', 'n2'])
    await kv.put('stock/7', 5, agree)
    await cluster.converged()
    await story(kv, cluster)
  }
  await holds({ seed, seconds: 1, likeLocal: true, workload })
}

function cutOff(story: Story): Promise<void> {
  return connected(async (kv, cluster) => {
    await cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.sleep(15_000)
    await story(kv, cluster)
  })
}

describe('after a plain put at the cut-off node', () => {
  it.each<[string, Story]>([
    ['an agreed read', (kv) => kv.get('stock/7', agree)],
    ['an update', (kv) => kv.update('stock/7', takeOne)],
    ['a conditional put', (kv) => kv.put('stock/7', 1, { ...agree, ifVersion: null })],
    ['a conditional batch', (kv) => kv.batch([{ type: 'del', key: 'stock/7', ifVersion: null }], agree)],
  ])('%s of the key fails', (_, call) =>
    cutOff(async (kv, cluster) => {
      await kv.put('stock/7', 100)
      await expect(call(kv, cluster)).rejects.toMatchObject(BEHIND)
    }),
  )

  it('an update succeeds when the partition has healed', () =>
    cutOff(async (kv, cluster) => {
      await kv.put('stock/7', 100)
      await kv.update('stock/7', takeOne).catch(() => {})
      await cluster.heal()
      await cluster.converged()
      expect(await kv.update('stock/7', takeOne)).toBe(99)
    }))

  it('an agreed read does not overtake the put', () =>
    cutOff(async (kv) => {
      await kv.get('other', agree)
      await expect(Promise.all([kv.put('stock/7', 100), kv.get('stock/7', agree)])).rejects.toMatchObject(BEHIND)
    }))

  it('an agreed put replaces it', () =>
    cutOff(async (kv, cluster) => {
      await kv.put('stock/7', 100)
      await kv.put('stock/7', 50, agree)
      expect(await kv.update('stock/7', takeOne)).toBe(49)
      await cluster.heal()
    }))

  it('an agreed read returns a newer write of the majority', () =>
    cutOff(async (kv, cluster) => {
      await kv.put('stock/7', 100)
      await cluster.sleep(1_000)
      await cluster.connect<number>('n1').put('stock/7', 50, agree)
      expect(await kv.get('stock/7', agree)).toBe(50)
    }))

  it('other keys and locks keep working', () =>
    cutOff(async (kv) => {
      await kv.put('session', 1)
      await kv.acquire('job')
      await kv.put('lock', 1, { ...agree, ifVersion: null })
      expect(await kv.update('stock/7', takeOne)).toBe(4)
    }))
})

it.each([
  { offMs: 500, first: undefined, second: agree },
  { offMs: -500, first: agree, second: undefined },
])(
  'the later of two puts wins, although the clock of the cut-off node is off by $offMs ms',
  ({ offMs, first, second }) =>
    cutOff(async (kv, cluster) => {
      ;(cluster as Program).nodeOf('n3').clock.disturb({ offMs })
      await kv.get('stock/7', agree)
      await kv.put('stock/7', 100, first)
      await kv.put('stock/7', 50, second)
      await cluster.heal()
      await cluster.converged()
      expect(await kv.get('stock/7')).toBe(50)
    }),
)

it('an agreed read does not return a value that the client has deleted', () =>
  cutOff(async (kv) => {
    await kv.delete('stock/7')
    await expect(kv.get('stock/7', agree)).rejects.toMatchObject(BEHIND)
  }))

it('an agreed read does not go back behind a value that the client has read', () =>
  cutOff(async (kv, cluster) => {
    await cluster.connect<number>('n3').put('stock/7', 100)
    await kv.get('stock/7')
    await expect(kv.get('stock/7', agree)).rejects.toMatchObject(BEHIND)
  }))

it('updates continue after the partition has interrupted one of them', () =>
  connected(async (kv, cluster) => {
    const others = ['n1', 'n2']
    const grants = others.map((voter) => cluster.hold(voter, 'n3'))
    const interrupted = kv.update('stock/7', takeOne).catch(() => {})
    await cluster.sleep(200)
    for (const voter of others) cluster.hold('n3', voter)
    for (const deliver of grants) deliver()
    await cluster.sleep(200)
    expect(await kv.get('stock/7')).toBe(4)
    await cluster.partition(others, ['n3'])
    await interrupted
    await kv.put('session', 1)
    expect(await kv.update('stock/7', takeOne)).toBe(4)
  }))

describe('after an agreed write at another node', () => {
  const afterUpdate = (story: Story): Promise<void> =>
    cutOff((kv, cluster) => kv.update('stock/7', takeOne).then(() => story(kv, cluster)))

  it.each<[string, Story]>([
    ['scan', (kv) => kv.scan('stock/').toArray()],
    ['keys', (kv) => kv.sub('stock/').keys().toArray()],
    ['count', (kv) => kv.count('stock/')],
    ['deletePrefix', (kv) => kv.deletePrefix('stock/')],
    ['a counter', (kv) => kv.counter('stock/7').get()],
  ])('%s fails for the key', (_, call) =>
    afterUpdate((kv, cluster) => expect(call(kv, cluster)).rejects.toMatchObject(BEHIND)),
  )

  it('a new mirror reports that it is behind', () =>
    afterUpdate(async (kv) => {
      const errors: unknown[] = []
      await kv.mirror({ prefix: 'stock/', onReset: (error) => errors.push(error) }).ready
      expect(errors).toMatchObject([BEHIND])
    }))

  it('a scan of other keys works', () =>
    afterUpdate(async (kv) => {
      await kv.put('sessions/1', 1)
      expect(await kv.keys('sessions/').toArray()).toEqual(['sessions/1'])
    }))

  it('a scan works once the client has replaced the value at its own node', () =>
    afterUpdate(async (kv) => {
      await kv.put('stock/7', 100)
      expect(await kv.scan('stock/').toArray()).toMatchObject([{ value: 100 }])
    }))

  it('a scan shows the write when the partition has healed', () =>
    afterUpdate(async (kv, cluster) => {
      await cluster.heal()
      await cluster.converged()
      expect(await kv.scan('stock/').toArray()).toMatchObject([{ value: 4 }])
    }))
})
