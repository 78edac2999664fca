/** Agreed calls on saturated lines: late answers count, and a freeze causes few retries. */

import { describe, expect, it, vi } from 'vitest'
import type { Message } from '../../../src/core/protocol/message.ts'
import { cluster, isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { deliverSent, type ReplicaBench } from '../replica-bench.ts'

const PUT = { kind: 'put', key: 'k', value: Buffer.from('v') } as const
const STEP_MS = 50
const LOST = Number.POSITIVE_INFINITY

function threeVoters() {
  const nodes = cluster(['a', 'b', 'c', 'd'] as const)
  nodes[0].command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(500, ...nodes)
  return nodes
}

/** The kinds of the messages about agreed calls or voters in a frame. */
function kindsOf({ body }: Message): readonly string[] {
  if (body.kind === 'agreement') return body.messages.map(({ kind }) => kind)
  return body.kind === 'election' ? [body.message.kind] : []
}

/** Delays each frame by the longest delay of its messages. Returns the kinds of all messages that were sent to `b`. */
function runDelayed(ms: number, nodes: readonly ReplicaBench[], delaysMs: Record<string, number>): readonly string[] {
  const sentToB: string[] = []
  const dueMs = new Map<object, number>()
  for (let nowMs = 0; nowMs < ms; nowMs += STEP_MS) {
    for (const node of nodes) node.advance(STEP_MS)
    for (let round = 0; round < 8; round++) {
      for (const frame of nodes.flatMap(({ sent }) => sent).filter((frame) => !dueMs.has(frame))) {
        const kinds = kindsOf(frame.message)
        dueMs.set(frame, nowMs + Math.max(0, ...kinds.map((kind) => delaysMs[kind] ?? 0)))
        if (frame.to.includes('b')) sentToB.push(...kinds)
      }
      const isDelayed = (frame: object) => (dueMs.get(frame) ?? 0) > nowMs
      const delayed = nodes.map(({ sent }) => sent.filter(isDelayed))
      for (const node of nodes) node.sent = node.sent.filter((frame) => !isDelayed(frame))
      deliverSent(...nodes)
      for (const [at, node] of nodes.entries()) {
        node.sent.unshift(...(delayed[at] ?? []))
        node.sync()
      }
    }
  }
  for (const node of nodes) node.sent = node.sent.filter((frame) => dueMs.get(frame) !== LOST)
  return sentToB
}

describe('answers that take longer than a range', () => {
  it('complete a read', () => {
    const nodes = threeVoters()
    const op = nodes[0].agree('k')
    runDelayed(2_700, nodes, { grant: 2_500 })
    expect(nodes[0].agreed.has(op)).toBe(true)
  })

  it('confirm a write without another range', () => {
    const nodes = threeVoters()
    const op = nodes[0].agree('k', PUT)
    const sent = runDelayed(2_700, nodes, { confirmed: 2_500 })
    expect(nodes[0].agreed.has(op)).toBe(true)
    expect(sent.filter((kind) => kind === 'ask')).toHaveLength(1)
  })

  it('make a write pause for up to two ranges, so that the line can drain', () => {
    const nodes = threeVoters()
    vi.spyOn(nodes[0].replica.options, 'rng').mockReturnValue(0.99)
    nodes[0].agree('k', PUT)
    const sent = runDelayed(4_000, nodes, { grant: LOST, denial: LOST })
    expect(sent.filter((kind) => kind === 'ask')).toHaveLength(2)
  })
})

describe('a lost request', () => {
  it('of a read is repeated after a second', () => {
    const nodes = threeVoters()
    const op = nodes[0].agree('k')
    runDelayed(500, nodes, { ask: LOST })
    run(700, ...nodes)
    expect(nodes[0].agreed.has(op)).toBe(true)
  })

  it('for confirmation is repeated after a second', () => {
    const nodes = threeVoters()
    const op = nodes[0].agree('k', PUT)
    runDelayed(500, nodes, { confirm: LOST })
    run(700, ...nodes)
    expect(nodes[0].agreed.has(op)).toBe(true)
  })

  it('is no longer repeated once its call has failed', () => {
    const nodes = threeVoters()
    nodes[0].step({ kind: 'agree', op: 9_999, key: 'k', changes: [], withinMs: 1_500 })
    runDelayed(3_000, nodes, { ask: LOST })
    expect(runDelayed(3_000, nodes, {})).not.toContain('ask')
  })
})

it('a write releases its range immediately while the voters drain, since they may be waiting for it', () => {
  const nodes = cluster(['a', 'b', 'c', 'd'] as const)
  const [a, b, , d] = nodes
  a.agree('k')
  run(500, ...nodes)
  a.command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
  runDelayed(STEP_MS, nodes, { snapshotQuery: LOST })
  expect(b.replica.voting.election.mayGrant).toBe(false)
  d.agree('k', PUT)
  expect(runDelayed(STEP_MS, nodes, { snapshotQuery: LOST })).toContain('release')
})

describe('a write while the voters are frozen', () => {
  /** The seats are moving to d, which does not receive them. */
  function frozen(randomSeed = 0) {
    const nodes = cluster(['a', 'b', 'c', 'd'] as const, { randomSeed })
    const [a] = nodes
    a.agree('k')
    run(500, ...nodes)
    a.command({ kind: 'nameVoters', nodes: ['d'], isAgain: false })
    runDelayed(100, nodes, { install: LOST })
    expect(a.replica.voting.election.mayGrant).toBe(false)
    return nodes
  }

  it('is not retried within its range', () => {
    const nodes = frozen()
    nodes[0].agree('k', PUT)
    const sent = runDelayed(900, nodes, { install: LOST })
    expect(sent.filter((kind) => kind === 'ask')).toHaveLength(1)
  })

  it('continues as soon as they thaw', () => {
    const nodes = frozen()
    const [a, b, c, d] = nodes
    const op = a.agree('k', PUT)
    runDelayed(100, nodes, { install: LOST })
    d.step({ kind: 'shutdown' })
    deliverSent(...nodes)
    runDelayed(300, [a, b, c], {})
    expect(a.agreed.has(op)).toBe(true)
  })

  it.each([1, 2, 3, 4])('does not back off as on a saturated line if they stay frozen for seconds, seed %i', (seed) => {
    const [a, b, c, d] = frozen(seed)
    isolate(a, b, c, d)
    const op = b.agree('k', PUT)
    for (let ms = 0; ms < 9_000 && !b.replica.voting.election.mayGrant; ms += 100) run(100, b, c, d)
    run(400, b, c, d)
    expect(b.agreed.has(op)).toBe(true)
  })
})
