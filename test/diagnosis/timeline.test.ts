/** The events of several nodes are merged into one timeline. */

import { expect, it } from 'vitest'
import type { EventReport } from '../../src/core/protocol/report.ts'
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
