/** The summary of a run in words. The report and the terminal both show it, so their counts are the same. */

import { namesOf } from '../../../../src/core/model/hidden-key.ts'
import { escapeUnsafe } from '../../../../src/diagnosis/safe-text.ts'
import type { Board } from './board.ts'
import { counted, roughSeconds } from './words.ts'

export type Answer = readonly [headline: string, detail: string]

const LISTED_NODES_MAX = 5

export function answersOf(board: Board): Readonly<Record<'faults' | 'writes' | 'losses' | 'agreement', Answer>> {
  return { faults: faults(board), writes: writes(board), losses: losses(board), agreement: agreement(board) }
}

function faults({ run, lanes, outcome }: Board): Answer {
  const cutOff = run.nodes.filter((name) => run.isolations.some(({ node }) => node === name))
  const states = Object.entries({
    'Cut off': cutOff,
    Down: lanes.nodesEver('down'),
    Paused: lanes.nodesEver('paused'),
  })
  const listed = (nodes: readonly string[]): string =>
    nodes.length > LISTED_NODES_MAX ? counted(nodes.length, 'node') : nodes.join(', ')
  const parts = states.filter(([, nodes]) => nodes.length > 0).map(([state, nodes]) => `${state}: ${listed(nodes)}`)
  for (const [state, family] of Object.entries({
    'Crashed process': 'processCrash',
    'Paused process': 'processPause',
  })) {
    const struck = new Set(outcome.faults.filter((fault) => fault.family === family).flatMap(({ nodes }) => nodes))
    const names = struck.size > LISTED_NODES_MAX ? `${struck.size} of them` : escapeUnsafe([...struck].join(', '))
    if (struck.size > 0) parts.push(`${state}: ${names}`)
  }
  return [counted(outcome.faults.length, 'fault'), parts.join('\n') || 'No node was cut off or down.']
}

function writes({ run, outcome }: Board): Answer {
  const keys = new Set(outcome.keys.map((key) => namesOf(key).key))
  const nodes = new Set([...outcome.writes].map(({ node }) => node))
  const detail = `To ${counted(keys.size, 'key')}, accepted by ${counted(nodes.size, 'node')}.`
  const leases = run.events.filter((event) => event.kind === 'span' && event.of === 'lease').length
  const written = counted(outcome.writes.size, 'write')
  const headline = leases === 0 ? written : `${written}, ${counted(leases, 'lease')}`
  return [headline, keys.size === 0 ? 'No client changed any data.' : detail]
}

function losses({ run: { lostUpdates, vanishedWrites = [] } }: Board): Answer {
  if (vanishedWrites.length > 0) {
    const vanished = `${counted(vanishedWrites.length, 'acknowledged write')} vanished`
    const why = 'Lost with a disk or in a crash, before another node had a copy.'
    if (lostUpdates.length === 0) return [vanished, why]
    return [
      `${vanished}, ${counted(lostUpdates.length, 'lost update')}`,
      `${why} A concurrent write has overwritten each lost update.`,
    ]
  }
  const detail = lostUpdates.length === 0 ? 'No writes were in conflict.' : 'Overwritten by a concurrent write.'
  return [counted(lostUpdates.length, 'lost update'), detail]
}

function agreement({ outcome: { agreement, faultsEndMs } }: Board): Answer {
  switch (agreement.kind) {
    case 'always':
      return ['Agreed throughout', 'The nodes never differed for as long as a second.']
    case 'never':
      return ['No agreement at the end', `The data has differed since ${roughSeconds(agreement.sinceMs)}.`]
    case 'again': {
      const { atMs } = agreement
      const headline = `Agreed again at ${roughSeconds(atMs)}`
      if (faultsEndMs === undefined) return [headline, 'All nodes held the same data.']
      if (atMs < faultsEndMs) return [headline, 'Before the last fault ended.']
      return [headline, `${roughSeconds(atMs - faultsEndMs)} after the last fault ended.`]
    }
  }
}
