/** Finds forgotten members that prevent the compaction of counters until an operator acts. */

import type { StatusReport } from '../core/protocol/report.ts'
import { type Finding, findingsOf } from './finding.ts'
import { byNumber, namesOrCount } from './words.ts'

export function checkHolds(statuses: readonly StatusReport[]): readonly Finding[] {
  const names = new Set(statuses.flatMap(({ countersAwait = [] }) => countersAwait))
  // A node that answers is not gone. The check of staleness advises on missed members, and a second `forget` would fail.
  for (const { name, missedMembers = [] } of statuses) for (const other of [name, ...missedMembers]) names.delete(other)
  const awaited = [...names].sort()
  if (awaited.length === 0) return []
  const what = `counters grow with every start of a node, because ${namesOrCount(awaited)} ${byNumber(awaited, 'was', 'were')} forgotten automatically and may return with a data folder`
  const advice = `if ${byNumber(awaited, 'it is', 'they are')} permanently gone, run: hearsay forget ${awaited.join(' ')}`
  return [findingsOf('members')('warn', what, advice, 'counters-grow-with-every-start-of-a-node')]
}
