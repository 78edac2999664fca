/** The cluster diagram with the latest writes, and the fault controls of the demo cluster. */

import type { JSX } from 'preact'
import { useContext, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { nameOf } from '../core/model/origin.ts'
import { ClusterControls, useCommands } from './cluster-controls.tsx'
import { keysLink } from './parts/route.ts'
import { type ClusterAnswer, SETTINGS } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'
import { type Change, useChanges } from './parts/use-changes.ts'
import { Access } from './parts/use-client.ts'
import { graphOf } from './picture/cluster-graph.ts'
import { Drawing } from './picture/drawing.tsx'
import { summaryOf } from './picture/node-mark.tsx'

const canInjectFaults = SETTINGS.controls !== undefined

/** Only the demo watches all keys. That is too expensive in production, because a watch transfers whole values. */
const useLatestChanges: () => readonly Change[] = canInjectFaults ? () => useChanges('', false).changes : () => []

export function ClusterPicture({ nodes }: Pick<ClusterAnswer, 'nodes'>): JSX.Element {
  const changes = useLatestChanges()
  const container = useRef<HTMLDivElement>(null)
  const width = useWidth(container)
  const graph = useMemo(() => graphOf(nodes), [nodes])
  const [hovered, setHovered] = useState<string>()
  const [selected, setSelected] = useState<readonly string[]>([])
  const commands = useCommands(graph)
  const { node: own } = useContext(Access)
  const toggle = (name: string): void =>
    setSelected(selected.includes(name) ? selected.filter((other) => other !== name) : [...selected, name])
  const cut = (names: readonly string[]): void => {
    if (names.length > 0) commands.send({ do: 'cut', nodes: names })
    else commands.refuse('No partition was created: the line must pass between connected nodes.')
  }
  const highlighted = hovered ?? selected.at(-1)
  const node = graph.sides.flat().find(({ name }) => name === highlighted)
  const [latest] = changes
  return (
    <section class="picture">
      <div ref={container}>
        {width > 0 && (
          <Drawing
            {...{ graph, width, selected, toggle, highlighted, setHovered }}
            writes={latestWrites(changes)}
            cut={canInjectFaults ? cut : undefined}
          />
        )}
      </div>
      {canInjectFaults && (
        <ClusterControls
          commands={commands}
          selected={selected}
          canCut={selected.length > 0 && selected.length < nodes.length}
        />
      )}
      <p class="quiet">
        {node === undefined ? 'Select a node to see its connections and statistics.' : summaryOf(node)}
        <span class="keyboard"> (Arrow keys move, Space selects.)</span>
      </p>
      {latest !== undefined && (
        <p class="quiet">
          Latest write seen by {own}:{' '}
          <a href={keysLink('', latest.key)}>
            <SafeText text={latest.key} />
          </a>
          , written at {nameOf(latest.version.origin)}
        </p>
      )}
    </section>
  )
}

/** The time of the newest write of each author, Unix ms. */
function latestWrites(changes: readonly Change[]): ReadonlyMap<string, number> {
  return new Map(changes.toReversed().map(({ version }) => [nameOf(version.origin), unixMsFromHlc(version.time)]))
}

/** The width of an element, px; 0 before the first measurement. */
function useWidth(container: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const { current } = container
    if (current === null) return
    // The width is 0 while another tab is open.
    const measure = (): void => setWidth((former) => current.clientWidth || former)
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(current)
    return () => observer.disconnect()
  }, [])
  return width
}
