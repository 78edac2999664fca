/** An attempt that one voter has denied waits long for a slow voter, but does not block its keys for a hanging one. */

import { describe, expect, it, vi } from 'vitest'
import { isolate } from '../clusters.ts'
import { deliverSent, type ReplicaBench } from '../replica-bench.ts'
import { outcome } from './agreed-bench.ts'
import { ANSWERED, begin, hop, livingEntriesAt, put, setUp, votesOf } from './batch-bench.ts'

const STEP_MS = 10

/** Runs a call at d for up to four seconds, while b denies every request and the answers of c are delayed. */
function runDenied(call: (node: ReplicaBench) => number, delayMs: number, roundTripMs = 0) {
  const nodes = setUp()
  const [, b, c, d] = nodes
  vi.spyOn(b.replica.voting.election, 'votingIncarnation').mockReturnValue(undefined)
  vi.spyOn(d.replica.failureDetector, 'roundTripMs', 'get').mockReturnValue(roundTripMs)
  const op = call(d)
  const delayed: { dueMs: number; frame: (typeof c.sent)[number] }[] = []
  const attempts = { sinceMs: 0, longestMs: 0 }
  for (let nowMs = 0; nowMs < 4_000 && outcome(d, op) === undefined; nowMs += STEP_MS) {
    for (const node of nodes) node.advance(STEP_MS)
    for (let round = 0; round < 3; round++) {
      for (const { kind } of votesOf(d)) {
        if (kind === 'ask' || kind === 'claim') attempts.sinceMs = nowMs
        if (kind === 'release') attempts.longestMs = Math.max(attempts.longestMs, nowMs - attempts.sinceMs)
      }
      const answers = c.sent.filter(({ message }) => message.body.kind === 'agreement')
      delayed.push(...answers.map((frame) => ({ dueMs: nowMs + delayMs, frame })))
      c.sent = c.sent.filter((frame) => !answers.includes(frame))
      while (delayed[0] !== undefined && delayed[0].dueMs <= nowMs) c.sent.push(delayed.shift()!.frame)
      deliverSent(...nodes)
      for (const node of nodes) node.sync()
    }
  }
  return { hasSucceeded: d.agreed.has(op), longestAttemptMs: attempts.longestMs }
}

describe.each([
  ['a batch', (node: ReplicaBench) => begin(node)],
  ['a write of one key', (node: ReplicaBench) => node.agree('x', put('x', 'new'))],
])('%s', (_, call) => {
  it('releases each range soon while the remaining voter hangs', () => {
    const { longestAttemptMs } = runDenied(call, Number.POSITIVE_INFINITY)
    expect(longestAttemptMs).toBeGreaterThan(0)
    expect(longestAttemptMs).toBeLessThan(100)
  })

  it('waits long enough for a voter that answers late', () => {
    expect(runDenied(call, 250).hasSucceeded).toBe(true)
  })

  it('waits long enough for a distant voter whose late answers arrive during the next attempt', () => {
    expect(runDenied(call, 550, 150).hasSucceeded).toBe(true)
  })
})

it('a batch that its own voter denies keeps its attempt until the only other voter has answered', () => {
  const [a, b, c] = setUp()
  isolate(c, a, b)
  vi.spyOn(a.replica.voting.election, 'votingIncarnation').mockReturnValue(undefined)
  a.sent = []
  begin(a)
  for (let ms = 0; ms < 9; ms++) {
    a.advance(1)
    a.endTurn()
    a.sync()
  }
  expect(votesOf(a).map(({ kind }) => kind)).toEqual(['claim'])
})

it('a voter whose repair is denied fetches the delete of the notice, without waiting for a digest', () => {
  const nodes = setUp()
  const [a, b, c, d] = nodes
  begin(d)
  hop(ANSWERED, ...nodes)
  hop(1, a, b, d)
  expect(livingEntriesAt(c)).not.toEqual([])
  for (let ms = 0; ms < 2_600; ms += STEP_MS) {
    for (const node of [a, b, c]) node.advance(STEP_MS)
    for (let round = 0; round < 3; round++) {
      for (const node of [a, b, c]) node.sent = node.sent.filter(({ message }) => message.body.kind !== 'digest')
      hop(1, a, b, c)
    }
  }
  expect(livingEntriesAt(c)).toEqual([])
})
