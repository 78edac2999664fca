/** Long programs under `simulate` watch, scan, meet faults, and are stopped if they never end. */

import { describe, expect, it, vi } from 'vitest'
import { type SimulateOptions, simulate } from '../../../sim/program/simulate.ts'
import { holds } from './simulate-setup.ts'

describe('a program', () => {
  it('watches, scans and deletes', async () => {
    const result = await holds({
      async workload(cluster) {
        const seen: string[] = []
        const reader = cluster.connect('n2')
        const watching = (async () => {
          for await (const event of reader.watch({ prefix: 'a/' })) {
            seen.push('key' in event ? `${event.type} ${event.key}` : event.type)
            if (event.type === 'delete') return
          }
        })()
        const kv = cluster.connect('n1')
        await kv.batch([
          { type: 'put', key: 'a/1', value: 'é' },
          { type: 'put', key: 'b/1', value: 2 },
        ])
        await cluster.sleep(5_000)
        const keys: string[] = []
        for await (const { key } of reader.scan()) keys.push(key)
        expect(keys).toEqual(['a/1', 'b/1'])
        await kv.delete('a/1')
        await watching
        expect(seen.filter((event) => event !== 'ready')).toEqual(['put a/1', 'delete a/1'])
        await reader.close()
        await kv.close()
      },
    })
    // The program's own clients are the only ones, and a single change is not recorded as a batch.
    expect(result.trace()).toMatch(/3 nodes, 2 clients/)
    expect(result.trace()).toMatch(/c2 .*batch a\/1 b\/1/)
    expect(result.trace()).toMatch(/c2 .*delete a\/1/)
  })

  it('fails the run when it never ends, and the finding explains why', async () => {
    const endless = { nodes: 1, seconds: 1, workload: () => new Promise<void>(() => undefined) }
    const { ok, violation, error } = await simulate(endless)
    expect({ ok, id: violation?.id, error }).toEqual({ ok: false, id: 'P1', error: violation })
    expect(violation?.finding).toContain('does it wait for something outside the simulation')
    const long = await simulate({ nodes: 1, seconds: 1, workload: (cluster) => cluster.sleep(3_600_000) })
    expect(long.violation?.finding).toBe(
      'the program still runs 600 simulated seconds after its `seconds: 1` were over, and sleeps until 3601 s: give it `seconds: 3601` or more',
    )
  })
})

describe('a simulated cluster', () => {
  const busy: SimulateOptions = {
    seed: 8,
    nodes: 5,
    seconds: 5,
    faults: 'all',
    background: 40,
    async workload(cluster) {
      const kv = cluster.connect<number>()
      for (let i = 0; i < 10; i++) {
        await kv.put(`own/${i}`, cluster.random()).catch(() => undefined)
        await cluster.sleep(cluster.random() * 1_000)
      }
    },
  }

  it('repeats the same run for the same seed, even during another run', async () => {
    const [first, again] = await Promise.all([holds(busy), holds(busy)])
    expect(again.traceHash).toBe(first.traceHash)
    expect(again.events).toBe(first.events)
    expect(first.calls).toBeGreaterThan(100)
    const strikes = Object.entries(first.counts).filter(([name]) => name.startsWith('strikes of'))
    expect(strikes.length).toBeGreaterThan(2)
  })
})

describe('the example for partitions', () => {
  it('finds the mistake, and confirms the correct version', async () => {
    const printed: string[] = []
    const write = vi.spyOn(process.stdout, 'write').mockImplementation((text) => printed.push(String(text)) > 0)
    try {
      await import('../../../scripts/examples/partition-test.ts')
    } finally {
      write.mockRestore()
    }
    expect(printed.join('').split('\n')).toEqual([
      'a cart as one value: 5 of 5 seeds failed',
      expect.stringMatching(/^ {2}seed 1: the cart holds only \["(milk|bread)","tea"\]$/),
      'a key for each item: 0 of 5 seeds failed',
      '',
    ])
  })
})
