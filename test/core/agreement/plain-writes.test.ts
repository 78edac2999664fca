/** An agreed read leaves alone the plain writes that it has not seen. */

import { describe, expect, it, vi } from 'vitest'
import { GrantedRanges } from '../../../src/core/agreement/granted-ranges.ts'
import { isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { deliverAll, deliverSent, linkAll, passTime, type ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { create, outcome, readAgreed, voters } from './agreed-bench.ts'

function heal(...nodes: readonly ReplicaBench[]): void {
  linkAll(...nodes)
  run(3_000, ...nodes)
}

/** Runs heartbeats until `collector` alone has collected the garbage of the key. */
function collectAt(collector: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  for (const { replica } of others) vi.spyOn(replica.garbage.collector, 'raiseFloor').mockReturnValue()
  runHeartbeats(12, collector, ...others)
  expect(collector.replica.store.held('k')).toBeUndefined()
  for (const node of others) expect(node.replica.store.held('k')).toBeDefined()
}

describe('an agreed read of an expired value', () => {
  function expiredBehindPartition(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
    const [a, b, c] = voters()
    a.agree('k', { ...create('old'), ttlMs: 1_000 })
    run(200, a, b, c)
    isolate(c, a, b)
    return [a, b, c]
  }

  it('spares a put that it has not seen', () => {
    const [a, b, c] = expiredBehindPartition()
    c.write('k', 'new')
    run(1_500, a, b)
    passTime(1_500, c)
    expect(readAgreed(a, b)).toBe('')
    heal(a, b, c)
    expect(a.read('k')).toBe('new')
  })

  it('ends the value despite a touch that it has not seen', () => {
    const [a, b, c] = expiredBehindPartition()
    c.write('k', undefined, 600_000)
    run(1_500, a, b)
    passTime(1_500, c)
    expect(readAgreed(a, b)).toBe('')
    heal(a, b, c)
    expect(c.read('k')).toBeUndefined()
  })

  it('takes one round trip after an earlier read', () => {
    const [a, b] = expiredBehindPartition()
    run(1_500, a, b)
    readAgreed(a, b)
    const op = b.agree('k')
    deliverSent(a, b)
    deliverSent(a, b)
    expect(outcome(b, op)).toBe('')
  })
})

describe('an agreed read of a deleted key', () => {
  function deleted(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
    const [a, b, c] = voters()
    a.write('k', 'old')
    run(3_000, a, b, c)
    a.write('k')
    return [a, b, c]
  }

  it('spares a put that it has not seen, when a voter lacks the delete', () => {
    const [a, b, c] = deleted()
    isolate(c, a, b)
    passTime(10, a, b, c)
    c.write('k', 'new')
    // The voter gets the delete only once the read needs a range.
    const op = a.agree('k')
    for (let ms = 0; ms < 200; ms++) {
      a.sent = a.sent.filter(({ message }) => message.body.kind === 'agreement')
      deliverSent(a, b)
      for (const node of [a, b]) node.sync()
      a.advance(1)
      passTime(1, b)
    }
    run(1_000, a, b)
    expect(outcome(a, op)).toBe('')
    heal(a, b, c)
    expect(a.read('k')).toBe('new')
  })

  it.each([
    ['its node', 0],
    ['a voter', 1],
  ])('spares a put that it has not seen, when only %s has collected the tombstone', (_, at) => {
    const [a, b, c] = deleted()
    const [collector, other] = at === 0 ? [a, b] : [b, a]
    deliverAll(a, b, c)
    collectAt(collector, other, c)
    isolate(c, a, b)
    c.write('k', 'new')
    const op = a.agree('k')
    for (let ms = 0; ms < 200; ms++) {
      a.advance(1)
      deliverAll(a, b)
      for (const node of [a, b]) node.sync()
    }
    expect(outcome(a, op)).toBe('')
    heal(a, b, c)
    expect(a.read('k')).toBe('new')
  })
})

describe('an agreed read after an interrupted one', () => {
  it('spares a put that it has not seen', () => {
    const [a, b, c] = voters()
    a.write('k', 'old', 100)
    run(300, a, b, c)
    c.agree('k')
    const asksForRange = ({ message: { body } }: (typeof c.sent)[number]): boolean =>
      body.kind === 'agreement' && body.messages.some((one) => one.kind === 'ask' && one.begin !== undefined)
    while (!c.sent.some(asksForRange)) {
      deliverSent(a, b, c)
      for (const node of [a, b, c]) node.advance(1)
    }
    deliverSent(a, b, c)
    isolate(c, a, b)
    c.write('k', 'new')
    expect(readAgreed(a, b)).toBe('')
    heal(a, b, c)
    expect(a.read('k')).toBe('new')
  })
})

describe('an agreed read after an interrupted write', () => {
  it('asks as a writer for the range in which it writes back a tombstone', () => {
    const [a, b, c] = voters()
    a.write('k')
    deliverAll(a, b, c)
    passTime(10, a, b, c)
    c.agree('k', create('new'))
    deliverSent(c, a, b)
    isolate(c, a, b)
    const asks = vi.spyOn(GrantedRanges.prototype, 'grant')
    expect(readAgreed(a, b)).toBe('')
    const [, , , use] = asks.mock.lastCall ?? []
    asks.mockRestore()
    expect(use).toBe('writes')
  })

  it.each([600_000, undefined])(
    'asks as a writer for the range in which it writes back a value with the ttl %s',
    (ttlMs) => {
      const [a, b, c] = voters()
      a.write('k', 'old', ttlMs)
      run(300, a, b, c)
      c.agree('k', { ...create('new'), ifVersion: undefined })
      deliverSent(c, a, b)
      isolate(c, a, b)
      const asks = vi.spyOn(GrantedRanges.prototype, 'grant')
      expect(readAgreed(a, b)).toBe('old')
      const [, , , use] = asks.mock.lastCall ?? []
      asks.mockRestore()
      expect(use).toBe('writes')
    },
  )
})
