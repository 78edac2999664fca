/** Draws the cluster diagram. A click selects a node. In the demo, dragging a line partitions the network. */

import type { JSX, TargetedKeyboardEvent } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { ClusterGraph } from './cluster-graph.ts'
import { cutOff } from './cut-line.ts'
import { type Frame, type Line, layOut, type Position } from './layout.ts'
import { NodeMark } from './node-mark.tsx'
import { useAnimatedPositions } from './use-animated-positions.ts'
import { useCutLine } from './use-cut-line.ts'
import { WriteDots } from './write-dots.tsx'

const STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }

interface DrawingProps {
  readonly graph: ClusterGraph
  /** px */
  readonly width: number
  /** The time of each node's latest write, Unix ms. It comes from a watch, so it may be newer than the graph. */
  readonly writes: ReadonlyMap<string, number>
  readonly selected: readonly string[]
  /** Selects or deselects a node. */
  readonly toggle: (name: string) => void
  /** The node whose links are highlighted. */
  readonly highlighted: string | undefined
  /** Reports the node that is hovered or focused. */
  readonly setHovered: (name: string | undefined) => void
  /** Called with the nodes that a dragged line isolates; `undefined` without fault injection. */
  readonly cut: ((names: readonly string[]) => void) | undefined
}

export function Drawing({
  graph,
  width,
  writes,
  selected,
  toggle,
  highlighted,
  setHovered,
  cut,
}: DrawingProps): JSX.Element {
  const layout = useMemo(() => layOut(graph.sides, width), [graph, width])
  const positions = useAnimatedPositions(layout.positions)
  const positionOf = (name: string): Position => positions.get(name) as Position
  const sides = graph.sides.map((side) => side.map(({ name }) => name))
  const { line, listeners } = useCutLine((drawn) => cut?.(cutOff(drawn, sides, positions)))
  const isolated = line === undefined ? [] : cutOff(line, sides, positions)
  const nodes = graph.sides.flat()
  const [focused, setFocused] = useState<string>()
  const tabStop = nodes.some(({ name }) => name === focused) ? focused : nodes[0]?.name
  return (
    <div role="listbox" aria-label="Nodes of the cluster" aria-multiselectable="true" tabIndex={-1}>
      <svg
        role="presentation"
        width={width}
        height={layout.height}
        class={cut === undefined ? undefined : 'breakable'}
        {...(cut === undefined ? {} : listeners)}
      >
        {layout.frames.map(zoneMark)}
        {graph.links
          .map(([one, other]) => ({ one, other, isHighlighted: one === highlighted || other === highlighted }))
          .filter(({ isHighlighted }) => layout.showsAllLinks || isHighlighted)
          .map(({ one, other, isHighlighted }) => (
            <Stroke
              key={`${one} ${other}`}
              kind={isHighlighted ? 'link near' : 'link'}
              from={positionOf(one)}
              to={positionOf(other)}
            />
          ))}
        {layout.trunks.map((trunk) => (
          <Stroke key={JSON.stringify(trunk)} kind="link trunk" {...trunk} />
        ))}
        {layout.dividers.map((mark) => (
          <Divider key={JSON.stringify(mark)} {...mark} />
        ))}
        <WriteDots sides={graph.sides} positions={layout.positions} writes={writes} radius={layout.cell.radius / 4} />
        {nodes.map((node) => (
          <NodeMark
            key={node.name}
            node={node}
            position={positionOf(node.name)}
            cell={layout.cell}
            isSelected={selected.includes(node.name)}
            wouldBeIsolated={isolated.includes(node.name)}
            isTabStop={node.name === tabStop}
            listeners={{
              onClick: () => toggle(node.name),
              onKeyDown: (event) => press(event, () => toggle(node.name)),
              onFocus: () => {
                setFocused(node.name)
                setHovered(node.name)
              },
              onBlur: () => setHovered(undefined),
              onPointerEnter: () => setHovered(node.name),
              // Every tap ends with this event, which must not clear the highlight.
              onPointerLeave: ({ pointerType }) => pointerType !== 'touch' && setHovered(undefined),
            }}
          />
        ))}
        {line !== undefined && <Stroke kind="drag-line" {...line} />}
      </svg>
    </div>
  )
}

/** Space and Enter select a node, and the arrow keys move the focus. */
function press(event: TargetedKeyboardEvent<SVGGElement>, toggle: () => void): void {
  const { key, currentTarget } = event
  const step = STEPS[key]
  if (key === ' ' || key === 'Enter') toggle()
  else if (step === undefined) return
  else {
    const options = [...(currentTarget.parentNode?.querySelectorAll<SVGGElement>('[role=option]') ?? [])]
    options[(options.indexOf(currentTarget) + step + options.length) % options.length]?.focus()
  }
  // The page would scroll.
  event.preventDefault()
}

function zoneMark({ title, corner, width, height }: Frame): JSX.Element {
  return (
    <g key={title + corner.x + corner.y} class="zone">
      <rect {...corner} width={width} height={height} rx="8" />
      <text x={corner.x + 10} y={corner.y + 17}>
        {title}
      </text>
    </g>
  )
}

function Stroke({ kind, from, to }: Line & { readonly kind?: string }): JSX.Element {
  return <line class={kind} x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
}

function Divider({ from, to }: Line): JSX.Element {
  return (
    <g class="cut">
      <Stroke from={from} to={to} />
      <text x={(from.x + to.x) / 2} y={(from.y + to.y) / 2 + 5}>
        partition
      </text>
    </g>
  )
}
