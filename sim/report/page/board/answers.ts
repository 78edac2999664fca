/** The summary of a run in words. The report and the terminal both show it, so their counts are the same. */

import { namesOf } from '../../../../src/core/model/hidden-key.ts'
import type { Board } from './board.ts'
import { counted, roughSeconds } from './words.ts'

export type Answer = readonly [headline: string, detail: string]

const LISTED_NODES_MAX = 5

export function answersOf(board: Board): Readonly<Record<'faults' | 'writes' | 'losses' | 'agreement', Answer>> {
  return { faults: faults(board), writes: writes(board), losses: losses(board), agreement: agreement(board) }
}

function faults({ run, lanes, outcome }: Board): Answer {
  const cutOff = run.nodes.filter((name) => run.isolations.some(({ node }) => node === name))
  const states = Object.entries({ 'Cut off': cutOff, Down: lanes.nodesEver('down'), Paused: lanes.nodesEver('paused') })
  const listed = (nodes: readonly string[]): string =>
    nodes.length > LISTED_NODES_MAX ? counted(nodes.length, 'node') : nodes.join(', ')
  const parts = states.filter(([, nodes]) => nodes.length > 0).map(([state, nodes]) => `${state}: ${listed(nodes)}`)
  return [counted(outcome.faults.length, 'fault'), parts.join('\n') || 'No node was cut off or down.']
}

function writes({ outcome }: Board): Answer {
  const keys = new Set(outcome.keys.map((key) => namesOf(key).key))
  const nodes = new Set([...outcome.writes].map(({ node }) => node))
  const detail = `To ${counted(keys.size, 'key')}, accepted by ${counted(nodes.size, 'node')}.`
  return [counted(outcome.writes.size, 'write'), keys.size === 0 ? 'No client changed any data.' : detail]
}

function losses({ run: { lostUpdates } }: Board): Answer {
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
