/** A node and its clients keep working while a test of the application replaces the global timers and clocks. */

import { afterEach, expect, it, vi } from 'vitest'
import { universalTimers } from '../../src/client/universal-timers.ts'
import { systemClock, systemTimers } from '../../src/platform/clock.ts'
import { startClient, startNode } from '../support/nodes.ts'

afterEach(() => void vi.useRealTimers())

it('updates a key on a node that started under fake timers', async () => {
  vi.useFakeTimers({ now: new Date('2024-01-01') })
  const node = await startNode<number>({ voters: ['a'] })
  await node.update('stock', () => 5)
  expect(await startClient<number>(node.url).update('stock', (left = 0) => left - 1)).toBe(4)
})

it('updates a key before, under and after fake timers', async () => {
  const node = await startNode<number>()
  const increment = (): Promise<unknown> => node.update('count', (count = 0) => count + 1)
  await increment()
  vi.useFakeTimers()
  await increment()
  vi.useRealTimers()
  expect(await increment()).toBe(3)
})

it('expires a value by the fake date', async () => {
  vi.useFakeTimers({ now: new Date('2024-01-01') })
  const node = await startNode()
  await node.put('code', 1, { ttl: 60_000 })
  vi.setSystemTime(Date.now() + 61_000)
  expect(await node.has('code')).toBe(false)
  expect(await node.update('code', () => 2)).toBe(2)
})

it('reaches a deadline when the fake timers advance', () => {
  vi.useFakeTimers()
  const call = vi.fn()
  systemTimers.after(60_000, call)
  vi.advanceTimersByTime(60_000)
  expect(call).toHaveBeenCalledOnce()
})

it("cancels a client's real timer after the timers were replaced", async () => {
  const call = vi.fn()
  const cancel = universalTimers.after(0, call)
  const later = new Promise<void>((resolve) => universalTimers.after(0, resolve))
  vi.useFakeTimers({ shouldClearNativeTimers: false })
  cancel()
  await later
  expect(call).not.toHaveBeenCalled()
})

it('follows a fake monotonic clock forwards, and never backwards', () => {
  const beforeMs = systemClock.monoMs()
  vi.useFakeTimers()
  expect(systemClock.monoMs()).toBeGreaterThanOrEqual(beforeMs)
  vi.advanceTimersByTime(20)
  systemClock.monoMs()
  vi.useRealTimers()
  expect(systemClock.monoMs()).toBeGreaterThanOrEqual(beforeMs + 20)
})
