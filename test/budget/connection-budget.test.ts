/** The rules of the connection budget, with connections whose figures the test sets. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { budgetSize, CONNECTION_BYTES, SMALL_BYTES } from '../../src/budget/budget-size.ts'
import { type ConnectionAccount, LONG_RUNNING_MS, type Wire } from '../../src/budget/connection-account.ts'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { MessageQueue } from '../../src/budget/message-queue.ts'
import { DEAD_MS, STALLED_MS, TICK_MS } from '../../src/budget/progress-meter.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const MIB = 2 ** 20
const BUDGET_BYTES = 32 * MIB
const READ_BYTES = 64 * 1024

class Client implements Wire {
  readonly remote = 'client'
  readonly fixedBytes = CONNECTION_BYTES
  readonly account: ConnectionAccount
  arrivingBytes = 0
  unsentBytes = 0
  receivedBytes = 0
  sentBytes = 0
  isReading = true
  isCut = false
  readonly session = {
    protocol: 'redis' as const,
    stateBytes: 0,
    arrivingBytes: 0,
    workingBytes: 0,
    unsentBytes: 0,
    readsAhead: false,
    hasWaitingRequests: false,
    resume: (): void => {},
  }

  constructor(budget: ConnectionBudget) {
    this.account = budget.open(this)
    this.account.holder = this.session
  }

  setReading(isReading: boolean): void {
    this.isReading = isReading
  }

  cut(): void {
    this.isCut = true
  }

  hold(figures: Partial<Pick<Client, 'arrivingBytes' | 'unsentBytes'>>): this {
    Object.assign(this, figures)
    this.account.update()
    return this
  }
}

function setUp(limitBytes = 128 * MIB) {
  const time = new VirtualTime()
  const logged: string[] = []
  const log = (_: object, text: string): void => void logged.push(text)
  const logger = { debug: log, info: log, warn: log, error: log }
  const budget = new ConnectionBudget({ timers: time, logger, size: () => budgetSize(limitBytes) })
  const connect = (): Client => new Client(budget)
  return { time, logged, budget, connect, crowd: (length: number) => Array.from({ length }, connect) }
}

describe('the budget', () => {
  it('makes room for an upload when subscriptions have used it up', () => {
    const { connect, crowd } = setUp()
    for (const { session, account } of crowd(128)) {
      session.stateBytes = BUDGET_BYTES / 128
      account.update()
    }
    expect(connect().hold({ arrivingBytes: MIB }).isCut).toBe(false)
  })

  it('is never exceeded, and is empty when all connections have closed', async () => {
    const step = fc.tuple(
      fc.nat(19),
      fc.constantFrom('arrivingBytes', 'unsentBytes', 'backlog', 'state'),
      fc.nat(12 * MIB),
    )
    const law = fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const { budget, crowd } = setUp()
      const clients = crowd(20)
      for (const { account } of clients) account.admit()
      for (const [at, kind, bytes] of steps) {
        const client = clients[at] as Client
        if (kind === 'backlog') client.account.backlog.add({}, bytes)
        else if (kind === 'state') client.session.stateBytes = bytes
        else client[kind] = bytes
        client.account.update()
        expect(budget.report.usedBytes).toBeLessThanOrEqual(BUDGET_BYTES)
      }
      for (const { account } of clients) account.close()
      expect(budget.report.usedBytes).toBe(0)
    })
    await fc.assert(law)
  })

  it('makes room for a client that is admitted while the budget is used up', () => {
    const { budget, connect, crowd } = setUp()
    const holders = crowd(32).map((client) => client.hold({ unsentBytes: MIB }))
    expect(holders.filter(({ isCut }) => isCut)).toEqual([])
    expect(connect().account.admit()).toBe(true)
    expect(budget.report.usedBytes).toBeLessThanOrEqual(BUDGET_BYTES)
  })

  it('admits as many clients as it announces, and another when one has left', () => {
    const { budget, crowd, connect } = setUp()
    const admitted = crowd(2_000).filter(({ account }) => account.admit())
    expect(admitted).toHaveLength(budget.clients.countMax)
    admitted[0]?.account.close()
    expect(connect().account.admit()).toBe(true)
  })

  it.each([1, 4])('lets 200 uploads of %i MiB finish without a disconnect', async (mib) => {
    const { time, logged, crowd } = setUp()
    const unfinished = new Set(crowd(200))
    for (let round = 0; round < 100_000 && unfinished.size > 0; round++) {
      for (const client of [...unfinished].filter(({ isReading }) => isReading)) {
        client.hold({ arrivingBytes: client.arrivingBytes + READ_BYTES })
        if (client.arrivingBytes === mib * MIB) unfinished.delete(client.hold({ arrivingBytes: 0 }))
      }
      time.turn()
    }
    expect(unfinished.size).toBe(0)
    expect(logged).toEqual([])
  })

  it('counts a message once for all its subscribers, and delivers it when they read again', () => {
    const { time, budget, crowd } = setUp()
    const payload = new Uint8Array(MIB)
    let delivered = 0
    const clients = crowd(60).map((client) => client.hold({ unsentBytes: MIB / 4 }))
    for (const { account, session } of clients) {
      const queue = new MessageQueue(account)
      session.resume = () => queue.resume()
      queue.offer('news', payload, () => delivered++)
    }
    expect(Math.round(budget.report.usedBytes / MIB)).toBe(16)
    for (const client of clients) client.hold({ unsentBytes: 0 })
    for (let turn = 0; turn < 20; turn++) time.turn()
    expect(delivered).toBe(60)
  })

  it('charges a write until it is answered, even if its client has gone', () => {
    const { budget, connect } = setUp()
    const { account, session } = connect()
    session.workingBytes = MIB
    account.close()
    expect(budget.report.usedBytes).toBe(MIB)
    session.workingBytes = 0
    account.update()
    expect(budget.report.usedBytes).toBe(0)
  })

  it('fails an invariant when a session releases more than it was charged', () => {
    const { account, session } = setUp().connect()
    session.workingBytes = -1
    expect(() => account.update()).toThrow('no total of the budget is negative')
  })

  it.each(['stateBytes', 'arrivingBytes', 'outgoingBytes', 'backlogBytes', 'longRunningBytes', 'lentBytes'] as const)(
    'fails an invariant when %s remain after the last connection',
    (total) => {
      const { budget, connect } = setUp()
      const { account } = connect()
      budget.ledger[total]++
      expect(() => account.close()).toThrow('invariant broken')
    },
  )

  it('lends up to an eighth of the limit to one connection at a time', () => {
    const { connect } = setUp(1024 * MIB)
    const first = connect().hold({ unsentBytes: MIB })
    const second = connect().hold({ unsentBytes: MIB })
    expect(first.account.mayHold(120 * MIB)).toBe(true)
    expect(first.account.mayHold(128 * MIB)).toBe(false)
    expect(second.account.mayHold(40 * MIB)).toBe(false)
    first.hold({ unsentBytes: 0 })
    expect(second.account.mayHold(40 * MIB)).toBe(true)
  })
})

describe('slow clients', () => {
  it('finish uploads that fit into the budget', async () => {
    const { time, logged, crowd } = setUp()
    const unfinished = new Set(crowd(30))
    for (let tick = 1; tick < 400; tick++) {
      for (const client of [...unfinished].filter(({ isReading }) => isReading)) {
        client.receivedBytes = Math.min(3_000 * tick, client.receivedBytes + READ_BYTES)
        client.hold({ arrivingBytes: client.receivedBytes })
        if (client.arrivingBytes >= 900_000) unfinished.delete(client.hold({ arrivingBytes: 0 }))
      }
      await time.advance(TICK_MS)
    }
    expect(logged).toEqual([])
    expect(unfinished.size).toBe(0)
  })

  it.each([
    [26, 0],
    [30, 2],
  ])('that read %i MiB let an upload pass, and %i of them are disconnected', async (count, disconnected) => {
    const { time, budget, crowd, connect } = setUp()
    const readers = crowd(count).map((client) => client.hold({ unsentBytes: MIB - SMALL_BYTES }))
    const sender = connect().hold({ arrivingBytes: READ_BYTES })
    for (let ms = 0; ms < 1.5 * STALLED_MS; ms += TICK_MS) {
      for (const reader of readers) reader.sentBytes += 3_000
      await time.advance(TICK_MS)
    }
    expect(budget.report.disconnected).toBe(disconnected)
    expect(sender.isReading).toBe(true)
  })
})

describe('an upload', () => {
  it('does not wait for writes that wait for a quorum', async () => {
    const { time, crowd, connect } = setUp()
    for (const { session, account } of crowd(12)) {
      session.workingBytes = MIB
      account.update()
    }
    const sender = connect().hold({ arrivingBytes: READ_BYTES })
    await time.advance(2 * LONG_RUNNING_MS)
    expect(sender.isReading).toBe(true)
  })

  it('among many others waits for the backlog of a watcher, until that watcher turns out to be slow', async () => {
    const { time, crowd, connect } = setUp()
    const watcher = connect()
    watcher.account.backlog.add({}, 9 * MIB)
    watcher.hold({ unsentBytes: MIB / 4 })
    const senders = crowd(20).map((client) => client.hold({ arrivingBytes: READ_BYTES }))
    const waiting = senders.filter(({ isReading }) => !isReading)
    for (const sender of senders.filter(({ isReading }) => isReading)) sender.hold({ arrivingBytes: 0 })
    await time.advance(STALLED_MS / 2)
    expect(waiting.some(({ isReading }) => isReading)).toBe(false)
    await time.advance(STALLED_MS)
    expect(waiting.some(({ isReading }) => isReading)).toBe(true)
  })
})

describe('without buffer space', () => {
  it('only large replies wait, and are resumed when the stalled client is gone', async () => {
    const { time, connect } = setUp()
    connect().hold({ unsentBytes: 25 * MIB })
    const { account, session } = connect()
    expect(account.mayReply(SMALL_BYTES)).toBe(true)
    let mayReply = account.mayReply(MIB)
    expect(mayReply).toBe(false)
    session.resume = () => {
      mayReply = account.mayReply(MIB)
    }
    await time.advance(STALLED_MS + 2 * TICK_MS)
    expect(mayReply).toBe(true)
  })

  it('enough stalled subscribers are disconnected at once, although they share their messages', async () => {
    const { time, connect, crowd } = setUp()
    const message = {}
    for (const client of crowd(200)) {
      client.account.backlog.add(message, 4 * MIB)
      client.hold({ unsentBytes: MIB / 10 })
    }
    const { account, session } = connect()
    let mayReply = account.mayReply(MIB)
    expect(mayReply).toBe(false)
    session.resume = () => {
      mayReply = account.mayReply(MIB)
    }
    await time.advance(STALLED_MS + 2 * TICK_MS)
    expect(mayReply).toBe(true)
  })

  it('backlogs that have used up the room still reach clients that read', () => {
    const { time, crowd } = setUp()
    let delivered = 0
    const clients = crowd(3)
    for (const { account, session } of clients) {
      const queue = new MessageQueue(account)
      session.resume = () => queue.resume()
      for (let count = 0; count < 9; count++) queue.hold('news', new Uint8Array(MIB), () => delivered++)
    }
    for (const { account } of clients) account.resume()
    for (let turn = 0; turn < 20; turn++) time.turn()
    expect(delivered).toBe(27)
  })

  it('the largest client without progress is disconnected, even if it transfers a few bytes', async () => {
    const { time, budget, logged, connect } = setUp()
    const reader = connect().hold({ unsentBytes: 12 * MIB })
    const small = connect().hold({ unsentBytes: 5 * MIB })
    const trickler = connect().hold({ unsentBytes: 9 * MIB })
    for (let ms = 0; ms < 2 * STALLED_MS; ms += TICK_MS) {
      reader.sentBytes += MIB
      trickler.sentBytes++
      await time.advance(TICK_MS)
    }
    expect([reader, small, trickler].filter(({ isCut }) => isCut)).toEqual([trickler])
    expect(logged).toEqual([expect.stringContaining('made no progress')])
    expect(budget.report.disconnected).toBe(1)
  })

  it('a stalled client that blocks no other client is disconnected only when it is dead', async () => {
    const { time, connect } = setUp()
    const client = connect().hold({ unsentBytes: 25 * MIB })
    await time.advance(DEAD_MS - 2 * TICK_MS)
    expect(client.isCut).toBe(false)
    await time.advance(4 * TICK_MS)
    expect(client.isCut).toBe(true)
  })

  it('a slow disk does not make clients count as slow', async () => {
    const { time, logged, crowd } = setUp()
    for (const client of crowd(26)) {
      client.session.workingBytes = MIB
      client.hold({ arrivingBytes: READ_BYTES })
    }
    await time.advance(2 * DEAD_MS)
    expect(logged).toEqual([])
  })
})

describe('stalled clients that each hold little', () => {
  it('make way for an upload when together they fill the budget', async () => {
    const { time, crowd, connect } = setUp()
    for (const client of crowd(1_170)) client.hold({ arrivingBytes: SMALL_BYTES }).account.admit()
    await time.advance(STALLED_MS + 2 * TICK_MS)
    expect(connect().hold({ arrivingBytes: MIB }).isCut).toBe(false)
  })

  it('stay while there is room', async () => {
    const { time, crowd, logged } = setUp()
    for (const client of crowd(600)) client.hold({ arrivingBytes: SMALL_BYTES })
    await time.advance(DEAD_MS + 2 * TICK_MS)
    expect(logged).toEqual([])
  })
})
