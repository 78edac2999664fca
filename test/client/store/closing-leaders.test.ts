/** `close` lets the work of `lead` finish, on a node and on a client. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import type { Elections, Lease } from '../../../src/client/leases/lease.ts'
import type { Store } from '../../../src/client/store/store.ts'
import { startClient, startVoter } from '../../support/nodes.ts'

type Leader = Store & Elections

const LEASE = { leaseMs: 60_000 }

/** Closes the store while `work` runs, and returns the result of `lead`. */
async function closeDuring<T>(kv: Leader, work: (lease: Lease) => Promise<T>): Promise<T> {
  const begun = Promise.withResolvers<void>()
  const led = kv.lead(
    'job',
    (lease) => {
      begun.resolve()
      return work(lease)
    },
    LEASE,
  )
  await begun.promise
  const [result] = await Promise.all([led, kv.close()])
  return result
}

describe.each<[string, () => Promise<Leader>]>([
  ['a node', () => startVoter()],
  ['a client', async () => startClient((await startVoter()).url)],
])('%s that closes', (_, open) => {
  it('serves the last write of the work', async () => {
    const kv = await open()
    const part = kv.sub('jobs/')
    const written = await closeDuring(kv, ({ ended }) => ended.then(() => part.put('progress', 42)))
    expect(written.acks).toBe(1)
  })

  it('serves the last write after the work has released its lease', async () => {
    const kv = await open()
    const written = Promise.withResolvers<unknown>()
    await closeDuring(kv, async (lease) => {
      await lease.ended
      await lease.release()
      written.resolve(kv.put('progress', 42))
      await written.promise
    }).catch(() => {})
    expect(await written.promise).toHaveProperty('acks', 1)
  })

  it('refuses the last write if the lease has expired before its timer could fire', async () => {
    const kv = await open()
    const part = kv.sub('jobs/')
    const written = closeDuring(kv, async ({ ended }) => {
      await ended
      await nextTurn()
      using _suspended = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 2 * LEASE.leaseMs)
      return part.put('progress', 42)
    })
    await expect(written).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })

  it('lets the work save its state', async () => {
    const state = await closeDuring(await open(), async (lease) => {
      await lease.ended
      await lease.save(42)
      return lease.state
    })
    expect(state).toBe(42)
  })

  it('ends a watch for which the work is waiting', async () => {
    const kv = await open()
    const written = await closeDuring(kv, async () => {
      for await (const _event of kv.watch('jobs/')) await nextTurn()
      return kv.put('progress', 42)
    })
    expect(written.acks).toBe(1)
  })

  it('refuses calls at once if no work is running', async () => {
    const kv = await open()
    await kv.acquire('lock', LEASE)
    const closed = kv.close()
    await expect(kv.put('k', 1)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await closed
  })
})
