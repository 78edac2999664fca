/** One of three real nodes has a wrong clock. Values keep their lifetimes, and operators learn of the machine. */

import { describe, expect, it } from 'vitest'
import { ignoredClock } from '../../../src/diagnosis/clocks.ts'
import { newFolder } from '../../platform/folders.ts'
import { eventually, startCluster } from '../../support/nodes.ts'
import { HOUR_MS, startOn } from './settable-clock.ts'

const LOCK = { ttl: 30_000, ack: 'all' } as const

describe('a wrong clock beside two right ones', () => {
  it('ends no value when it jumps, and is reported', async () => {
    const [a] = await startCluster('ab')
    const machine = { offMs: 0 }
    const node = await startOn(machine, { name: 'c', seeds: [a.url] })
    await a.put('lock', 'first', LOCK)
    machine.offMs = HOUR_MS
    expect(node.getSync('lock')).toBe('first')
    await node.put('order', 'new', LOCK)
    expect((await a.getEntry('order'))?.expiresAt).toBeLessThan(Date.now() + 32_000)
    expect(ignoredClock(node.status())?.what).toContain('ahead')
    await eventually(() => (a.status().offsetsMs?.c ?? 0) > HOUR_MS / 2)
    machine.offMs = 0
    expect(node.status().clockIgnoredMs).toBeUndefined()
  })

  it.each(['its data', 'an empty disk'])('ends no value when its node starts 45 s ahead with %s', async (disk) => {
    const [a, b] = await startCluster('ab')
    const options = { name: 'c', seeds: [a.url, b.url], dataDir: newFolder() }
    if (disk === 'its data') await (await startOn({ offMs: 0 }, options)).close()
    await a.put('lock', 'first', { ...LOCK, ack: 2 })
    const node = await startOn({ offMs: 45_000 }, options)
    await node.put('order', 'new', { ack: 'all' })
    for (const one of [a, b, node]) expect(one.getSync('lock')).toBe('first')
  })
})
