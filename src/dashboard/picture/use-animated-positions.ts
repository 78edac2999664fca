/** Animates nodes to their new positions, so that a change of the layout is easy to follow. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Position } from './layout.ts'

type Positions = ReadonlyMap<string, Position>

const ANIMATION_MS = 500

export function allowsMotion(): boolean {
  return !matchMedia('(prefers-reduced-motion: reduce)').matches
}

/** Returns the current position of each node on its way to `target`. */
export function useAnimatedPositions(target: Positions): Positions {
  const [shown, setShown] = useState(target)
  const latest = useRef(target)
  useLayoutEffect(() => {
    const from = latest.current
    const beginMs = performance.now()
    const step = (nowMs: number): void => {
      const share = Math.min(1, Math.max(0, (nowMs - beginMs) / ANIMATION_MS))
      latest.current = between(from, target, share * share * (3 - 2 * share))
      setShown(latest.current)
      if (share < 1) frame = requestAnimationFrame(step)
    }
    let frame = 0
    step(allowsMotion() ? beginMs : Number.POSITIVE_INFINITY)
    return () => cancelAnimationFrame(frame)
  }, [JSON.stringify([...target])])
  return between(shown, target, 0)
}

/** New nodes appear directly at their target. */
function between(from: Positions, to: Positions, share: number): Positions {
  return new Map(
    [...to].map(([name, end]) => {
      const begin = from.get(name) ?? end
      return [name, { x: begin.x + share * (end.x - begin.x), y: begin.y + share * (end.y - begin.y) }]
    }),
  )
}
