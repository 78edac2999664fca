/**
 * Lays out the diagram, in pixels. Each node has a cell for its disc and labels. Cells never overlap or leave the
 * diagram, so labels do not either.
 */

import { byName, type GraphNode } from './cluster-graph.ts'

export interface Position {
  readonly x: number
  readonly y: number
}

export interface Line {
  readonly from: Position
  readonly to: Position
}

/** The outline around the nodes of one zone. */
export interface Frame {
  readonly title: string
  readonly corner: Position
  readonly width: number
  readonly height: number
}

export interface Cell {
  readonly width: number
  readonly height: number
  /** The radius of the disc, which touches the upper edge of the cell. */
  readonly radius: number
  /** The number of labels that fit below the name. */
  readonly notesMax: number
}

/** A part of the diagram, with coordinates relative to its upper left corner. */
interface Block {
  readonly width: number
  readonly height: number
  /** The centres of the discs. */
  readonly positions: ReadonlyMap<string, Position>
  readonly frames: readonly Frame[]
  /** Lines between the sides of a partition. */
  readonly dividers: readonly Line[]
  /** Lines that stand for all links between hubs and shops. */
  readonly trunks: readonly Line[]
}

export interface Layout extends Block {
  readonly cell: Cell
  /** There is room for all links on a ring, and in a star whose shops fit into one row. */
  readonly showsAllLinks: boolean
}

type Placed = Pick<GraphNode, 'name' | 'zone'> & Partial<Pick<GraphNode, 'isShop'>>

/** Larger clusters are laid out in rows. */
const RING_NODES_MAX = 7
const RING_CELL = { width: 136, height: 100, radius: 24, notesMax: 2 }
/** With wider cells, the ring of seven nodes would be taller than the screen of a phone. */
const RING_CELL_SHARE = 0.28
/** Four cells fit across a phone. */
const ROW_CELL = { width: 82, height: 66, radius: 13, notesMax: 1 }
/** Three zones fit across a desktop page. */
const ZONE_WIDTH_MIN = 290
const HEIGHT_MIN = 280
const DIVIDER_GAP = 48
const FRAME_GAP = 14
/** Room for the links between hubs and shops. */
const STAR_GAP = 56
const FRAME_PADDING = 8
const FRAME_TITLE = 24

export function layOut(sides: readonly (readonly Placed[])[], width: number): Layout {
  const { cell, blocks, showsAllLinks } = isStar(sides.flat()) ? asStars(sides, width) : asPeers(sides, width)
  const whole = pack(blocks, width, DIVIDER_GAP, true)
  const height = Math.max(HEIGHT_MIN, whole.height)
  const centred = moved(whole, (width - whole.width) / 2, (height - whole.height) / 2)
  return { ...centred, width, height, cell, showsAllLinks }
}

/** One block for each side. */
interface Arrangement extends Pick<Layout, 'cell' | 'showsAllLinks'> {
  readonly blocks: readonly Block[]
}

function asPeers(sides: readonly (readonly Placed[])[], width: number): Arrangement {
  const isRing = sides.flat().length <= RING_NODES_MAX
  const cell = isRing ? { ...RING_CELL, width: Math.min(RING_CELL.width, width * RING_CELL_SHARE) } : ROW_CELL
  const hasZones = new Set(sides.flat().map(({ zone }) => zone)).size > 1
  const blocks = isRing
    ? inDrawnOrder(sides).map((side) => ring(side, cell, width))
    : sides.map((side) => (hasZones ? zonesOf(side, cell, width) : rows(side, cell, width)))
  return { cell, blocks, showsAllLinks: isRing }
}

function isStar(nodes: readonly Placed[]): boolean {
  return nodes.some(({ isShop }) => isShop === true)
}

function asStars(sides: readonly (readonly Placed[])[], width: number): Arrangement {
  const shops = sides.flat().filter(({ isShop }) => isShop).length
  const longestRow = Math.max(shops, sides.flat().length - shops)
  const fits = (cell: Cell): boolean => longestRow * cell.width + 2 * FRAME_PADDING <= width
  const cell = fits(RING_CELL) ? RING_CELL : ROW_CELL
  return { cell, blocks: sides.map((side) => star(side, cell, width, fits(cell))), showsAllLinks: fits(cell) }
}

/** Places the hubs above the shops. */
function star(nodes: readonly Placed[], cell: Cell, widthMax: number, isOneRow: boolean): Block {
  const groups = [
    { title: 'hubs', own: nodes.filter(({ isShop }) => !isShop) },
    { title: 'sites', own: nodes.filter(({ isShop }) => isShop) },
  ].filter(({ own }) => own.length > 0)
  const blocks = groups.map(({ title, own }) => {
    const columnsMin = isOneRow || title === 'hubs' ? own.length : 1
    return framed(rows(own, cell, widthMax - 2 * FRAME_PADDING, columnsMin), title)
  })
  const whole = pack(blocks, 0, STAR_GAP, false)
  const [upper, lower] = whole.frames
  if (isOneRow || upper === undefined || lower === undefined) return whole
  const x = whole.width / 2
  return { ...whole, trunks: [{ from: { x, y: upper.height }, to: { x, y: lower.corner.y } }] }
}

/**
 * The sides from left to right, or from top to bottom on a narrow screen. On a ring they are sorted by where their nodes
 * are without the partition, so that it moves them little.
 */
export function inDrawnOrder(sides: readonly (readonly Placed[])[]): readonly (readonly Placed[])[] {
  const all = sides.flat().sort(byName)
  if (all.length > RING_NODES_MAX || isStar(all)) return sides
  const { positions } = ring(all, RING_CELL, Number.POSITIVE_INFINITY)
  const leftOf = (side: readonly Placed[]): number =>
    side.reduce((sum, { name }) => sum + (positions.get(name)?.x ?? 0), 0) / side.length
  return sides
    .map((side) => (side.length === 2 ? side.toSorted((one, other) => leftOf([one]) - leftOf([other])) : side))
    .sort((one, other) => leftOf(one) - leftOf(other))
}

function ring(nodes: readonly Placed[], cell: Cell, widthMax: number): Block {
  const { length } = nodes
  const radius = length === 1 ? 0 : Math.min((widthMax - cell.width) / 2, 50 + 34 * length)
  // Two nodes are placed side by side. With more, the first is at the top.
  const begin = length === 2 ? Math.PI : -Math.PI / 2
  const placed = (height: number): readonly Position[] =>
    nodes.map((_, at) => {
      const angle = begin + (2 * Math.PI * at) / length
      return { x: radius * Math.cos(angle), y: height * Math.sin(angle) }
    })
  let height = radius * 0.7
  while (overlap(placed(height), cell)) height += 4
  return blockOf(nodes, placed(height), cell)
}

function overlap(positions: readonly Position[], { width, height }: Cell): boolean {
  return positions.some((one, at) =>
    positions.slice(at + 1).some((other) => Math.abs(one.x - other.x) < width && Math.abs(one.y - other.y) < height),
  )
}

function rows(nodes: readonly Placed[], cell: Cell, widthMax: number, columnsMin = 1): Block {
  const wanted = Math.max(columnsMin, Math.ceil(Math.sqrt(nodes.length * 2.5)))
  const columns = Math.max(1, Math.min(wanted, Math.floor(widthMax / cell.width)))
  const positions = nodes.map((_, at) => ({
    x: (at % columns) * cell.width,
    y: Math.floor(at / columns) * cell.height,
  }))
  return blockOf(nodes, positions, cell)
}

/** Moves the cells of these positions into the upper left corner. */
function blockOf(nodes: readonly Placed[], positions: readonly Position[], { width, height, radius }: Cell): Block {
  const [left, top] = [Math.min(...positions.map(({ x }) => x)), Math.min(...positions.map(({ y }) => y))]
  const placed = positions.map(({ x, y }) => ({ x: x - left + width / 2, y: y - top + radius }))
  return {
    width: Math.max(...placed.map(({ x }) => x)) + width / 2,
    height: Math.max(...placed.map(({ y }) => y)) + height - radius,
    positions: new Map(nodes.map(({ name }, at) => [name, placed[at] as Position])),
    frames: [],
    dividers: [],
    trunks: [],
  }
}

function zonesOf(nodes: readonly Placed[], cell: Cell, widthMax: number): Block {
  const zones = [...new Set(nodes.map(({ zone }) => zone))].sort()
  const columns = Math.max(1, Math.min(zones.length, Math.floor(widthMax / ZONE_WIDTH_MIN)))
  const blocks = zones.map((zone) => {
    const own = nodes.filter((node) => node.zone === zone)
    const inside = rows(own, cell, (widthMax + FRAME_GAP) / columns - FRAME_GAP - 2 * FRAME_PADDING)
    return framed(inside, zone === '' ? 'no zone' : zone)
  })
  return pack(blocks, widthMax, FRAME_GAP, false)
}

function framed(inside: Block, title: string): Block {
  const width = inside.width + 2 * FRAME_PADDING
  const height = inside.height + FRAME_TITLE + FRAME_PADDING
  const frame = { title, corner: { x: 0, y: 0 }, width, height }
  return { ...moved(inside, FRAME_PADDING, FRAME_TITLE), width, height, frames: [frame] }
}

/** Arranges blocks in rows that wrap at `widthMax`. With `isDivided`, partition lines separate them. */
function pack(blocks: readonly Block[], widthMax: number, gap: number, isDivided: boolean): Block {
  const lines: Block[][] = []
  for (const block of blocks) {
    const line = lines.at(-1)
    if (line !== undefined && widthOf([...line, block], gap) <= widthMax) line.push(block)
    else lines.push([block])
  }
  const width = Math.max(0, ...lines.map((line) => widthOf(line, gap)))
  const placed: Block[] = []
  const dividers: Line[] = []
  let top = 0
  for (const line of lines) {
    const height = Math.max(...line.map((block) => block.height))
    if (top > 0) dividers.push({ from: { x: 0, y: top - gap / 2 }, to: { x: width, y: top - gap / 2 } })
    let left = (width - widthOf(line, gap)) / 2
    for (const [at, block] of line.entries()) {
      const x = left - gap / 2
      if (at > 0) dividers.push({ from: { x, y: top }, to: { x, y: top + height } })
      placed.push(moved(block, left, top + (isDivided ? (height - block.height) / 2 : 0)))
      left += block.width + gap
    }
    top += height + gap
  }
  return {
    width,
    height: Math.max(0, top - gap),
    positions: new Map(placed.flatMap(({ positions }) => [...positions])),
    frames: placed.flatMap(({ frames }) => frames),
    dividers: isDivided ? dividers : [],
    trunks: placed.flatMap(({ trunks }) => trunks),
  }
}

function widthOf(line: readonly Block[], gap: number): number {
  return line.reduce((sum, { width }) => sum + width + gap, -gap)
}

function moved(block: Block, right: number, down: number): Block {
  const shift = ({ x, y }: Position): Position => ({ x: x + right, y: y + down })
  const shiftLine = ({ from, to }: Line): Line => ({ from: shift(from), to: shift(to) })
  return {
    ...block,
    positions: new Map([...block.positions].map(([name, position]) => [name, shift(position)])),
    frames: block.frames.map((frame) => ({ ...frame, corner: shift(frame.corner) })),
    dividers: block.dividers.map(shiftLine),
    trunks: block.trunks.map(shiftLine),
  }
}
