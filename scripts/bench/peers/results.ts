/** Presents the readings as tables with a column for each store, and as pairs for `--json`. */

import { aligned, figure, type Row, spread } from '../rounds.ts'
import type { Results } from './columns.ts'
import type { PeerRow } from './rows.ts'
import type { Reading } from './trial.ts'

export function tablesOf(rows: readonly PeerRow[], columns: readonly Results[]): string {
  const titles = columns.map(({ title }) => title)
  const cellsOf = (row: PeerRow, field: keyof Reading): string[] =>
    columns.map((column) => figure(spread(roundsOf(column, row, field))))
  const figures = aligned([
    ['', 'unit', ...titles],
    ...rows.map((row) => [row.what, row.unit, ...cellsOf(row, 'figure')]),
  ])
  const withCpu = rows.filter((row) => columns.some((column) => roundsOf(column, row, 'cpuPercent').length > 0))
  if (withCpu.length === 0) return figures
  const shares = withCpu.map((row) => [row.what, ...cellsOf(row, 'cpuPercent')])
  return `${figures}\n\n${aligned([["the application's share of CPU, %", ...titles], ...shares])}`
}

/** Pairs each column of hearsay with each peer that has the row. */
export function pairsOf(rows: readonly PeerRow[], columns: readonly Results[]): Row[] {
  return rows.flatMap((row) => {
    const measured = columns.filter(({ readings }) => readings.has(row))
    const peers = measured.filter(({ isPeer }) => isPeer)
    const ours = measured.filter(({ isPeer }) => !isPeer)
    return ours.flatMap((column): Row[] => {
      const own = { what: `${row.what}, ${column.title}`, unit: row.unit, ours: roundsOf(column, row, 'figure') }
      if (peers.length === 0) return [{ ...own, bare: [] }]
      return peers.map((peer) => ({ ...own, peer: peer.title, bare: roundsOf(peer, row, 'figure') }))
    })
  })
}

function roundsOf({ readings }: Results, row: PeerRow, field: keyof Reading): number[] {
  return readings.get(row)?.flatMap((reading) => reading[field] ?? []) ?? []
}
