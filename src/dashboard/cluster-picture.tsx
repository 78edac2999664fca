/** The picture of the cluster with the latest writes, and in a local cluster the controls that break it. */

import type { JSX } from 'preact'
import { useContext, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { nameOf } from '../core/model/origin.ts'
import { ClusterControls, useOrders } from './cluster-controls.tsx'
import { keysLink } from './parts/route.ts'
import { type ClusterAnswer, SETTINGS } from './parts/server-call.ts'
import { Shown } from './parts/table.tsx'
import { type Change, useChanges } from './parts/use-changes.ts'
import { Access } from './parts/use-client.ts'
import { graphOf } from './picture/cluster-graph.ts'
import { Drawing } from './picture/drawing.tsx'
import { wordsOf } from './picture/node-mark.tsx'

const canBreak = SETTINGS.controls !== undefined

/** Shows each write at once in a local cluster. To others that would cost more: a node reads whole values for a watch. */
const useLatestChanges: () => readonly Change[] = canBreak ? () => useChanges('', false).changes : () => []

export function ClusterPicture({ nodes }: Pick<ClusterAnswer, 'nodes'>): JSX.Element {
  const changes = useLatestChanges()
  const place = useRef<HTMLDivElement>(null)
  const width = useWidth(place)
  const graph = useMemo(() => graphOf(nodes), [nodes])
  const [pointed, point] = useState<string>()
  const [chosen, setChosen] = useState<readonly string[]>([])
  const orders = useOrders()
  const { node: own } = useContext(Access)
  const choose = (name: string): void =>
    setChosen(chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name])
  const cut = (names: readonly string[]): void => {
    if (names.length > 0) orders.give({ do: 'cut', nodes: names })
    else orders.refuse('Nothing is cut: the line must pass between nodes that see each other.')
  }
  const shown = pointed ?? chosen.at(-1)
  const node = graph.sides.flat().find(({ name }) => name === shown)
  const [latest] = changes
  return (
    <section class="picture">
      <div ref={place}>
        {width > 0 && (
          <Drawing
            {...{ graph, width, chosen, choose, shown, point }}
            writes={latestWrites(changes)}
            cut={canBreak ? cut : undefined}
          />
        )}
      </div>
      {canBreak && (
        <ClusterControls orders={orders} chosen={chosen} canCut={chosen.length > 0 && chosen.length < nodes.length} />
      )}
      <p class="quiet">
        {node === undefined ? 'Select a node to see its connections and statistics.' : wordsOf(node)}
        <span class="keyboard"> (Arrows move, Space chooses.)</span>
      </p>
      {latest !== undefined && (
        <p class="quiet">
          Latest write that {own} knows of:{' '}
          <a href={keysLink('', latest.key)}>
            <Shown text={latest.key} />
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
function useWidth(place: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const { current } = place
    if (current === null) return
    // While another part of the page is open, the element has no width.
    const measure = (): void => setWidth((former) => current.clientWidth || former)
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(current)
    return () => observer.disconnect()
  }, [])
  return width
}
