/** A save survives a late reply and the crash of its node, and never undoes the change of a later request. */

import { promisify } from 'node:util'
import type { SessionData } from 'express-session'
import { describe, expect, it, vi } from 'vitest'
import { SessionStore } from '../../src/adapters/session.ts'
import type { Store } from '../../src/client/store/store.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { startNode } from '../support/nodes.ts'
import { connected } from '../support/virtual-client.ts'
import { recordCalls } from './store-calls.ts'

function open(store: Pick<Store<unknown>, 'sub'>) {
  const sessions = new SessionStore(store)
  const set = promisify(sessions.set.bind(sessions))
  return {
    save: (cart: string) => set('id', { cookie: { originalMaxAge: null }, cart } as SessionData),
    renew: (maxAgeMs: number) => {
      const cookie = { originalMaxAge: maxAgeMs, expires: new Date(Date.now() + maxAgeMs) }
      return promisify(sessions.touch.bind(sessions))('id', { cookie } as SessionData)
    },
    load: () => promisify(sessions.get.bind(sessions))('id'),
    destroy: () => promisify(sessions.destroy.bind(sessions))('id'),
  }
}

it('a save is written once although its reply is late', async () => {
  const { time, host, kv } = await connected()
  const calls = recordCalls(kv)
  host.holdAnswers = true
  const saved = open(kv).save('milk')
  for (let steps = 0; steps < 10; steps++) await time.advance(100)
  host.release()
  await Promise.all([saved, time.settle()])
  expect(calls).toEqual(['readMany', 'write'])
})

describe('after a write with an unknown outcome', () => {
  const unknown = new HearsayError('ERR_UNREACHABLE', 'the node crashed', { maybeApplied: true })

  async function withSession() {
    const store = (await startNode()).sub('session/')
    const sessions = open({ sub: () => store as never })
    await sessions.save('empty')
    return {
      ...sessions,
      batch: vi.spyOn(store, 'batch'),
      touch: vi.spyOn(store, 'touch'),
      put: vi.spyOn(store, 'put'),
    }
  }

  it('a lost save is repeated', async () => {
    const { batch, save, load } = await withSession()
    batch.mockRejectedValueOnce(unknown)
    await save('milk')
    expect(await load()).toMatchObject({ cart: 'milk' })
  })

  it('a lost logout is repeated', async () => {
    const { batch, destroy, load } = await withSession()
    batch.mockRejectedValueOnce(unknown)
    await destroy()
    expect(await load()).toBeNull()
  })

  it('a renewal is repeated', async () => {
    const { touch, renew } = await withSession()
    touch.mockRejectedValueOnce(unknown)
    await renew(365 * 86_400_000)
    expect(touch).toHaveBeenCalledTimes(2)
  })

  it('a longer maxAge is stored', async () => {
    const { put, renew, load } = await withSession()
    put.mockRejectedValueOnce(unknown)
    await renew(365 * 86_400_000)
    expect(put).toHaveBeenCalledTimes(2)
    expect(await load()).toMatchObject({ cookie: { originalMaxAge: 365 * 86_400_000 } })
  })

  it('the change of another request is kept, and the save fails', async () => {
    const { batch, save, load } = await withSession()
    batch.mockImplementationOnce(async () => {
      await save('milk and eggs')
      throw unknown
    })
    await expect(save('milk')).rejects.toMatchObject({ maybeApplied: true })
    expect(await load()).toMatchObject({ cart: 'milk and eggs' })
  })

  it('a save that was applied succeeds', async () => {
    const { batch, save } = await withSession()
    batch.mockImplementationOnce(async () => {
      await save('milk')
      throw unknown
    })
    await expect(save('milk')).resolves.toBeUndefined()
  })
})
