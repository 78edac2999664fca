/** Inside a workload, time and chance are simulated. Timers belong to their process, and everything outside stays real. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import fs, * as fsImports from 'node:fs'
import { readFile } from 'node:fs/promises'
import { hrtime } from 'node:process'
import { setTimeout as importedSetTimeout } from 'node:timers'
import { scheduler, setInterval as ticks, setTimeout as wait } from 'node:timers/promises'
import { promisify } from 'node:util'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import { type SimulateOptions, type SimulateResult, simulateQuietly } from '../../../sim/program/simulate.ts'
import { runProcess } from '../../../sim/program/user-processes.ts'

type Workload = SimulateOptions['workload']

const copiedSleep = promisify(setTimeout)
const copiedSetTimeout = setTimeout
const copiedClearTimeout = clearTimeout

function attempt(workload: Workload, more: Partial<SimulateOptions> = {}): Promise<SimulateResult> {
  return simulateQuietly({ nodes: 1, seconds: 0, workload, ...more })
}

async function passes(workload: Workload, more?: Partial<SimulateOptions>): Promise<SimulateResult> {
  const result = await attempt(workload, more)
  if (!result.ok) throw result.error
  expect(result.warnings).toEqual([])
  return result
}

async function durationOf(cluster: Cluster, call: () => Promise<unknown>): Promise<number> {
  const beganMs = cluster.now()
  await call()
  return cluster.now() - beganMs
}

const forever = (): Promise<never> => new Promise(() => {})

afterEach(() => vi.useRealTimers())

describe('inside a workload', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['setTimeout', () => new Promise((resolve) => setTimeout(() => resolve(0), 7_000))],
    ['node:timers', () => new Promise((resolve) => importedSetTimeout(() => resolve(0), 7_000))],
    ['node:timers/promises', () => wait(7_000)],
    ['scheduler.wait', () => scheduler.wait(7_000)],
    ['a promised interval', () => ticks(7_000)[Symbol.asyncIterator]().next()],
    [
      'AbortSignal.timeout',
      () => new Promise((resolve) => AbortSignal.timeout(7_000).addEventListener('abort', resolve)),
    ],
    ['a sleep that was copied before the run', () => copiedSleep(7_000)],
  ])('%s waits for simulated time', async (_, sleep) => {
    await passes(async (cluster) => expect(await durationOf(cluster, sleep)).toBe(7_000))
  })

  it.runIf('Temporal' in globalThis)('cluster.sleep accepts a Temporal.Duration', async () => {
    const duration = Temporal.Duration.from({ seconds: 7 })
    await passes(async (cluster) => expect(await durationOf(cluster, () => cluster.sleep(duration))).toBe(7_000))
  })

  it('all clocks show the time of the cluster', async () => {
    await passes(async (cluster) => {
      const began = process.hrtime()
      await cluster.sleep(2_000)
      const nowMs = cluster.now()
      expect(Date.now()).toBe(nowMs)
      expect(new Date()).toEqual(new Date(nowMs))
      expect(Date()).toBe(String(new Date(nowMs)))
      expect(Math.floor(performance.timeOrigin + performance.now())).toBe(nowMs)
      expect(Math.round(process.hrtime(began)[0] + process.hrtime(began)[1] / 1e9)).toBe(2)
      expect(new Date(5).constructor).toBe(Date)
    })
  })

  it.runIf('Temporal' in globalThis)('Temporal shows the time of the cluster', async () => {
    await passes(async (cluster) => {
      await cluster.sleep(2_000)
      expect(Temporal.Now.instant().epochMilliseconds).toBe(cluster.now())
      expect(String(Temporal.Now.plainDateISO('America/Lima'))).toBe('2025-12-31')
    })
  })

  it('the seed decides random numbers, and a restarted process gets new ones', async () => {
    const drawsOf = async (seed: number): Promise<string[]> => {
      const draws: string[] = []
      const main = (): Promise<never> => {
        const bytes = [randomBytes(16).toHex(), crypto.getRandomValues(new Uint8Array(16)).toHex()]
        draws.push(String(Math.random()), crypto.randomUUID(), randomUUID(), ...bytes)
        return forever()
      }
      const workload: Workload = async (cluster) => {
        void runProcess(cluster, 'worker', main)
        cluster.crash('worker')
        cluster.start('worker')
      }
      await passes(workload, { seed })
      return draws
    }
    const draws = await drawsOf(1)
    expect(await drawsOf(1)).toEqual(draws)
    expect(new Set([...draws, ...(await drawsOf(2))]).size).toBe(20)
    expect(draws[1]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
  })

  it('timers fire in the order of Node.js, and can be cleared and refreshed', async () => {
    await passes(async () => {
      const order: unknown[] = []
      const note = (what: unknown): number => order.push(what)
      const refreshed = setTimeout(note, 15, 'refreshed')
      for (let i = 0; i < 8; i++) setTimeout(note, 20, i)
      setTimeout(note, 0, 'timeout')
      setImmediate(note, 'immediate')
      clearTimeout(setTimeout(note, 1, 'cleared'))
      clearInterval(Number(setInterval(note, 1, 'cleared by its id')))
      await wait(10)
      refreshed.refresh()
      await wait(100)
      expect(order).toEqual(['immediate', 'timeout', 0, 1, 2, 3, 4, 5, 6, 7, 'refreshed'])
    })
  })

  it('a timer keeps the async context of the application', async () => {
    const request = new AsyncLocalStorage<string>()
    const read = (): Promise<unknown> => new Promise((resolve) => setTimeout(() => resolve(request.getStore())))
    await passes(async () => expect(await request.run('ada', read)).toBe('ada'))
  })

  it('a signal ends a sleep', async () => {
    await passes(async (cluster) => {
      const options = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(100) })
      await expect(cluster.sleep(5_000, options())).rejects.toMatchObject({ name: 'TimeoutError' })
      await expect(cluster.sleep(5_000, { signal: AbortSignal.abort('early') })).rejects.toBe('early')
      await expect(wait(5_000, 0, options())).rejects.toMatchObject({ code: 'ABORT_ERR' })
      await expect(Array.fromAsync(ticks(30, 0, options()))).rejects.toMatchObject({ code: 'ABORT_ERR' })
    })
  })

  it.each([
    ['a callback', (): void => expect.fail('tick')],
    ['an async callback', async (): Promise<void> => expect.fail('tick')],
  ])('an error of %s fails the run', async (_, callback) => {
    const { error } = await attempt(async () => {
      setTimeout(callback, 10)
      await wait(100)
    })
    expect(error).toMatchObject({ message: 'tick' })
  })

  it('a loop that polls with immediates lets time pass', async () => {
    await passes(async () => {
      for (const untilMs = Date.now() + 5; Date.now() < untilMs;) await scheduler.yield()
    })
  })
})

describe('the timers of a process', () => {
  it('wait during its pause, and die with its crash', async () => {
    await passes(async (cluster) => {
      let beats = 0
      void runProcess(cluster, 'worker', () => {
        setInterval(() => beats++, 1_000)
        return forever()
      })
      await wait(2_500)
      cluster.pause('worker')
      await wait(10_000)
      expect(beats).toBe(2)
      cluster.resume('worker')
      await wait(500)
      expect(beats).toBe(3)
      cluster.crash('worker')
      await wait(10_000)
      expect(beats).toBe(3)
    })
  })

  it('include those that a listener of its client sets', async () => {
    const workload: Workload = async (cluster) => {
      let beats = 0
      void runProcess(cluster, 'leader', async ({ connect }) => {
        const lease = await connect().acquire('job', { leaseMs: 2_000 })
        lease.signal.addEventListener('abort', () => setInterval(() => beats++, 100))
        await forever()
      })
      await wait(1_000)
      cluster.crash('n1')
      await wait(5_000)
      cluster.crash('leader')
      const beatsAtCrash = beats
      await wait(1_000)
      expect(beatsAtCrash).toBeGreaterThan(0)
      expect(beats).toBe(beatsAtCrash)
    }
    await passes(workload, { likeLocal: true })
  })

  it('end when main returns', async () => {
    await passes(async (cluster) => {
      await runProcess(cluster, 'worker', () => void setTimeout(() => expect.fail('the process has ended'), 10))
      await wait(100)
    })
  })
})

it('a forgotten interval does not delay the end of a run', async () => {
  const without = await passes(() => wait(10))
  const { endedMs } = await passes(() => wait(10).then(() => void setInterval(() => {}, 100)))
  expect(endedMs).toBe(without.endedMs)
})

describe('outside a workload', () => {
  const globals = (): unknown[] => [setTimeout, importedSetTimeout, wait, Date, Date.now, Math.random, performance.now]

  it('the date and the timers stay real during a run, and the globals are restored', async () => {
    const [before, RealDate, realMs] = [globals(), Date, Date.now()]
    const outside = AsyncLocalStorage.snapshot()
    await passes(async () => {
      expect(outside(() => Date)).toBe(RealDate)
      expect(outside(() => Date.now())).toBeGreaterThanOrEqual(realMs)
      const timeouts = [
        outside(() => setTimeout(() => expect.fail('too early'), 100_000)),
        copiedSetTimeout(() => expect.fail("a runner's timeout has fired"), 100_000),
      ]
      await wait(200_000).finally(() => timeouts.forEach(clearTimeout))
    })
    for (const [at, one] of globals().entries()) expect(one).toBe(before[at])
  })

  it('a timer that is refreshed after the run is real', async () => {
    const fired = Promise.withResolvers<number>()
    const realMs = Date.now()
    let timer: NodeJS.Timeout | undefined
    let isOver = false
    await passes(async () => {
      timer = setTimeout(() => isOver && fired.resolve(Date.now()))
    })
    isOver = true
    timer?.refresh()
    expect(await fired.promise).toBeGreaterThanOrEqual(realMs)
  })

  it('a second simulation does not change the trace', async () => {
    const workload: Workload = async (cluster) => {
      const kv = cluster.connect()
      setInterval(() => kv.put(crypto.randomUUID(), Date.now()), 100 + Math.random() * 100)
      await wait(2_000)
    }
    const alone = await passes(workload)
    const [beside] = await Promise.all([passes(workload), passes(() => wait(500), { seed: 2 })])
    expect(beside.traceHash).toBe(alone.traceHash)
  })

  it('fake timers keep their time, and stay installed', async () => {
    vi.useFakeTimers({ now: 1_000 })
    const before = globals()
    await passes(async (cluster) => {
      await new Promise((resolve) => setTimeout(resolve, 5_000))
      expect(new Date()).toEqual(new Date(cluster.now()))
    })
    expect(Date.now()).toBe(1_000)
    for (const [at, one] of globals().entries()) expect(one).toBe(before[at])
  })
})

it('a fake `queueMicrotask` does not hold back a workload', async () => {
  vi.useFakeTimers({ toFake: ['queueMicrotask'] })
  await passes(() => new Promise((resolve) => queueMicrotask(resolve)))
})

describe('the mocks of a test', () => {
  it('do not reach the imports of built-in modules', async () => {
    const before = [fsImports.existsSync, hrtime]
    {
      using _ = vi.spyOn(fs, 'existsSync')
      await passes(async () => expect(hrtime()).toEqual(process.hrtime()))
    }
    expect(fsImports.existsSync).toBe(before[0])
    expect(hrtime).toBe(before[1])
  })

  it('still decide random numbers', async () => {
    using _ = vi.spyOn(Math, 'random').mockReturnValue(0.5)
    await passes(async () => expect(Math.random()).toBe(0.5))
  })
})

it('the real `clearTimeout` clears a simulated timer', async () => {
  const outside = AsyncLocalStorage.snapshot()
  await passes(async () => {
    copiedClearTimeout(setTimeout(() => expect.fail('a copy has not cleared it'), 10))
    const timer = setInterval(() => expect.fail('the outside has not cleared it'), 10)
    outside(() => clearInterval(timer))
    await wait(100)
  })
})

it('the seed decides `randomInt`', async () => {
  const workload = (): Promise<void> => wait(randomInt(10_000) + randomInt(5, 10_000))
  expect((await passes(workload)).traceHash).toBe((await passes(workload)).traceHash)
})

it('a failed run names a timer that was set through a copy', async () => {
  const { warnings } = await attempt(async () => {
    using _ = copiedSetTimeout(() => {}, 100_000)
    await wait(200_000)
    expect.fail('the timer has not fired')
  })
  expect(warnings).toEqual([expect.stringContaining('a real timer')])
})

describe('real I/O', () => {
  it('is named if the workload waits for it', async () => {
    const { warnings } = await attempt(async () => void (await readFile(import.meta.filename)))
    expect(warnings).toEqual([expect.stringMatching(/real I\/O \(files\).*realTime/)])
  })

  it('is named if a simulated timeout overtakes it', async () => {
    const { warnings } = await attempt(async () => {
      await Promise.race([readFile(import.meta.filename), wait(1).then(() => expect.fail('too slow'))])
    })
    expect(warnings).toEqual([expect.stringContaining('real I/O (files)')])
  })

  it('causes no warning if nothing waits for it', async () => {
    await passes(async (cluster) => {
      void readFile(import.meta.filename)
      await cluster.connect().put('a', 1)
    })
  })

  it('with realTime, the cluster does not outrun a real wait, but skips a sleep', async () => {
    const workload: Workload = async (cluster) => {
      await cluster.sleep(100_000)
      const realMs = performance.now()
      const simulatedMs = await durationOf(cluster, () => wait(50))
      expect(simulatedMs).toBeLessThanOrEqual(performance.now() - realMs + 1)
      expect(Date.now()).not.toBe(cluster.now())
    }
    await passes(workload, { realTime: true })
  })
})
