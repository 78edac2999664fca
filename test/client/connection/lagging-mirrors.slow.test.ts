/** The age of a mirror includes the time that its changes wait on a slow link. */

import { describe, expect, it } from 'vitest'
import type { Program } from '../../../sim/program/program.ts'
import { runProgram } from '../../../sim/program/run-program.ts'
import { planWith } from '../../../sim/scenarios/scenario.ts'
import type { Client } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import type { Mirror } from '../../../src/client/store/store.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { DeviceMirror } from '../../../src/offline/device-mirror.ts'

type Open = (kv: Client<string>) => Mirror

interface Line {
  readonly bytesPerSecond: number
  readonly delayMs: number
}

interface Load {
  readonly count: number
  readonly valueBytes: number
  readonly everyMs: number
  /** Writes are spread over this many keys. */
  readonly keys?: number
}

interface Sample {
  readonly lagMs: number
  readonly ageMs: number
}

const SLOW: Line = { bytesPerSecond: 50_000, delayMs: 50 }
const UNNOTICED_MS_MAX = 1_200
const SAMPLE_MS = 100

const MIRRORS: Readonly<Record<string, Open>> = {
  'a mirror': (kv) => kv.mirror(),
  'an offline mirror': (kv) => {
    const openStorage = () => Promise.reject(new HearsayError('ERR_DISK_FAILED', 'this device works in memory'))
    return new DeviceMirror(kv, { name: 'ada', onError() {} }, { openStorage })
  },
}

/** Samples the true lag and the reported age for 30 s. Each write of the load comes with a write of `latest`. */
async function observe(open: Open, line: Line, { count, valueBytes, everyMs, keys = count }: Load): Promise<Sample[]> {
  const samples: Sample[] = []
  const plan = planWith({ seed: 1, nodes: 1, clients: 0, lengthMs: 1_000, steps: [] })
  const { error } = await runProgram(plan, async (given) => {
    const cluster = given as Program
    cluster.addLoneNode('home')
    const reader = cluster.connect('home', { codec: string })
    const writer = cluster.connect('home', { codec: string })
    cluster.slowDown(reader, line.bytesPerSecond, line.delayMs)
    const mirror = open(reader)
    await cluster.sleep(10_000)
    const writtenMs: number[] = []
    const write = async (): Promise<void> => {
      for (let number = 0; number < count; number++) {
        await writer.put(`items/${number % keys}`, String(number).padEnd(valueBytes))
        await writer.put('latest', String(number))
        writtenMs.push(cluster.now())
        await cluster.sleep(everyMs)
      }
    }
    const writes = write()
    for (let passedMs = 0; passedMs < 30_000; passedMs += SAMPLE_MS) {
      await cluster.sleep(SAMPLE_MS)
      const missedSinceMs = writtenMs[Number(mirror.get('latest') ?? -1) + 1] ?? cluster.now()
      samples.push({ lagMs: cluster.now() - missedSinceMs, ageMs: mirror.ageMs })
    }
    await writes
    await mirror.close()
  })
  if (error !== undefined) throw error
  return samples
}

function largest(samples: readonly Sample[], figure: (sample: Sample) => number): number {
  return Math.max(...samples.map(figure))
}

describe.each(Object.entries(MIRRORS))('%s', (_, open) => {
  describe.each([
    ['small values', { count: 600, valueBytes: 1_000, everyMs: 0 }],
    ['values that are sent in pieces', { count: 6, valueBytes: 100_000, everyMs: 0 }],
    ['a single large value', { count: 1, valueBytes: 600_000, everyMs: 0 }],
  ])('behind a burst of %s', (_, load) => {
    it('reports its lag', async () => {
      const samples = await observe(open, SLOW, load)
      expect(largest(samples, ({ lagMs }) => lagMs)).toBeGreaterThan(5_000)
      expect(largest(samples, ({ lagMs, ageMs }) => lagMs - ageMs)).toBeLessThan(UNNOTICED_MS_MAX)
    })

    it('has no age once it has caught up', async () => {
      expect((await observe(open, SLOW, load)).at(-1)).toEqual({ lagMs: 0, ageMs: 0 })
    })
  })

  it('keeps a bounded age while changes of the same keys outpace the link', async () => {
    const samples = await observe(open, SLOW, { count: 3_000, valueBytes: 4_000, everyMs: 10, keys: 20 })
    expect(largest(samples, ({ lagMs, ageMs }) => ageMs - 3 * lagMs)).toBeLessThan(5_000)
  })

  it('has no age under steady changes that the link can carry', async () => {
    const samples = await observe(open, SLOW, { count: 600, valueBytes: 1_000, everyMs: 50 })
    expect(largest(samples, ({ ageMs }) => ageMs)).toBe(0)
  })

  it('has no age after a change on a link with a long round trip', async () => {
    const samples = await observe(open, { ...SLOW, delayMs: 600 }, { count: 1, valueBytes: 1, everyMs: 0 })
    expect(samples.at(-1)?.ageMs).toBe(0)
  })
})
