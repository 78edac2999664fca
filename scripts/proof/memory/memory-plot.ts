/** Draws the memory of the nodes over time as SVG: one panel for each node, with its faults as shaded spans. */

import type { Fault, FaultKind } from './fault-plan.ts'
import type { Sample } from './memory-samples.ts'

export interface FaultSpan extends Fault {
  readonly fromMs: number
}

export interface Plot {
  readonly title: string
  readonly byNode: readonly (readonly Sample[])[]
  readonly faults: readonly FaultSpan[]
  readonly limitBytes: number
}

const MIB = 2 ** 20
const WIDTH = 1_000
const [LEFT, RIGHT, TOP] = [60, 20, 70]
const PANEL_HEIGHT = 170
const PANEL_GAP = 45
const GRID_BYTES = 128 * MIB
const TIME_TICKS_MAX = 15
const RESIDENT = 'stroke="#1f5fa8" stroke-width="1.5"'
const COUNTED = 'stroke="#555"'
const LIMIT = 'stroke="#b3261e" stroke-dasharray="6 4"'
const FAULT_COLORS: Readonly<Record<FaultKind, string>> = {
  kill: '#f6c6c0',
  pause: '#fbe7a8',
  partition: '#c8e6c9',
  wipe: '#d9ccf0',
  replace: '#bfe0f5',
  abandon: '#e0cdb8',
  backup: '#e2e2e2',
}

export function memoryPlot(plot: Plot): string {
  const height = TOP + plot.byNode.length * (PANEL_HEIGHT + PANEL_GAP)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="12">`,
    `<title>${plot.title}</title>`,
    `<rect width="${WIDTH}" height="${height}" fill="#fff"/>`,
    `<text x="${LEFT}" y="20" font-size="15">${plot.title}</text>`,
    ...legend(),
    ...plot.byNode.flatMap((_, node) => panel(plot, node)),
    '</svg>\n',
  ].join('\n')
}

function legend(): string[] {
  const lines = Object.entries({ resident: RESIDENT, 'own count': COUNTED, limit: LIMIT })
  const marks = [
    ...lines.map(([name, style]) => [name, `<path d="M0 -4h20" ${style}/>`]),
    ...Object.entries(FAULT_COLORS).map(([name, color]) => [name, `<path d="M0 -10h20v12h-20z" fill="${color}"/>`]),
  ]
  return marks.map(([name, mark], at) => {
    return `<g transform="translate(${LEFT + 92 * at} 42)">${mark}<text x="26">${name}</text></g>`
  })
}

function panel({ byNode, faults, limitBytes }: Plot, node: number): string[] {
  const all = byNode.flat()
  const endMs = all.reduce((max, { atMs }) => Math.max(max, atMs), 1)
  const peakBytes = all.reduce((max, { residentBytes = 0 }) => Math.max(max, residentBytes), limitBytes)
  const topBytes = Math.ceil(peakBytes / GRID_BYTES) * GRID_BYTES
  const xOf = (ms: number): number => Math.round(LEFT + (Math.min(ms, endMs) / endMs) * (WIDTH - LEFT - RIGHT))
  const yOf = (bytes: number): number => Math.round(PANEL_HEIGHT * (1 - bytes / topBytes))
  const parts = [`<text x="${LEFT}" y="-6" font-weight="bold">n${node + 1}</text>`]
  for (const { kind, victim, fromMs, durationMs } of faults) {
    const span = `M${xOf(fromMs)} 0H${xOf(fromMs + durationMs)}V${PANEL_HEIGHT}H${xOf(fromMs)}z`
    if (victim === node) parts.push(`<path d="${span}" fill="${FAULT_COLORS[kind]}"/>`)
  }
  for (let bytes = 0; bytes <= topBytes; bytes += GRID_BYTES) {
    parts.push(`<path d="M${LEFT} ${yOf(bytes)}H${xOf(endMs)}" stroke="#ccc"/>`)
    parts.push(`<text x="${LEFT - 4}" y="${yOf(bytes) + 4}" text-anchor="end">${bytes / MIB} MiB</text>`)
  }
  const tickMinutes = Math.ceil(endMs / 60_000 / TIME_TICKS_MAX)
  for (let minutes = 0; minutes * 60_000 <= endMs; minutes += tickMinutes)
    parts.push(`<text x="${xOf(minutes * 60_000)}" y="${PANEL_HEIGHT + 15}" text-anchor="middle">${minutes} min</text>`)
  const curve = (figure: 'residentBytes' | 'countedBytes', style: string): string => {
    const steps = (byNode[node] ?? []).map(({ atMs, [figure]: bytes }, at, samples) => {
      const command = samples[at - 1]?.[figure] === undefined ? 'M' : 'L'
      return bytes === undefined ? '' : `${command}${xOf(atMs)} ${yOf(bytes)}`
    })
    return `<path d="${steps.join('')}" fill="none" ${style}/>`
  }
  parts.push(`<path d="M${LEFT} ${yOf(limitBytes)}H${xOf(endMs)}" ${LIMIT}/>`)
  parts.push(curve('countedBytes', COUNTED), curve('residentBytes', RESIDENT))
  return [`<g transform="translate(0 ${TOP + node * (PANEL_HEIGHT + PANEL_GAP)})">`, ...parts, '</g>']
}
