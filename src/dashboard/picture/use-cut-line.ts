/** Follows the mouse, a pen or a finger that draws a line across the picture. */

import type { SVGAttributes, TargetedPointerEvent } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type { Line, Position } from './layout.ts'

/** A shorter movement is a click, px. */
const LENGTH_MIN = 12

interface CutLine {
  /** `undefined` unless a drag is in progress. */
  readonly line: Line | undefined
  readonly listeners: SVGAttributes<SVGSVGElement>
}

/** Calls `done` when a line is complete. */
export function useCutLine(done: (line: Line) => void): CutLine {
  const begin = useRef<Position | undefined>(undefined)
  const [line, setLine] = useState<Line>()
  const stop = (): void => {
    begin.current = undefined
    setLine(undefined)
  }
  return {
    line,
    listeners: {
      onPointerDown: (event) => {
        if (event.isPrimary && event.button === 0) begin.current = positionOf(event)
      },
      onPointerMove: (event) => {
        const from = begin.current
        if (from === undefined) return
        // The button was released outside of the picture.
        if (event.buttons === 0) return stop()
        const to = positionOf(event)
        if (line === undefined && Math.hypot(to.x - from.x, to.y - from.y) < LENGTH_MIN) return
        event.currentTarget.setPointerCapture(event.pointerId)
        setLine({ from, to })
      },
      onPointerUp: () => {
        if (line !== undefined) done(line)
        stop()
      },
      onPointerCancel: stop,
    },
  }
}

function positionOf({ clientX, clientY, currentTarget }: TargetedPointerEvent<SVGSVGElement>): Position {
  const { left, top } = currentTarget.getBoundingClientRect()
  return { x: clientX - left, y: clientY - top }
}
