/** Animates replication as dots that move from the writing node to every node that it can reach. */

import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { ClusterGraph } from './cluster-graph.ts'
import type { Line, Position } from './layout.ts'
import { allowsMotion } from './use-animated-positions.ts'

const ANIMATION_MS = 700
/** More dots at once would hide the nodes. */
const DOTS_MAX = 80

interface WriteDotsProps extends Pick<ClusterGraph, 'sides'> {
  readonly positions: ReadonlyMap<string, Position>
  /** The time of the latest write of each author, Unix ms. It may be newer than the one in the graph. */
  readonly writes: ReadonlyMap<string, number>
  /** The radius of a dot, px. */
  readonly radius: number
}

/** When a partition heals, dots also move to the nodes that have become reachable. */
export function WriteDots({ sides, positions, writes, radius }: WriteDotsProps): JSX.Element {
  // Writes from before the page was opened are not animated.
  const isMounted = useRef(false)
  useEffect(() => {
    isMounted.current = true
  }, [])
  const dots = sides
    .flatMap((side) => {
      const up = side.filter(({ condition }) => condition === 'up')
      return up.flatMap(({ name: author, lastWriteMs = 0 }) => {
        const writtenMs = Math.max(lastWriteMs, writes.get(author) ?? 0)
        return up.filter(({ name }) => name !== author).map(({ name: receiver }) => ({ author, receiver, writtenMs }))
      })
    })
    .filter(({ writtenMs }) => writtenMs > 0)
    .sort((one, other) => other.writtenMs - one.writtenMs)
    .slice(0, DOTS_MAX)
  return (
    <>
      {dots.map(({ author, receiver, writtenMs }) => (
        <WriteDot
          key={`${author} ${receiver}`}
          from={positions.get(author) as Position}
          to={positions.get(receiver) as Position}
          writtenMs={writtenMs}
          isNew={isMounted.current}
          radius={radius}
        />
      ))}
    </>
  )
}

interface WriteDotProps extends Line {
  readonly writtenMs: number
  readonly isNew: boolean
  readonly radius: number
}

/** Animates one write, and ignores further writes until the animation has ended. */
function WriteDot({ from, to, writtenMs, isNew, radius }: WriteDotProps): JSX.Element {
  const element = useRef<SVGCircleElement>(null)
  useLayoutEffect(() => {
    const dot = element.current
    if (dot === null || !isNew || !allowsMotion() || dot.getAnimations().length > 0) return
    const transform = [from, to].map(({ x, y }) => `translate(${x}px, ${y}px)`)
    dot.animate({ transform, opacity: [1, 1] }, { duration: ANIMATION_MS, easing: 'ease-in-out' })
  }, [writtenMs])
  return <circle ref={element} class="write" r={radius} opacity="0" />
}
