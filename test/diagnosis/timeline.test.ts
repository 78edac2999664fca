/** The events of several nodes are merged into one timeline. */

import { expect, it } from 'vitest'
import type { ConflictReport, EventReport } from '../../src/core/protocol/report.ts'
import { lostUpdatesOf } from '../../src/diagnosis/lost-updates.ts'
import { timelineOf } from '../../src/diagnosis/timeline.ts'

function event(atMs: number, text: string, about: EventReport['about'] = {}): EventReport {
  return { atMs, level: 'warn', text, about, times: 1, latestMs: atMs }
}

it('merges the reports of one event from several nodes, and orders events by time', () => {
  const dead = 'A member is dead'
  const story = timelineOf([
    { name: 'n1', events: [event(5_000, dead, { member: 'n3', origin: 'x' }), event(90_000, dead, { member: 'n3' })] },
    { name: 'n2', events: [event(1_000, 'The disk is slow'), event(6_000, dead, { member: 'n3' })] },
  ])
  expect(story.map(({ atMs, text, about, nodes }) => [atMs, text, about, nodes])).toEqual([
    [1_000, 'The disk is slow', '', ['n2']],
    [5_000, dead, 'n3', ['n1', 'n2']],
    [90_000, dead, 'n3', ['n1']],
  ])
})

it('shows a reason without the name of its field', () => {
  const events = [event(1_000, 'A member was forgotten', { member: 'n3', why: 'it has stopped' })]
  expect(timelineOf([{ name: 'n1', events }])[0]?.about).toBe('n3, it has stopped')
})

const closed = (atMs: number) => event(atMs, 'The link to a peer closed', { peer: 'n3' })
const healed = (atMs: number) => event(atMs, 'An operator has healed all cut links')
const died = (atMs: number, member = 'n3') => event(atMs, 'A member is dead', { member })
const returned = (atMs: number) => event(atMs, 'A member is alive again', { member: 'n3' })
const loss = (atMs: number, lost: number, lostVersions?: string[]) => ({
  ...event(atMs, 'Lost', { lost }),
  lostVersions,
})

function merge(n1: EventReport[], n2: EventReport[]) {
  return timelineOf([
    { name: 'n1', events: n1 },
    { name: 'n2', events: n2 },
  ])
}

it.each([
  ['heals that were seconds apart', [healed(0)], healed(4_000)],
  ['links that closed seconds apart', [closed(0)], closed(4_000)],
  ['links that closed before and after a heal', [closed(0), healed(50)], closed(100)],
  ['deaths before and after a return', [died(0), returned(50)], died(100)],
  ['returns before and after a heal', [returned(0), healed(8_900)], returned(9_000)],
  ['reports with different counts', [{ ...died(0), times: 2 }], died(100)],
  [
    'repetitions that ended at different times',
    [{ ...died(0), times: 2 }],
    { ...died(100), times: 2, latestMs: 60_000 },
  ],
  ['lost updates of nodes that do not identify them', [loss(0, 1)], loss(100, 1)],
])('does not merge %s', (_, earlier, later) => {
  expect(merge(earlier, [later]).at(-1)?.nodes).toEqual(['n2'])
})

it.each([
  ['a death', died(5_000)],
  ['a heal', healed(5_000)],
])('does not merge returns if the later node reports %s in between', (_, change) => {
  expect(merge([returned(0)], [change, returned(9_000)]).at(-1)?.nodes).toEqual(['n2'])
})

const restarted = (atMs: number) => event(atMs, 'A member came back as a new instance', { member: 'n3' })

it('merges both reports of a restart', () => {
  const timeline = merge([restarted(0), returned(0)], [restarted(20), returned(20)])
  expect(timeline).toMatchObject([{ nodes: ['n1', 'n2'] }, { nodes: ['n1', 'n2'] }])
})

it('does not merge restarts before and after a death', () => {
  expect(merge([restarted(0), died(50)], [restarted(100)]).at(-1)?.nodes).toEqual(['n2'])
})

it('merges links that closed together', () => {
  expect(merge([closed(0)], [closed(20)])).toMatchObject([{ nodes: ['n1', 'n2'] }])
})

it('lists each death once, in whichever order and way the nodes learn of it', () => {
  const heard = (atMs: number, member: string) =>
    event(atMs, 'A member is dead, according to other members', { member })
  expect(merge([died(0, 'n3'), heard(30, 'n4')], [died(10, 'n4'), heard(20, 'n3')])).toMatchObject([
    { text: 'A member is dead', about: 'n3', nodes: ['n1', 'n2'] },
    { text: 'A member is dead', about: 'n4', nodes: ['n2', 'n1'] },
  ])
})

it.each([
  ['1 lost update', loss(100, 1, ['1/a'])],
  ['2 lost updates', loss(100, 1, ['2/a'])],
  ['3 lost updates', loss(100, 3, ['1/a', '2/a', '3/a'])],
  ['at least 50 lost updates', loss(100, 50, ['2/a'])],
])('counts each lost write once: %s', (about, other) => {
  expect(merge([loss(0, 1, ['1/a'])], [other])).toMatchObject([{ about }])
})

it('does not count a lost update again when another node detects it later', () => {
  const late = [loss(30_000, 1, ['1/a']), loss(60_000, 2, ['2/a', '3/a'])]
  const timeline = merge([loss(0, 2, ['1/a', '2/a'])], late)
  expect(timeline.map(({ about }) => about)).toEqual(['2 lost updates', '1 lost update'])
})

/** A report that identifies only 20 of its lost updates. */
function largeLoss(atMs: number, lost: number, origin: string): EventReport {
  const versions = Array.from({ length: 20 }, (_, time) => `${time}/${origin}`)
  return loss(atMs, lost, versions)
}

it.each([10_001, 60_000])('counts a large loss once when another node reports it at %i ms', (atMs) => {
  const timeline = merge([loss(0, 1, ['1/a']), largeLoss(9_999, 30, 'b')], [largeLoss(atMs, 30, 'b')])
  expect(timeline.map(({ about }) => about)).toEqual(['1 lost update', 'at least 30 lost updates'])
})

it('keeps successive losses of one node apart', () => {
  const timeline = merge([largeLoss(0, 100, 'a'), largeLoss(5_000, 100, 'b')], [])
  expect(timeline.map(({ about }) => about)).toEqual(['100 lost updates', '100 lost updates'])
})

it('lists only the lost updates that an event counts', () => {
  const found = [1, 2].map((time) => ({ lost: { time, origin: 'a' }, foundMs: 0 }) as ConflictReport)
  expect(lostUpdatesOf(loss(0, 1, ['2/a']), found)).toEqual([found[1]])
})
