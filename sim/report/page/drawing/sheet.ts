/**
 * Collects SVG paths and labels. Each shape has a `look`, which is a list of CSS classes from `style.ts`. Shapes with
 * the same look share one path, so even a large run needs few DOM elements. Labels never overlap; earlier ones take
 * precedence.
 */

import { widthOf } from '../board/fault-rows.ts'
import type { Segment } from '../board/lanes.ts'

/** More labels would be unreadable, and each is compared with all earlier ones. */
const LABELS_MOST = 400
const LABEL_HEIGHT_PX = 14

interface Label {
  readonly look: string
  readonly text: string
  readonly x: number
  readonly y: number
}

export class Sheet {
  /** CSS classes → path data. Paths are painted in the order of their first use. */
  readonly paths: Map<string, Set<string>> = new Map()
  readonly labels: Label[] = []

  add(look: string, shape: string): this {
    this.paths.set(look, (this.paths.get(look) ?? new Set<string>()).add(shape))
    return this
  }

  /** Adds a label that starts at `x` and is centred on `y`, if that area is free. Returns whether it did. */
  label(look: string, text: string, x: number, y: number): boolean {
    const overlaps = (other: Label): boolean =>
      Math.abs(other.y - y) < LABEL_HEIGHT_PX && other.x < x + widthOf(text) && x < other.x + widthOf(other.text)
    if (this.labels.length >= LABELS_MOST || this.labels.some(overlaps)) return false
    this.place(look, text, x, y)
    return true
  }

  /** Adds a label for which the layout has reserved room. */
  place(look: string, text: string, x: number, y: number): void {
    this.labels.push({ look, text, x, y })
  }
}

export function line({ x0, y0, x1, y1 }: Segment): string {
  return `M${x0} ${y0}L${x1} ${y1}`
}

/** A vertical line, aligned with the pixel grid. */
export function upright(x: number, top: number, bottom: number): string {
  return `M${Math.round(x) + 0.5} ${top}V${bottom}`
}

/** A box along a horizontal segment, at least 2 px wide. */
export function box({ x0, x1, y0 }: Omit<Segment, 'y1'>, height: number): string {
  return `M${Math.round(x0)} ${y0 - height / 2}h${Math.max(Math.round(x1 - x0), 2)}v${height}H${Math.round(x0)}z`
}

export function disc(x: number, y: number, r: number): string {
  return `M${x - r} ${y}a${r} ${r} 0 0 1 ${2 * r} 0a${r} ${r} 0 0 1 ${-2 * r} 0z`
}

/** Looks as large as a disc of radius `r`. */
export function diamond(x: number, y: number, r: number): string {
  const d = r * 1.3
  return `M${x} ${y - d}l${d} ${d}l${-d} ${d}l${-d} ${-d}z`
}

export function cross(x: number, y: number): string {
  return `M${x - 3.5} ${y - 3.5}l7 7m0 -7l-7 7`
}

/** A triangle that points down at this place. */
export function flag(x: number, y: number): string {
  return `M${x} ${y}l-4 -7h8z`
}

export function arrowHead({ x0, y0, x1, y1 }: Segment): string {
  const angle = Math.atan2(y0 - y1, x0 - x1)
  const corner = (turn: number): string => `L${x1 + 6.5 * Math.cos(angle + turn)} ${y1 + 6.5 * Math.sin(angle + turn)}`
  return `M${x1} ${y1}${corner(0.4)}${corner(-0.4)}z`
}
