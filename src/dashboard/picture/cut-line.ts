/** Finds the nodes that a line across the picture cuts off. */

import type { Line, Position } from './layout.ts'

/**
 * If the line crosses a link of a side, its infinite extension splits that side in two. Returns the nodes in the
 * smaller part of each split side.
 */
export function cutOff(
  line: Line,
  sides: readonly (readonly string[])[],
  positions: ReadonlyMap<string, Position>,
): readonly string[] {
  return sides.flatMap((side) => {
    const placed = side.flatMap((name) => {
      const position = positions.get(name)
      return position === undefined ? [] : [{ name, position }]
    })
    const isCrossed = placed.some((one) =>
      placed.some((other) => areCrossing(line, { from: one.position, to: other.position })),
    )
    if (!isCrossed) return []
    const left = placed.filter(({ position }) => isLeftOf(line, position))
    const right = placed.filter(({ position }) => !isLeftOf(line, position))
    return (left.length < right.length ? left : right).map(({ name }) => name)
  })
}

function areCrossing(one: Line, other: Line): boolean {
  return isLeftOf(one, other.from) !== isLeftOf(one, other.to) && isLeftOf(other, one.from) !== isLeftOf(other, one.to)
}

function isLeftOf({ from, to }: Line, { x, y }: Position): boolean {
  return (to.x - from.x) * (y - from.y) < (to.y - from.y) * (x - from.x)
}
