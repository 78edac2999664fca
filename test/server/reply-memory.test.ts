/** The unread replies of all clients share one budget. */

import { describe, expect, it, vi } from 'vitest'
import type { MemoryReport } from '../../src/core/protocol/report.ts'
import { FREE_REPLY_BYTES, ReplyMemory } from '../../src/server/reply-memory.ts'

const MIB = 2 ** 20

function setUp(limitBytes: number | undefined) {
  const clock = { nowMs: 0, monoMs: () => clock.nowMs }
  return { clock, memory: new ReplyMemory({ memory: { limitBytes } as MemoryReport }, clock) }
}

describe('the memory of replies', () => {
  it.each([
    [800 * MIB, 100 * MIB],
    [MIB, 32 * MIB],
    [undefined, Number.POSITIVE_INFINITY],
  ])('has for the limit %s the budget %s', (limitBytes, budgetBytes) => {
    expect(setUp(limitBytes).memory.budgetBytes).toBe(budgetBytes)
  })

  it('is short while the clients together exceed it, except for those with little unread', () => {
    const { memory } = setUp(MIB)
    const first = { unsentBytes: 20 * MIB }
    const second = { unsentBytes: 20 * MIB }
    expect([memory.isShortFor(first), memory.isShortFor(second)]).toEqual([false, true])
    expect(memory.isShortFor({ unsentBytes: FREE_REPLY_BYTES })).toBe(false)
    first.unsentBytes = 0
    expect(memory.isShortFor(second)).toBe(false)
  })

  it('disconnects a stalled client only when another one needs the memory', () => {
    const { memory, clock } = setUp(MIB)
    const stalled = { unsentBytes: 30 * MIB, disconnectStalled: vi.fn() }
    memory.isShortFor(stalled)
    clock.nowMs = 60_000
    memory.isShortFor({ unsentBytes: MIB })
    expect(stalled.disconnectStalled).not.toHaveBeenCalled()
    expect(memory.isShortFor({ unsentBytes: 10 * MIB })).toBe(false)
    expect(stalled.disconnectStalled).toHaveBeenCalledOnce()
  })
})
