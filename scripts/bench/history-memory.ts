/** Measures the memory that the history of a node takes. `page.ts` runs it in a child process. */

import type { StatusReport } from '../../src/core/protocol/report.ts'
import { DurationHistogram } from '../../src/host/reports/duration-histogram.ts'
import { EventJournal } from '../../src/host/reports/event-journal.ts'
import { NodeHistory } from '../../src/host/reports/node-history.ts'
import { settledMemory } from './bench-node.ts'

/** With several, other memory of the process hardly counts. */
const HISTORIES = 20
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

/** Bytes of the heap for so many events and samples. */
export function historyBytes(events: number, samples: number): number {
  historyOf(events, samples)
  const before = settledMemory().heapUsed
  const all = Array.from({ length: HISTORIES }, () => historyOf(events, samples))
  return (settledMemory().heapUsed - before) / all.length
}

/** Events as of a member that comes and goes, and samples with all figures. */
function historyOf(events: number, samples: number): NodeHistory {
  let nowMs = 1e12
  const clock = { wallMs: () => nowMs, monoMs: () => nowMs }
  const journal = new EventJournal(logger, clock)
  for (let at = 0; at < events; at++)
    journal.warn({ member: `node-${at}`, address: `ws://10.0.0.${at}:7070` }, 'A member is dead')
  const durations = new DurationHistogram()
  const history = new NodeHistory(journal, clock)
  let look = (): void => {}
  const timers = {
    after: (_: number, next: () => void) => {
      look = next
      return () => {}
    },
  }
  const activity = () => {
    durations.observe(Math.random() * 10_000)
    const counts = durations.read()
    return { reads: nowMs, keysWritten: nowMs, writes: counts, logSyncs: counts, entryBytes: nowMs, logBytes: nowMs }
  }
  const status = (): Partial<StatusReport> => ({ nowMs, stalenessMs: Math.random(), conflicts: 0, leases: [] })
  history.follow({ status, activity } as Parameters<NodeHistory['follow']>[0], timers)
  for (let at = 0; at < samples; at++) {
    nowMs += 5_000.5
    look()
  }
  return history
}
