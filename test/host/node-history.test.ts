/** A node remembers its latest events and its last minutes, and never more than it promises. */

import { expect, it } from 'vitest'
import type { Logger } from '../../src/core/ports.ts'
import type { ConflictReport, StatusReport } from '../../src/core/protocol/report.ts'
import type { ActivityReport } from '../../src/host/reports/activity-report.ts'
import { DurationHistogram } from '../../src/host/reports/duration-histogram.ts'
import { EventJournal } from '../../src/host/reports/event-journal.ts'
import { NodeHistory, quantiles } from '../../src/host/reports/node-history.ts'
import { VirtualTime } from '../support/virtual-time.ts'

function journal() {
  const lines: string[] = []
  const say = (_fields: object, text: string): void => void lines.push(text)
  const logger: Logger = { debug: say, info: say, warn: say, error: say }
  const clock = new VirtualTime()
  clock.nowMs = 1_000
  clock.wallMs = () => clock.nowMs
  return { lines, clock, events: new EventJournal(logger, clock) }
}

it('forwards every log line, and keeps those of level info and above', () => {
  const { lines, events } = journal()
  events.debug({}, 'a detail')
  events.warn({ member: 'n2', since: new Date(), voters: ['n1', 'n3'] }, 'A member is dead')
  expect(lines).toEqual(['a detail', 'A member is dead'])
  const about = { member: 'n2', voters: 'n1, n3' }
  const text = 'A member is dead'
  expect(events.since(0)).toEqual([{ atMs: 1_000, level: 'warn', text, about, times: 1, latestMs: 1_000 }])
})

it('counts an event that repeats itself, and keeps 1,000', () => {
  const { clock, events } = journal()
  for (let i = 0; i < 5_000; i++) {
    clock.nowMs++
    events.info({ peer: 'n2' }, 'The link closed')
  }
  expect(events.since(0)).toMatchObject([{ times: 5_000, atMs: 1_001, latestMs: 6_000 }])
  for (let i = 0; i < 2_000; i++) events.info({ i }, 'Something else')
  expect(events.since(0)).toHaveLength(1_000)
  expect(events.since(clock.nowMs)).toEqual([])
})

it('keeps the order of events that alternate', () => {
  const { events } = journal()
  const story = ['dead', 'alive', 'dead', 'alive']
  for (const text of story) events.info({ member: 'n2' }, text)
  expect(events.since(0).map(({ text }) => text)).toEqual(story)
})

it('counts a flood of alternating events, which would displace all others', () => {
  const { events } = journal()
  for (let i = 0; i < 5_000; i++) events.info({ member: 'n2' }, i % 2 === 0 ? 'dead' : 'alive')
  expect(events.since(0).map(({ times }) => times)).toEqual([...Array(18).fill(1), 2_491, 2_491])
})

it('keeps successive lost updates apart', () => {
  const { events } = journal()
  for (const version of ['1/a', '2/a']) events.note('warn', { lost: 1 }, 'lost', [version])
  expect(events.since(0)).toMatchObject([{ lostVersions: ['1/a'] }, { lostVersions: ['2/a'] }])
})

it('records updates lost since the start, but not those found in the log', () => {
  const { clock, events } = journal()
  const node = { leases: [], conflicts: 3, recovery: {} as object | undefined }
  const noDurations = new DurationHistogram().read()
  const activity = { writes: noDurations, logSyncs: noDurations } as ActivityReport
  const found = [5, 4, 3, 2, 1].map((time) => ({ lost: { time, origin: 'a' } }) as ConflictReport)
  const reads = { conflicts: (_prefix: string, limit: number) => found.slice(0, limit) }
  new NodeHistory(events, clock).follow(
    { status: () => node as unknown as StatusReport, activity: () => activity, reads },
    clock,
  )
  node.recovery = undefined
  clock.step()
  expect(clock.nowMs).toBeLessThan(2_000)
  node.conflicts = 5
  clock.step()
  expect(events.since(0)).toMatchObject([{ about: { lost: 2 }, lostVersions: ['5/a', '4/a'] }])
})

it('computes the quantiles of the durations between two readings', () => {
  const durations = new DurationHistogram()
  for (let i = 0; i < 1_000; i++) durations.observe(900)
  const former = durations.read()
  expect(quantiles(former, former)).toBeUndefined()
  for (let i = 0; i < 98; i++) durations.observe(3)
  for (let i = 0; i < 2; i++) durations.observe(40)
  const { p50 = 0, p99 = 0 } = quantiles(former, durations.read()) ?? {}
  expect(p50 > 2.5 && p50 <= 5).toBe(true)
  expect(p99 > 25 && p99 <= 50).toBe(true)
})
