/** Whatever `main` waits for, a crash or a pause stops it; and the faults of processes find the classic mistakes. */

import assert from 'node:assert'
import { describe, expect, it } from 'vitest'
import { type Cluster, runProcess, type SimulatedProcess, shrinkFaults } from '../../../sim/index.ts'
import { simulateQuietly, simulateStrictly } from '../../../sim/program/simulate.ts'
import type { Client, Lease } from '../../../src/client/index.ts'
import { depth } from '../../support/depth.ts'
import { randomProgram } from './random-programs.ts'
import { holds } from './simulate-setup.ts'

const LOCAL = { likeLocal: true, seconds: 5 }
const KINDS = ['processCrash', 'processPause']
const seeds = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1)

interface Waiter {
  readonly kv: Client
  readonly own: SimulatedProcess
  /** The workload aborts it, and reads `isHeld` of the leases, while the process does not run. */
  readonly signal: AbortSignal
  readonly leases: Lease[]
}

const next = async (events: AsyncIterable<{ type: string }>) => {
  for await (const { type } of events) if (type === 'put' || type === 'message') return
}
const until = (listen: (wake: () => void) => unknown) => new Promise<void>((wake) => listen(wake))

/** Each would end during the outage, if the process were running. */
const WAITS: Record<string, (waiter: Waiter) => Promise<unknown>> = {
  sleep: ({ own }) => own.sleep(2_000),
  watch: ({ kv }) => next(kv.watch('news')),
  'watch of a sub-store': ({ kv }) => next(kv.sub('ne').watch('ws')),
  'watch of a map': ({ kv }) => next(kv.map('board').watch()),
  subscription: ({ kv }) => next(kv.subscribe('news')),
  'listener of a mirror': ({ kv }) => until((wake) => kv.mirror('news').subscribe(wake)),
  'timeout of a call': ({ kv }) => kv.acquire('taken', { timeout: 2_000 }),
  'aborted call': ({ kv, signal }) => kv.acquire('taken', { signal }),
  'aborted watch': ({ kv, signal }) => next(kv.watch({ prefix: 'none', signal })),
  'aborted mirror': ({ kv, signal }) => kv.mirror({ prefix: 'none', signal }).closed,
  'aborted lead': ({ kv, signal }) => kv.lead('taken', () => 1, { signal }),
  'end of a lease': async ({ kv, leases }) => {
    const lease = await kv.acquire('own', { leaseMs: 2_000 })
    leases.push(lease)
    await lease.ended
  },
  'signal of lead': ({ kv, leases }) =>
    until((wake) =>
      kv.lead(
        'led',
        (lease) => {
          leases.push(lease)
          lease.signal.addEventListener('abort', wake)
          return lease.ended
        },
        { leaseMs: 2_000 },
      ),
    ),
}

async function wokenBy(outage: 'crash' | 'pause'): Promise<{ during: string[]; after: string[] }> {
  const woken: string[] = []
  let during: string[] = []
  const { warnings } = await holds({
    ...LOCAL,
    async workload(cluster) {
      const other = cluster.connect('n2')
      await other.acquire('taken')
      const stop = new AbortController()
      const leases: Lease[] = []
      void runProcess(cluster, 'worker', async (own) => {
        const waiter = { kv: own.connect('n1'), own, signal: stop.signal, leases }
        for (const [name, wait] of Object.entries(WAITS))
          void wait(waiter)
            .catch(() => {})
            .finally(() => woken.push(name))
        await new Promise(() => {})
      })
      await cluster.sleep(1_000)
      expect(leases).toHaveLength(2)
      cluster[outage]('worker')
      await Promise.all([other.put('news', 1), other.publish('news', 1), other.map('board').set('a', 1)])
      stop.abort()
      await cluster.sleep(3_000)
      expect(leases.map(({ isHeld }) => isHeld)).toEqual([false, false])
      await cluster.sleep(500)
      during = [...woken]
      if (outage === 'pause') cluster.resume('worker')
      await cluster.sleep(2_000)
    },
  })
  expect(warnings.join()).not.toContain('has continued')
  return { during, after: woken.toSorted() }
}

describe('a crash', () => {
  it('wakes nothing that the process has waited for', async () => {
    expect((await wokenBy('crash')).after).toEqual([])
  })

  it.each<[string, (kv: Client, crash: () => void, count: () => void) => Promise<unknown>]>([
    [
      'a watch with queued events',
      async (kv, crash, count) => {
        for await (const _ of kv.watch('k')) {
          count()
          crash()
        }
      },
    ],
    [
      'a scan',
      async (kv, crash, count) => {
        for await (const _ of kv.scan('k')) {
          count()
          crash()
        }
      },
    ],
    [
      'the functions of concurrent updates',
      (kv, crash, count) =>
        Promise.all(
          [1, 2, 3].map(() =>
            kv.update('u', () => {
              count()
              crash()
              return 1
            }),
          ),
        ),
    ],
  ])('stops %s in the middle', async (_, read) => {
    let steps = 0
    const result = await holds({
      ...LOCAL,
      async workload(cluster) {
        await cluster.connect('n1').batch(['k1', 'k2', 'k3'].map((key) => ({ type: 'put', key, value: 1 })))
        const crash = () => cluster.crash('worker')
        void runProcess(cluster, 'worker', (own) => read(own.connect('n1'), crash, () => steps++))
        await cluster.sleep(1_000)
      },
    })
    expect(steps).toBe(1)
    expect(result.warnings).toEqual([])
  })

  it('leaves a lease to expire, whereas the end of main releases it', async () => {
    await holds({
      ...LOCAL,
      async workload(cluster) {
        const waitAfter = async (name: string, end: () => unknown): Promise<number> => {
          void runProcess(cluster, name, async ({ connect, sleep }) => {
            void connect('n1').lead(name, () => sleep(60_000), { leaseMs: 4_000 })
            await sleep(1_000)
          })
          await cluster.sleep(900)
          await end()
          const sinceMs = cluster.now()
          await cluster.connect('n2').acquire(name, { leaseMs: 4_000 })
          return cluster.now() - sinceMs
        }
        expect(await waitAfter('crashing', () => cluster.crash('crashing'))).toBeGreaterThan(2_000)
        expect(await waitAfter('ending', () => cluster.sleep(100))).toBeLessThan(1_500)
      },
    })
  })

  it('is warned of if main has awaited something from outside, and does not let that run settle', async () => {
    let isSettled = false
    const { warnings } = await simulateQuietly({
      ...LOCAL,
      async workload(cluster) {
        void runProcess(cluster, 'worker', () => cluster.sleep(100)).then(() => {
          isSettled = true
        })
        cluster.crash('worker')
        await cluster.sleep(1_000)
      },
    })
    expect(isSettled).toBe(false)
    expect(warnings).toEqual([expect.stringContaining('worker has continued after its crash')])
  })

  it('is warned of if main then calls a client, which never answers', async () => {
    const { warnings } = await simulateQuietly({
      ...LOCAL,
      async workload(cluster) {
        void runProcess(cluster, 'worker', async ({ connect }) => {
          const kv = connect('n1')
          await cluster.sleep(100)
          await kv.put('sent', true)
        })
        cluster.crash('worker')
        await cluster.sleep(1_000)
      },
    })
    expect(warnings).toEqual([expect.stringContaining('worker has continued after its crash')])
  })

  it('that the program never ends is named as the reason why it still runs', async () => {
    const { error } = await simulateQuietly({
      nodes: 1,
      seconds: 1,
      async workload(cluster) {
        const done = runProcess(cluster, 'worker', ({ sleep }) => sleep(100))
        cluster.crash('worker')
        await done
      },
    })
    expect(String(error)).toContain('has crashed or paused worker')
  })
})

describe('a pause', () => {
  it('delays everything that the process has waited for', async () => {
    const { during, after } = await wokenBy('pause')
    expect(during).toEqual([])
    expect(after).toEqual(Object.keys(WAITS).toSorted())
  })

  it('lasts until the last of its overlapping faults has ended', async () => {
    let wokeMs = 0
    await holds({
      ...LOCAL,
      faults: [
        { kind: 'processPause', atMs: 2_000, forMs: 1_000, process: 'worker' },
        { kind: 'processPause', atMs: 2_500, forMs: 2_000, process: 'worker' },
      ],
      workload: (cluster) =>
        runProcess(cluster, 'worker', async ({ sleep, now }) => {
          await sleep(2_200 - (now() % 86_400_000))
          wokeMs = now() % 86_400_000
        }),
    })
    expect(wokeMs).toBe(4_500)
  })
})

it('stops what main has not awaited when it ends, without a rejection', async () => {
  let steps = 0
  await holds({
    ...LOCAL,
    async workload(cluster) {
      await runProcess(cluster, 'worker', async ({ connect, sleep }) => {
        const kv = connect('n1')
        void (async () => {
          for (; ; steps++) await kv.put('k', steps)
        })()
        void sleep(200).then(() => steps++)
        await sleep(100)
      })
      const stepsAtEnd = steps
      await cluster.sleep(1_000)
      expect(steps).toBe(stepsAtEnd)
    },
  })
})

it('does not wake the loops that main has left behind, whose next call would fail with ERR_CLOSED', async () => {
  const woken: string[] = []
  await holds({
    ...LOCAL,
    async workload(cluster) {
      await cluster.connect('n2').acquire('taken')
      await runProcess(cluster, 'worker', async (own) => {
        const waiter = { kv: own.connect('n1'), own, signal: new AbortController().signal, leases: [] }
        for (const [name, wait] of Object.entries(WAITS))
          void wait(waiter)
            .catch(() => {})
            .finally(() => woken.push(name))
        await own.sleep(1_000)
      })
      await cluster.sleep(5_000)
    },
  })
  expect(woken).toEqual([])
})

describe('the faults of processes', () => {
  /** Counts its runs in the store, and once more in the outside world. */
  const counting = (seen: Set<string>) => async (cluster: Cluster) => {
    const steps = { made: 0, answered: 0 }
    await runProcess(cluster, 'worker', async ({ connect }) => {
      const kv = connect('n1')
      await kv.has('count')
      steps.made++
      await kv.counter('count').add()
      steps.answered++
    })
    const applied = await cluster.connect('n1').counter('count').get()
    if (applied < steps.made) seen.add('before the effect')
    if (applied > steps.answered) seen.add('after the effect')
  }

  it('strike both before and after a call has taken effect', async () => {
    const seen = new Set<string>()
    for (const seed of seeds(20))
      await holds({ ...LOCAL, seed, faults: ['processCrash'], aimFaults: true, workload: counting(seen) })
    expect([...seen].toSorted()).toEqual(['after the effect', 'before the effect'])
  })

  const exporting = (isFenced: boolean) => async (cluster: Cluster) => {
    const tokens: number[] = []
    const work = (node: string) => (own: SimulatedProcess) =>
      own.connect(node).lead('export', async (lease) => {
        for (let page = 0; page < 3 && lease.isHeld; page++) {
          await own.sleep(300)
          if (!isFenced || lease.token >= (tokens.at(-1) ?? 0)) tokens.push(lease.token)
        }
      })
    await Promise.all([runProcess(cluster, 'left', work('n1')), runProcess(cluster, 'right', work('n3'))])
    assert.deepEqual(tokens, tokens.toSorted(), 'a former leader wrote after its successor')
  }

  it('outlast the default lease, and shrink to the one pause that a late leader needs', async () => {
    const options = { likeLocal: true, faults: KINDS, aimFaults: true }
    const failing: number[] = []
    for (const seed of seeds(20)) {
      if (!(await simulateQuietly({ ...options, seed, workload: exporting(false) })).ok) failing.push(seed)
      await holds({ ...options, seed, workload: exporting(true) })
    }
    expect(failing.length).toBeGreaterThan(0)
    const { faults, error } = await shrinkFaults({ ...options, seed: failing[0] ?? 0, workload: exporting(false) })
    expect(error).toMatchObject({ code: 'ERR_ASSERTION' })
    expect(faults.map(({ kind }) => kind)).toEqual(['processPause'])
  })

  it.each([false, true])('are part of all faults, and repeat from their list; aimed: %s', async (aimFaults) => {
    const workload = (cluster: Cluster) => runProcess(cluster, 'idle', ({ sleep }) => sleep(8_000))
    const kinds = new Set<string>()
    for (const seed of seeds(10)) {
      const first = await simulateQuietly({ seed, seconds: 10, faults: aimFaults ? 'all' : KINDS, aimFaults, workload })
      const again = await simulateQuietly({ seed, seconds: 10, faults: first.faults, workload })
      expect(again.traceHash).toBe(first.traceHash)
      const ofAll = aimFaults ? first : await simulateQuietly({ seed, seconds: 10, faults: 'all', workload })
      for (const { kind } of ofAll.faults) kinds.add(kind)
    }
    expect([...kinds]).toEqual(expect.arrayContaining(KINDS))
  })

  it('are warned of if they are named but the program has no such process', async () => {
    const workload = async (cluster: Cluster) => void (await cluster.connect().get('k'))
    const warningsOf = async (faults: never) => (await simulateQuietly({ seconds: 1, faults, workload })).warnings
    expect(await warningsOf(['processCrash'] as never)).toEqual([expect.stringContaining('needs a process')])
    const listed = [{ kind: 'processPause', atMs: 900, forMs: 10, process: 'wroker' }]
    expect(await warningsOf(listed as never)).toContainEqual(expect.stringContaining('names wroker'))
    expect((await warningsOf('all' as never)).join()).not.toContain('process')
  })

  it.each(seeds(depth(12, 200)))('make no checker fail random program %i', async (seed) => {
    const options = randomProgram(seed, true)
    expect((await simulateQuietly(options)).error).toBeUndefined()
  })

  it.each(seeds(depth(4, 50)))('break no invariant at all in seed %i', async (seed) => {
    const { error } = await simulateStrictly({ seed, likeLocal: true, faults: KINDS, workload: exporting(true) })
    expect(error).toBeUndefined()
  })
})
