/** A client whose node is cut off makes its agreed calls elsewhere, and still never silently reads an older state. */

import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { Program } from '../../../sim/program/program.ts'
import type { Client } from '../../../src/client/client.ts'
import { RETURN_MS } from '../../../src/client/connection/quorum-route.ts'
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

describe('when a plain put is lost with the cut-off node', () => {
  const afterLoss = (story: Story): Promise<void> =>
    cutOff(async (kv, cluster) => {
      await kv.update('stock/7', takeOne)
      await kv.put('session', 1)
      cluster.crash('n3')
      await cluster.sleep(3_000)
      await story(kv, cluster)
      await cluster.heal()
    })

  it('a conditional put of another key succeeds', () =>
    afterLoss((kv) => expect(kv.put('lock', 1, { ...agree, ifVersion: null })).resolves.toBeDefined()))

  it('a conditional put leaves the report to the next read', () =>
    afterLoss(async (kv) => {
      await kv.put('lock', 1, { ...agree, ifVersion: null }).catch(() => {})
      await expect(kv.get('session')).rejects.toMatchObject(BEHIND)
    }))

  it('an agreed read reports it', () =>
    afterLoss((kv) => expect(kv.get('session', agree)).rejects.toMatchObject(BEHIND)))
})

describe('concurrent agreed calls on one key', () => {
  const claim = (kv: Client<number>): Promise<unknown> => kv.put('lock', 1, { ...agree, ifVersion: null })
  const afterPlainPut = (story: Story): Promise<void> =>
    cutOff(async (kv, cluster) => {
      await kv.get('other', agree)
      await kv.put('session', 1)
      await story(kv, cluster)
    })

  it('a delete does not overtake a conditional put', () =>
    afterPlainPut(async (kv) => {
      await Promise.all([claim(kv), kv.delete('lock', agree)])
      expect(await kv.get('lock', agree)).toBeUndefined()
    }))

  it('a put does not overtake a read', () =>
    afterPlainPut(async (kv) => {
      const [read] = await Promise.all([kv.get('stock/7', agree), kv.put('stock/7', 50, agree)])
      expect(read).toBe(5)
    }))

  it('a put succeeds after the call before it has failed', () =>
    afterPlainPut(async (kv) => {
      const outcomes = await Promise.allSettled([kv.get('session', agree), kv.put('session', 2, agree)])
      expect(outcomes).toMatchObject([{ reason: BEHIND }, { status: 'fulfilled' }])
    }))

  it.each(['ERR_TIMEOUT', 'ERR_ABORTED'])('a put that waits for its turn ends with %s in time', (code) =>
    afterPlainPut(async (kv, cluster) => {
      const read = kv.get('session', agree).catch(() => 'the read has ended first')
      const abort = new AbortController()
      const put = kv.put('session', 2, { ...agree, timeout: 1_000, signal: abort.signal }).catch((error) => error)
      await cluster.sleep(500)
      if (code === 'ERR_ABORTED') abort.abort()
      expect(await Promise.race([put, read])).toMatchObject({ code, maybeApplied: false })
      await read
    }),
  )

  it('a conditional put outlasts the return to the cut-off node', () =>
    afterPlainPut(async (kv, cluster) => {
      await cluster.sleep(RETURN_MS - 2_000)
      cluster.pause('n3')
      const claimed = claim(kv).catch((error) => error)
      await cluster.sleep(3_000)
      cluster.resume('n3')
      expect(await claimed).not.toBeInstanceOf(Error)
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
