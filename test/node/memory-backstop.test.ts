/** The backstop disconnects clients for memory that no charge of the budget covers, and only when memory is short. */

import { describe, expect, it, vi } from 'vitest'
import { CONNECTION_BYTES } from '../../src/budget/budget-size.ts'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { COLLECTION_PAUSE_MS, DISCONNECT_PAUSE_MS, MemoryBackstop, REFUSAL_MS } from '../../src/node/memory-backstop.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const MIB = 2 ** 20
const ignore = (): void => {}

/** A container of 384 MiB with a heap limit of 256 MiB. All sizes are in MiB. */
function setUp({ store = 200, heap = 20, buffers = 0, garbage = 0 } = {}) {
  const time = new VirtualTime()
  const warn = vi.fn()
  const logger = { debug: ignore, info: ignore, warn, error: ignore }
  const budget = new ConnectionBudget({ timers: time, logger })
  const memory = { heap, buffers, garbage }
  const usage = () => ({
    heapBytes: memory.heap * MIB,
    bufferBytes: (store + memory.buffers + memory.garbage) * MIB,
  })
  const collect = vi.fn((done: () => void) => {
    memory.garbage = 0
    done()
  })
  const backstop = new MemoryBackstop({
    availableBytes: () => 384 * MIB,
    storeBytes: () => store * MIB,
    engine: { heapLimitBytes: 256 * MIB, usage, collect },
    budget,
    clock: time,
    timers: time,
    logger,
  })
  /** `uncharged`: the buffers that the client keeps without the knowledge of the budget. */
  const connect = ({ uncharged = 0, unsent = 0, received = 0, isClient = true } = {}) => {
    memory.buffers += uncharged
    const account = budget.open({
      remote: '',
      fixedBytes: CONNECTION_BYTES,
      arrivingBytes: 0,
      unsentBytes: unsent * MIB,
      receivedBytes: received * MIB,
      sentBytes: 0,
      setReading: ignore,
      cut: () => {
        memory.buffers -= uncharged
      },
    })
    if (isClient) account.admit()
    return account
  }
  const crowd = (length: number, figures = {}) => Array.from({ length }, () => connect(figures))
  /** Checks a process that nearly fills its container, and lets the disconnects happen. */
  const checkCritical = async (): Promise<void> => {
    backstop.check(true)
    await time.advance(10 * DISCONNECT_PAUSE_MS)
  }
  /** Takes all three steps, with memory that keeps growing and that no disconnect frees. */
  const outgrowSteps = (): void => {
    for (const buffers of [120, 130, 140]) {
      memory.buffers = buffers
      backstop.check(true)
    }
  }
  return { outgrowSteps, time, backstop, budget, memory, collect, warn, connect, crowd, checkCritical }
}

it('collects no garbage while the container has room', () => {
  const { backstop, collect } = setUp({ garbage: 120 })
  backstop.check(false)
  expect(collect).not.toHaveBeenCalled()
})

it.each([
  ['the store', { store: 300 }],
  ['garbage', { garbage: 120 }],
  ['memory that the allocator keeps', { store: 20, buffers: 120 }],
  ['full caches and queues', { heap: 62, buffers: 60 }],
])('disconnects nobody because of %s', async (_, figures) => {
  const { budget, crowd, checkCritical } = setUp(figures)
  crowd(8)
  await checkCritical()
  expect(budget.report.disconnected).toBe(0)
})

it('disconnects nobody because of a full budget beside full caches and queues', async () => {
  const { budget, crowd, checkCritical } = setUp({ heap: 62, buffers: 60 + 30 })
  for (const client of crowd(30, { unsent: 1 })) client.update()
  await checkCritical()
  expect(budget.report.disconnected).toBe(0)
})

it('pauses its collections after a false alarm, unless buffers grow', async () => {
  const { time, backstop, memory, collect } = setUp({ buffers: 110, garbage: 20 })
  backstop.check(true)
  memory.heap += 16
  backstop.check(true)
  expect(collect).toHaveBeenCalledTimes(1)
  memory.heap -= 16
  memory.garbage = 16
  backstop.check(true)
  expect(collect).toHaveBeenCalledTimes(2)
  await time.advance(COLLECTION_PAUSE_MS)
  memory.heap += 16
  backstop.check(true)
  expect(collect).toHaveBeenCalledTimes(3)
})

it('collects garbage again only when memory has grown', async () => {
  const { memory, collect, checkCritical } = setUp({ buffers: 110, garbage: 20 })
  await checkCritical()
  memory.garbage = 4
  await checkCritical()
  expect(collect).toHaveBeenCalledOnce()
})

describe('when memory is short', () => {
  it.each([
    ['the largest buffers', { unsent: 1 }],
    ['the most traffic, if none has large buffers', { received: 100 }],
  ])('disconnects the client with %s', async (_, figures) => {
    const { crowd, connect, checkCritical } = setUp()
    const others = crowd(6, { received: 10 })
    const culprit = connect({ uncharged: 120, ...figures })
    await checkCritical()
    expect(culprit.isClosed).toBe(true)
    expect(others.filter(({ isClosed }) => isClosed)).toEqual([])
  })

  it('continues until enough is free, and counts the clients', async () => {
    const { budget, crowd, checkCritical } = setUp()
    crowd(160, { uncharged: 1 })
    await checkCritical()
    expect(budget.report.disconnectedByBackstop).toBe(40 + 60)
  })

  it('continues within one turn if memory keeps growing', () => {
    const { backstop, budget, memory, crowd } = setUp({ buffers: 120 })
    crowd(8)
    backstop.check(true)
    backstop.check(true)
    expect(budget.report.disconnected).toBe(2)
    memory.buffers += 10
    backstop.check(true)
    expect(budget.report.disconnected).toBe(5)
  })

  it('protects the heap limit, even if the container has room', () => {
    const { backstop, connect } = setUp({ store: 0, heap: 200 })
    const client = connect()
    backstop.check(false)
    expect(client.isClosed).toBe(true)
  })

  it('waits for an incremental collection before it decides', async () => {
    const { memory, collect, connect, checkCritical } = setUp({ garbage: 120 })
    const client = connect()
    collect.mockImplementation(ignore)
    await checkCritical()
    await checkCritical()
    expect(collect).toHaveBeenCalledOnce()
    memory.garbage = 0
    collect.mock.lastCall?.[0]()
    expect(client.isClosed).toBe(false)
  })

  it('refuses new clients until the commands of disconnected ones have ended', () => {
    const { backstop, memory, connect, outgrowSteps } = setUp()
    outgrowSteps()
    expect(connect().isAdmitted).toBe(false)
    memory.buffers = 0
    backstop.check(false)
    expect(connect().isAdmitted).toBe(true)
  })

  it('admits clients again after a deadline, even if a collection never ends', async () => {
    const { time, collect, connect, outgrowSteps } = setUp()
    outgrowSteps()
    collect.mockImplementation(ignore)
    await time.advance(REFUSAL_MS)
    expect(connect().isAdmitted).toBe(true)
  })

  it('logs the reason for a refusal', () => {
    const { budget, warn, outgrowSteps } = setUp()
    outgrowSteps()
    budget.noteRefusal()
    expect(warn).toHaveBeenLastCalledWith(expect.anything(), expect.stringMatching(/^Refused.*short of memory/))
  })

  it('closes neither health checks nor the handshakes of peers', () => {
    const { connect, outgrowSteps } = setUp()
    const probe = connect({ isClient: false })
    outgrowSteps()
    expect(probe.isClosed).toBe(false)
  })

  it('warns and stops after a step that has not helped, until memory grows further', async () => {
    const { budget, memory, warn, crowd, checkCritical } = setUp({ buffers: 120 })
    crowd(8)
    await checkCritical()
    expect(warn).toHaveBeenLastCalledWith(expect.anything(), expect.stringContaining('has not helped'))
    for (const buffers of [80, 120, 80, 124]) {
      memory.buffers = buffers
      await checkCritical()
    }
    expect(budget.report.disconnected).toBe(2)
    memory.buffers = 135
    await checkCritical()
    expect(budget.report.disconnected).toBe(2 + 3)
  })

  it('begins with the first step again after memory has returned to normal', async () => {
    const { budget, memory, crowd, checkCritical } = setUp()
    crowd(16)
    for (const buffers of [120, 20, 120]) {
      memory.buffers = buffers
      await checkCritical()
    }
    expect(budget.report.disconnected).toBe(4 + 3)
  })
})
