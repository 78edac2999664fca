/** One of three real nodes has a wrong clock. Values keep their lifetimes, and operators learn of the machine. */

import { EventEmitter, once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { freeAddresses } from '../../../scripts/support/free-ports.ts'
import { ignoredClock } from '../../../src/diagnosis/clocks.ts'
import { newFolder } from '../../platform/folders.ts'
import { eventually, listen, startCluster } from '../../support/nodes.ts'
import { HOUR_MS, startOn } from './settable-clock.ts'

const LOCK = { ttl: 30_000, ack: 'all' } as const

/** An address that forwards to another one, once `opened` has resolved. */
async function lateLineTo(
  address: string,
  opened: Promise<unknown>,
): Promise<{ address: string; used: Promise<unknown> }> {
  const [host, port] = address.split(':')
  const events = new EventEmitter()
  const server = createServer((near) => {
    const far = connect(Number(port), host)
    for (const socket of [near, far]) socket.on('error', () => {}).on('close', () => events.emit('used'))
    far.pipe(near)
    // The first bytes are the WebSocket handshake, and the hello follows.
    near.once('data', (bytes) => {
      far.write(bytes)
      near.pause()
      void opened.then(() => near.pipe(far))
    })
  })
  return { address: await listen(server), used: once(events, 'used') }
}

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

  it('does not return to a new node in the hello that the node has sent to itself', async () => {
    const [a, b] = await startCluster('ab')
    await a.put('lock', 'first', LOCK)
    const [own = ''] = await freeAddresses(1)
    const toItself = await lateLineTo(
      own,
      eventually(() => a.members().some(({ name }) => name === 'c')),
    )
    const toMember = await lateLineTo(a.url.replace('ws://', ''), setTimeout(300))
    const node = await startOn(
      { offMs: 45_000 },
      { name: 'c', listen: own, seeds: [toItself.address, toMember.address] },
    )
    await toItself.used
    await node.put('order', 'new', { ack: 'all' })
    expect(b.getSync('lock')).toBe('first')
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

  it('ends no value when its node starts ahead with an entry in its log that is as far ahead', async () => {
    const [a, b] = await startCluster('ab')
    const seeds = [a.url, b.url]
    const authorOptions = { name: 'author', dataDir: newFolder() }
    const alone = await startOn({ offMs: HOUR_MS }, authorOptions)
    await alone.put('future', 'v')
    await alone.close()
    const options = { name: 'c', seeds, dataDir: newFolder() }
    const former = await startOn({ offMs: 0 }, options)
    const author = await startOn({ offMs: HOUR_MS }, { ...authorOptions, seeds, merge: true })
    await eventually(() => former.getSync('future') === 'v')
    await author.close()
    await former.put('lock', 'first', { ...LOCK, ack: 3 })
    await former.close()

    const node = await startOn({ offMs: HOUR_MS }, options)
    expect(node.getSync('lock')).toBe('first')
  })
})
