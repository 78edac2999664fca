/** After `voters set --again` no second holder begins while a former one may still count on its lease. */

import { expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const SET = { kind: 'nameVoters', nodes: ['a', 'b', 'c'] } as const

/** When the lease of this call ends, by the clock of its node; 0 if it never had one. */
function heldUntilMs(bench: ReplicaBench, op: number): number {
  const events = bench.leaseEvents.flatMap((one) => (one.op === op ? [one.event] : []))
  return Math.max(0, ...events.flatMap((event) => ('deadlineMs' in event ? [event.deadlineMs] : [])))
}

it('creates no list if the node that runs the command is paused meanwhile', () => {
  const all = cluster(['a', 'b', 'c', 'd', 'e'] as const)
  const [a, b, c, d, e] = all
  a.command({ ...SET, isAgain: false })
  run(500, ...all)
  const first = d.compete('job', 10_000)
  run(200, ...all)
  e.command({ ...SET, isAgain: true })
  for (const { to, message } of e.sent.splice(0))
    for (const bench of all) if (to.includes(bench.name)) bench.step({ kind: 'message', from: 'e', message })
  for (const bench of [a, b, c]) bench.sync()
  const late = [a, b, c].flatMap(({ name, sent }) =>
    sent.flatMap(({ to, message }) => (to.includes('e') ? [{ from: name, message }] : [])),
  )
  run(70_000, a, b, c, d)
  e.monoMs += 70_000
  e.wallMs += 70_000
  for (const { from, message } of late) e.step({ kind: 'message', from, message })
  run(300, ...all)
  const second = a.compete('job', 10_000)
  run(300, ...all)
  expect(heldUntilMs(d, first)).toBeGreaterThan(d.monoMs)
  expect(heldUntilMs(a, second)).toBe(0)
})

it('waits out the longest lease even if a nominee answers late', () => {
  const all = cluster(['a', 'b', 'c', 'd'] as const)
  const [a, b, c, d] = all
  a.command({ ...SET, isAgain: false })
  run(500, ...all)
  const first = d.compete('job', 60_000)
  run(12_600, ...all)
  for (const bench of [a, b, d]) {
    bench.unlink(c)
    c.unlink(bench)
  }
  a.command({ ...SET, isAgain: true })
  run(7_400, a, b, d)
  c.advance(7_400)
  c.sent = []
  linkAll(...all)
  run(58_700, ...all)
  const second = a.compete('job', 60_000)
  run(200, ...all)
  expect(heldUntilMs(d, first)).toBeGreaterThan(d.monoMs)
  expect(heldUntilMs(a, second)).toBe(0)
})

it('waits out an old lease even after two concurrent commands and a restart of the voters', () => {
  const all = cluster(['a', 'b', 'c', 'd'] as const)
  const [a, b, c, d] = all
  b.unlink(c)
  c.unlink(b)
  b.wallMs += 5
  a.command({ ...SET, isAgain: true })
  b.command({ ...SET, isAgain: true })
  run(300, ...all)
  const first = d.compete('job', 10_000)
  run(700, ...all)
  linkAll(b, c)
  run(1_000, ...all)
  const again = [a, b, c].map(
    ({ name, records, wallMs }) => new ReplicaBench(name, { log: records, wallMs, randomSeed: 1 }),
  )
  for (const bench of again) bench.sync()
  linkAll(...again)
  const [next = a] = again
  const second = next.compete('job', 10_000)
  run(500, ...again)
  expect(heldUntilMs(d, first)).toBeGreaterThan(d.monoMs + 500)
  expect(heldUntilMs(next, second)).toBe(0)
})
