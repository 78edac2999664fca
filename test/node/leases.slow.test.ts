/** Leases of real nodes and clients: one holder at a time, rising tokens, state for the next holder, and prompt hand-overs. */

import { setTimeout } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import type { Lease, LeaseHolder } from '../../src/client/leases/lease.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { describeTogether } from '../support/cleanup.ts'
import { eventually, startClient, startCluster, startNode, startVoter } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'

/** No pause of a busy machine ends this lease. */
const LEASE = { leaseMs: 60_000 } as const
/** Succeeds only if the former holder has released its `LEASE`. */
const BEFORE_ITS_END = { ...LEASE, timeout: 45_000 } as const
/** For tests that wait for the end of a lease. They must also pass if its holder loses it early. */
const SHORT_LEASE = { leaseMs: 2_000 } as const

/** A call that gives up before the voters have answered cannot know of the holder, so it is repeated. */
async function refusalAt(node: HearsayNode): Promise<unknown> {
  for (;;) {
    const outcome = await node.acquire('job', { ...LEASE, timeout: 300 }).catch((error: HearsayError) => error)
    if (!('code' in outcome) || outcome.code !== 'ERR_NO_MAJORITY') return outcome
  }
}

async function holderAt(node: HearsayNode): Promise<LeaseHolder | undefined> {
  for await (const holder of node.watchLease('job')) return holder
  return undefined
}

describeTogether('a lease', () => {
  it('needs voters, which an operator names once', async () => {
    const [a, b] = await startCluster('ab')
    await expect(a.acquire('job', LEASE)).rejects.toMatchObject({ code: 'ERR_NO_VOTERS' })
    await expect(a.setVoters(['a', 'b'])).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    await a.setVoters(['a'])
    await b.setVoters(['a'])
    await expect(b.setVoters(['b'])).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    const lease = await b.acquire('job', LEASE)
    expect(lease.isHeld).toBe(true)
  })

  it('waits for voters in lead, and says so once', async () => {
    const node = await startNode()
    const onNoVoters = vi.fn(() => void node.setVoters(['a']))
    expect(await node.lead('job', async () => 'led', { onNoVoters })).toBe('led')
    expect(onNoVoters).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ code: 'ERR_NO_VOTERS' }))
  })

  it('lets the cluster name its voters for lead, also from a client', async () => {
    const node = await startNode()
    const client = startClient(node.url)
    expect(await client.lead('job', async () => 'led')).toBe('led')
    expect(node.status()).toMatchObject({ voters: ['a'], quorum: { exists: true, isSelfNamed: true } })
  })

  it('keeps its state when the only voter stops without a disk', async () => {
    const [a, b] = await startCluster('ab')
    await a.update('k', () => 1)
    await b.lead('job', (lease) => lease.save('monday'))
    await a.close()
    expect((await b.acquire('job', LEASE)).state).toBe('monday')
  })

  it('is protected by rejecting trustDisk together with fsync: never', async () => {
    await expect(startNode({ trustDisk: true, fsync: 'never' })).rejects.toThrow(/^trustDisk must be off/)
  })

  it('is granted by the nodes in the option voters, whose number must be odd', async () => {
    for (const voters of [['a', 'b'], ['a', 'a', 'b'], ['n 1']])
      await expect(startNode({ voters })).rejects.toThrow(/^voters must be 1, 3, 5 or 7/)
    const node = await startNode({ voters: ['a'] })
    expect((await node.acquire('job')).isHeld).toBe(true)
  })

  it('has one holder at a time, and the next one gets a greater token and the saved state', async () => {
    const [a, b, c] = await startCluster('abc')
    await a.setVoters(['a', 'b', 'c'])
    const first = await a.acquire('job', LEASE)
    expect(first.state).toBeUndefined()
    await first.save({ upTo: 7 })
    expect(await refusalAt(b)).toMatchObject({
      code: 'ERR_LEASE_HELD',
      message: expect.stringContaining('a holds'),
    })
    const waiting = b.acquire('job', LEASE)
    await first.release()
    const second = await waiting
    expect(first.isHeld).toBe(false)
    expect(first.signal.aborted).toBe(true)
    await expect(first.save(1)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    expect(second.state).toEqual({ upTo: 7 })
    expect(second.token).toBeGreaterThan(first.token)
    const last = c.acquire('job', LEASE)
    await b.close()
    expect((await last).token).toBeGreaterThan(second.token)
  })

  it('passes to the next candidate immediately when the node of its holder leaves', async () => {
    const [a, b, c] = await startCluster('abc')
    await a.setVoters(['a'])
    const held = await c.acquire('lock', LEASE)
    const steps: string[] = []
    const slowToEnd = async ({ ended }: Lease): Promise<void> => {
      steps.push('begun')
      await ended
      steps.push('told')
      await setTimeout(50)
      steps.push('ended')
    }
    const work = c.lead('job', slowToEnd, LEASE)
    await eventually(() => steps.length === 1)
    const next = Promise.all(['lock', 'job'].map((name) => b.acquire(name, BEFORE_ITS_END)))
    next.then(
      () => steps.push('next'),
      () => {},
    )
    await c.leave()
    await work.catch(() => {})
    expect((await next).every(({ isHeld }) => isHeld)).toBe(true)
    expect(steps).toEqual(['begun', 'told', 'ended', 'next'])
    expect(held.isHeld).toBe(false)
  })

  it('keeps the state that its leader saves while the node leaves', async () => {
    const [a, b] = await startCluster('ab')
    await a.setVoters(['a'])
    const begun = Promise.withResolvers<void>()
    const saveLast = async (lease: Lease): Promise<void> => {
      begun.resolve()
      await lease.ended
      await lease.save(42)
    }
    const work = b.lead('job', saveLast, LEASE)
    await begun.promise
    await Promise.all([b.leave(), work])
    expect((await a.acquire('job', BEFORE_ITS_END)).state).toBe(42)
  })

  it('is granted and keeps its state after other nodes have taken the seats of most voters', async () => {
    const [a, b] = await startCluster('abcde')
    await a.setVoters(['a', 'b', 'c'])
    const save = async (lease: Lease): Promise<Lease> => {
      await lease.save('done')
      return lease
    }
    const first = await a.lead('job', save, SHORT_LEASE)
    await Promise.all([a.replaceVoter('b', 'd'), a.replaceVoter('c', 'e')])
    await a.replaceVoter('a', 'b')
    const second = await b.acquire('job', SHORT_LEASE)
    expect(second.state).toBe('done')
    expect(second.token).toBeGreaterThan(first.token)
  })

  it('shows the token of its holder also after another node has taken the seat of a voter', async () => {
    const [a, b] = await startCluster('abcd')
    await a.setVoters(['a', 'b', 'c'])
    // If a pause of the machine ends the lease, the seat moves back under a longer one.
    for (let round = 0; ; round++) {
      const lease = await b.acquire('job', { leaseMs: SHORT_LEASE.leaseMs * 2 ** round })
      const { token } = lease
      await (round % 2 === 0 ? a.replaceVoter('c', 'd') : a.replaceVoter('d', 'c'))
      // The new voter has a greater number, and the holder renews the lease with it.
      await eventually(() => !lease.isHeld || b.status().leases.some(({ number }) => number > token))
      const holder = await holderAt(a)
      const { leaseTokens } = b.status()
      if (!lease.isHeld) continue
      expect(holder).toEqual({ node: 'b', token })
      expect(leaseTokens).toEqual([{ name: 'job', token }])
      return
    }
  })

  it('is kept while the work awaits `ended`, with a warning if the work returns immediately', async () => {
    const node = await startVoter()
    const warned = new Promise((resolve) => process.once('warning', resolve))
    await node.lead('job', () => {}, LEASE)
    expect(await warned).toMatchObject({ message: expect.stringContaining('await lease.ended') })
    const steps: string[] = []
    const leading = node.lead(
      'job',
      async ({ ended }) => {
        steps.push('begin')
        await ended
        steps.push('end')
      },
      LEASE,
    )
    await eventually(() => steps.length > 0)
    expect(await refusalAt(node)).toMatchObject({ code: 'ERR_LEASE_HELD' })
    expect(steps).toEqual(['begin'])
    await node.close()
    await leading
    expect(steps).toEqual(['begin', 'end'])
  })

  it('runs work on one node at a time, and returns its result', async () => {
    const [a, b] = await startCluster('abc')
    await a.setVoters(['a', 'b', 'c'])
    let running = 0
    const work = async (): Promise<number> => {
      expect(++running).toBe(1)
      await setTimeout(20)
      return running--
    }
    const results = await Promise.all([a, b, a, b].map((node) => node.lead('job', work, LEASE)))
    expect(results).toEqual([1, 1, 1, 1])
    await expect(a.lead('job', () => Promise.reject(new Error('no')), LEASE)).rejects.toThrow('no')
    await expect(b.acquire('job', BEFORE_ITS_END)).resolves.toMatchObject({ isHeld: true })
  })

  it('is released before its client closes', async () => {
    const node = await startVoter()
    const kv = startClient(node.url)
    const lease = await kv.acquire('job', LEASE)
    expect(node.status().leaseTokens).toEqual([{ name: 'job', token: lease.token, client: '127.0.0.1' }])
    await lease.save({ upTo: 3 })
    const next = node.acquire('job', BEFORE_ITS_END)
    await lease.release()
    await kv.close()
    expect((await next).state).toEqual({ upTo: 3 })
  })

  itNeeds('signals')('is taken over from a paused process, which then finds it expired', async () => {
    const node = await startVoter()
    const program = `
    import { connect } from 'hearsay/client'
    const kv = connect('${node.url}')
    const lease = await kv.acquire('job', { leaseMs: ${SHORT_LEASE.leaseMs} })
    console.log('token', lease.token)
    await lease.ended
    console.log('over', lease.isHeld)
    for await (const _ of process.stdin) break
    const again = await kv.acquire('job', { leaseMs: ${SHORT_LEASE.leaseMs} })
    console.log('again', again.token)
    await kv.close()`
    const paused = spawnProgram(process.execPath, ['--input-type=module', '-e', program], { stdio: 'pipe' })
    const [, token] = await paused.until(/token (\d+)\n/)
    paused.pause()
    const lease = await node.acquire('job', BEFORE_ITS_END)
    expect(lease.token).toBeGreaterThan(Number(token))
    paused.resume()
    await paused.until(/over false/)
    await lease.release()
    paused.write('compete again\n')
    const [, again] = await paused.until(/again (\d+)/)
    expect(Number(again)).toBeGreaterThan(lease.token)
  })

  it('shows its holder to watchers at the node and at a client', async () => {
    const node = await startVoter()
    const kv = startClient(node.url)
    const stop = new AbortController()
    const watches = [node, kv].map((store) => store.watchLease('job', { signal: stop.signal })[Symbol.asyncIterator]())
    const holders = () => Promise.all(watches.map(async (watch) => (await watch.next()).value))
    const nobody = { node: undefined, token: undefined }
    expect(await holders()).toEqual([nobody, nobody])
    const lease = await node.acquire('job', LEASE)
    const holder = { node: 'a', token: lease.token }
    expect(await holders()).toEqual([holder, holder])
    await lease.release()
    expect(await holders()).toEqual([nobody, nobody])
    const ends = watches.map((watch) => expect(watch.next()).rejects.toMatchObject({ code: 'ERR_ABORTED' }))
    stop.abort()
    await Promise.all(ends)
  })
})
