/** The dashboard tells the log lines of the nodes as sentences. */

import { expect, it } from 'vitest'
import type { EventReport } from '../../src/core/protocol/report.ts'
import { type ToldEvent, tellEvents } from '../../src/dashboard/health/event-sentences.ts'
import { timelineOf } from '../../src/diagnosis/timeline.ts'

type Report = readonly [node: string, text: string, about: EventReport['about']]

/** The reports are a second apart. */
function tell(...reports: Report[]): readonly ToldEvent[] {
  const histories = reports.map(([name, text, about], at) => {
    const event: EventReport = { atMs: at * 1_000, latestMs: at * 1_000, level: 'warn', text, about, times: 1 }
    return { name, events: [event] }
  })
  return tellEvents(timelineOf(histories))
}

it.each<[string, EventReport['about'], string, string]>([
  ['A member joined', { member: 'n2', address: 'ws://n2' }, 'n2 joined the cluster.', ''],
  ['The link to a peer closed', { peer: 'n2', reason: 'timeout' }, 'n1 lost the connection to n2.', 'timeout'],
  ['The voters have changed', { voters: 'n1, n2, n3' }, 'The voters changed to n1, n2 and n3.', ''],
  [
    'A member is dead, according to other members',
    { member: 'n2' },
    'n1 heard from other members that n2 is dead.',
    '',
  ],
  ['The node is ready', { keys: 3 }, 'n1 became ready.', ''],
  ['A line of a later version', { bytes: 7 }, 'A line of a later version.', 'bytes 7'],
])('tells "%s" as a sentence', (text, about, sentence, details) => {
  expect(tell(['n1', text, about])).toMatchObject([{ sentence, details }])
})

it('tells the death of a member once, whoever noticed it first', () => {
  const told = tell(
    ['n2', 'A member is dead', { member: 'n3' }],
    ['n1', 'A member is dead, according to other members', { member: 'n3' }],
  )
  expect(told).toMatchObject([{ sentence: 'n1 and n2 marked n3 as dead.', nodes: ['n1', 'n2'] }])
})
