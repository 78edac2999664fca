/**
 * Nodes catch up over a narrow link while writes continue. `catchUp` measures that for a full cache, and `catchUpMixed`
 * checks it between this version and the latest release, in both directions. Both print a Markdown table, and need Linux.
 */

import { availableParallelism } from 'node:os'
import { inLanes } from '../support/lanes.ts'
import { messageOf, type Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import type { PeakMemory } from './catch-up/linked-node.ts'
import { PAGE_PREFIX } from './catch-up/steady-load.ts'
import { copyMsOf, LINK_BYTES_PER_SECOND, type Outcome, runTrial, type Trial } from './catch-up/trial.ts'
import { type Build, CURRENT, LATEST_RELEASE, unpackRelease } from './release.ts'

const MIB = 2 ** 20
const LIMIT_BYTES = 24 * MIB
const WRITE_SHARES = [0.1, 0.5, 0.8] as const
/** These trials check the result and not the speed, so a light load keeps them short. */
const MIXED_LOAD = { flags: [], isCache: false, dataBytes: 6 * MIB, writeShare: 0.2 } as const
/** A trial needs up to one core. With less, the processor would limit it instead of its link. */
const LANES = Math.max(1, Math.min(3, availableParallelism() - 1))

interface Row {
  readonly labels: readonly string[]
  readonly trial: Trial
}

export async function catchUp(say: Say): Promise<void> {
  const cache = { sender: CURRENT, receiver: CURRENT, ...fullCache(LIMIT_BYTES) }
  const rows = (['new', 'returning'] as const).flatMap((arrival) =>
    WRITE_SHARES.map((writeShare) => ({
      labels: [arrival, percent(writeShare)],
      trial: { ...cache, arrival, writeShare },
    })),
  )
  say(`The limit is ${LIMIT_BYTES / MIB} MiB, and the link carries ${LINK_BYTES_PER_SECOND / 1e6} MB/s.`)
  say('Peak memory is given as own count / resident size.')
  const head = ['node', 'writes', 'achieved', 'caught up after', 'limit / (link − writes)', 'sender', 'receiver']
  await printTrials(say, head, rows, ({ writeShare, tookMs, sender, receiver }, trial) => [
    percent(writeShare),
    seconds(tookMs),
    seconds(copyMsOf(trial)),
    memoryText(sender),
    memoryText(receiver),
  ])
}

export async function catchUpMixed(say: Say, scope: Scope): Promise<void> {
  const released = await unpackRelease(LATEST_RELEASE)
  scope.defer(released.remove)
  const rows = [mixedRows, cacheRows].flatMap((rowsOf) => [...rowsOf(CURRENT, released), ...rowsOf(released, CURRENT)])
  const head = ['sender', 'receiver', 'node', 'caught up after', 'pulls', 'reconciliations']
  await printTrials(say, head, rows, ({ tookMs, receiverCounters }, { arrival }) => {
    const { pullsCommitted = 0, deepPullsCommitted = 0 } = receiverCounters
    if (arrival === 'forgotten' && deepPullsCommitted === 0) throw new Error('the receiver did not reconcile')
    return [seconds(tookMs), String(pullsCommitted), String(deepPullsCommitted)]
  })
}

function mixedRows(sender: Build, receiver: Build): readonly Row[] {
  return (['new', 'returning', 'forgotten'] as const).map((arrival) => ({
    labels: [sender.name, receiver.name, arrival],
    trial: { ...MIXED_LOAD, sender, receiver, arrival },
  }))
}

function cacheRows(sender: Build, receiver: Build): readonly Row[] {
  return (['new', 'returning'] as const).map((arrival) => ({
    labels: [sender.name, receiver.name, `${arrival}, full cache`],
    trial: { ...fullCache(MIXED_LOAD.dataBytes), writeShare: WRITE_SHARES[0], sender, receiver, arrival },
  }))
}

function fullCache(limitBytes: number): Pick<Trial, 'flags' | 'isCache' | 'dataBytes'> {
  const flags = ['--memory-bytes-max', String(limitBytes), '--evict-prefixes', PAGE_PREFIX]
  return { flags, isCache: true, dataBytes: limitBytes }
}

/** Runs all trials, the longest first, and prints their table. Then throws if any has failed. */
async function printTrials(
  say: Say,
  head: readonly string[],
  rows: readonly Row[],
  cellsOf: (outcome: Outcome, trial: Trial) => readonly string[],
): Promise<void> {
  const queue = rows.toSorted((a, b) => copyMsOf(b.trial) - copyMsOf(a.trial))
  const results = new Map<Row, readonly string[]>()
  const failures: string[] = []
  await inLanes(LANES, queue.length, async (at) => {
    const row = queue[at] as Row
    try {
      results.set(row, cellsOf(await runTrial(row.trial), row.trial))
    } catch (error) {
      failures.push(`${row.labels.join(', ')}: ${messageOf(error)}`)
    }
  })
  say(`| ${head.join(' | ')} |`)
  say(`|${'---|'.repeat(head.length)}`)
  for (const row of rows) say(`| ${[...row.labels, ...(results.get(row) ?? ['failed'])].join(' | ')} |`)
  if (failures.length > 0) throw new Error(failures.join('\n'))
}

function percent(share: number): string {
  return `${Math.round(100 * share)} %`
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}

function memoryText({ countedBytes, residentBytes }: PeakMemory): string {
  return `${(countedBytes / MIB).toFixed(1)} / ${Math.round(residentBytes / MIB)} MiB`
}
