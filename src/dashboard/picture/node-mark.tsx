/** One node of the diagram: its disc and labels. */

import type { JSX, SVGAttributes } from 'preact'
import type { GraphNode } from './cluster-graph.ts'
import type { Cell, Position } from './layout.ts'
import { truncate } from './truncate.ts'

/** Signs within the discs of nodes that are not up. */
const SIGNS = { up: '', starting: '…', silent: '?', suspect: '?', dead: '✕', left: '○' } as const
/** Space between two labels that fill their cells, px. */
const LABEL_GAP = 6
const NAME_BELOW = 17
const NOTE_BELOW = 15
/** Must match the fonts in picture.css. */
const FONTS = { name: '600 13px', note: '12px' } as const

interface NodeMarkProps {
  readonly node: GraphNode
  readonly position: Position
  readonly cell: Cell
  readonly isSelected: boolean
  /** The line being dragged would isolate this node. */
  readonly wouldBeIsolated: boolean
  /** The keyboard reaches one node with Tab, and the others from there with the arrow keys. */
  readonly isTabStop: boolean
  readonly listeners: SVGAttributes<SVGGElement>
}

export function NodeMark({
  node,
  position,
  cell,
  isSelected,
  wouldBeIsolated,
  isTabStop,
  listeners,
}: NodeMarkProps): JSX.Element {
  const { name, condition, keys, leases, notes } = node
  const { radius, width, height, notesMax } = cell
  const isLarge = notesMax > 1
  const marks = [condition === 'up' ? '' : 'faded', isSelected ? 'selected' : '', wouldBeIsolated ? 'isolated' : '']
  return (
    <g
      role="option"
      aria-selected={isSelected}
      aria-label={summaryOf(node)}
      tabindex={isTabStop ? 0 : -1}
      class={`node ${marks.join(' ')}`}
      transform={`translate(${position.x} ${position.y})`}
      {...listeners}
    >
      <rect class="cell" x={-width / 2} y={-radius} width={width} height={height} />
      <circle class="halo" r={radius + 5} />
      <circle class="disc" r={radius} />
      {condition === 'up' && isLarge && keys !== undefined ? (
        <>
          <text y="1" class="sign">
            {shortCount(keys)}
          </text>
          <text y="13" class="unit">
            {keys === 1 ? 'key' : 'keys'}
          </text>
        </>
      ) : (
        <text y="5" class="sign">
          {SIGNS[condition]}
        </text>
      )}
      {leases.length > 0 && (
        <text class="flag" x={radius + 6} y={6 - radius}>
          ⚑
        </text>
      )}
      {isSelected && (
        <text class="flag" x={-radius - 6} y={6 - radius}>
          ✓
        </text>
      )}
      {[name, ...notes.slice(0, notesMax)].map((text, row) => (
        <Label key={row} text={text} row={row} cell={cell} />
      ))}
    </g>
  )
}

/** A label whose background hides the links behind it. Row 0 is the name, and later rows are notes. */
function Label({ text, row, cell }: { readonly text: string; readonly row: number; readonly cell: Cell }): JSX.Element {
  const kind = row === 0 ? 'name' : 'note'
  const y = cell.radius + NAME_BELOW + NOTE_BELOW * row
  const shown = truncate(text, cell.width - LABEL_GAP, (part) => widthOf(part, FONTS[kind]))
  const width = widthOf(shown, FONTS[kind]) + LABEL_GAP
  return (
    <>
      <rect class="plate" x={-width / 2} y={y - 11} width={width} height={NOTE_BELOW} />
      <text class={kind} y={y}>
        {shown}
      </text>
    </>
  )
}

/** A one-line summary of a node. */
export function summaryOf({ name, notes, facts }: GraphNode): string {
  return `${name}: ${[...notes, ...facts].join(', ')}`
}

const ruler = document.createElement('canvas').getContext('2d')

function widthOf(text: string, font: string): number {
  if (ruler === null) return 0
  ruler.font = `${font} system-ui, sans-serif`
  return ruler.measureText(text).width
}

function shortCount(count: number): string {
  return count.toLocaleString('en-US', { notation: 'compact' })
}
