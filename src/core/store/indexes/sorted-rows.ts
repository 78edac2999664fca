/**
 * A list of rows sorted by a number, such as a time or a score, with a comparator to break ties. The rows are stored in
 * blocks of bounded size, so a change moves only the rows of one block. Rows that arrive in order fill the blocks
 * sequentially. The rank of a row is the number of rows before it, which is computed by summing the lengths of the few
 * blocks.
 */

const BLOCK_ROWS_MAX = 512
const BLOCK_ROWS_MIN = 8
/** Two neighbouring blocks with no more rows than this are joined. */
const JOINED_ROWS_MAX: number = BLOCK_ROWS_MAX / 2
const INDEX_BITS = 10
const INDEX_MASK: number = 2 ** INDEX_BITS - 1

/** A block and an index in it, as one number. It is valid until the next change. */
type Position = number

/** Breaks a tie between a row and a search probe. Negative if the row sorts first. */
type Compare<Probe> = (row: number, probe: Probe) => number

interface Block {
  /** May have extra capacity beyond `length`. */
  rows: Uint32Array
  length: number
  /** `list` has returned a view of `rows`, so they are copied on write. Appending does not affect such views. */
  isListed: boolean
}

export class SortedRows {
  size = 0
  readonly #numberOf: (row: number) => number
  readonly #compare: Compare<number>
  /** No block is empty. */
  readonly #blocks: Block[] = []
  /** The sort number of each block's first row. Reading it from the record would cost a cache miss per search step. */
  readonly #starts: number[] = []
  /** No row has a greater number. */
  #greatest = Number.NEGATIVE_INFINITY

  constructor(numberOf: (row: number) => number, compare: Compare<number> = byRow) {
    this.#numberOf = numberOf
    this.#compare = compare
  }

  /** The first row, and the last; 0 if there is none. */
  get first(): number {
    return this.#blocks[0]?.rows[0] ?? 0
  }

  get last(): number {
    const block = this.#blocks.at(-1)
    return block?.rows[block.length - 1] ?? 0
  }

  /** Adds a row with this sort number, replacing one that compares equal. Returns the replaced row, or −1. */
  put(row: number, number = 0): number {
    const last = this.#blocks.at(-1)
    const isGreatest = number > this.#greatest
    if (isGreatest) this.#greatest = number
    if (
      last === undefined ||
      isGreatest ||
      this.#order(last.rows[last.length - 1] ?? 0, number, row, this.#compare) < 0
    ) {
      this.#append(row, number)
      return -1
    }
    const at = this.#blockOf(number, row, this.#compare)
    const block = this.#blocks[at] ?? last
    const index = this.#indexIn(block, number, row, this.#compare)
    const former = this.#equalAt(block, index, number, row)
    if (former >= 0) ownRows(block)[index] = row
    else this.#insert(block, index, row)
    if (index === 0) this.#starts[at] = number
    if (block.length > BLOCK_ROWS_MAX) this.#split(block, at)
    return former
  }

  /** Removes the row that was added with this number, or an equal one. Returns it; −1 if there was none. */
  remove(row: number, number = 0): number {
    const at = this.#blockOf(number, row, this.#compare)
    const block = this.#blocks[at]
    if (block === undefined) return -1
    const found = indexOf(block, row)
    const index = found >= 0 ? found : this.#indexIn(block, number, row, this.#compare)
    const removed = found >= 0 ? row : this.#equalAt(block, index, number, row)
    if (removed < 0) return -1
    ownRows(block).copyWithin(index, index + 1, block.length)
    block.length--
    this.size--
    if (block.length === 0) this.#drop(at)
    else {
      if (index === 0) this.#starts[at] = this.#numberOf(block.rows[0] ?? 0)
      this.#join(at)
      if (at > 0) this.#join(at - 1)
    }
    return removed
  }

  /** The position of the row that was added with this number; −1 if it is not here. */
  find(row: number, number: number): Position {
    const at = this.#blockOf(number, row, this.#compare)
    const index = indexOf(this.#blocks[at], row)
    return index < 0 ? -1 : (at << INDEX_BITS) + index
  }

  /** The position of the first row that does not sort before the probe. */
  seek<Probe>(number: number, probe: Probe, compare: Compare<Probe>): Position {
    const at = this.#blockOf(number, probe, compare)
    const block = this.#blocks[at]
    return block === undefined ? 0 : (at << INDEX_BITS) + this.#indexIn(block, number, probe, compare)
  }

  /** The position of the first row with a greater number. */
  seekAbove(number: number): Position {
    return this.seek(number, undefined, () => -1)
  }

  seekRank(rank: number): Position {
    const blocks = this.#blocks
    let [at, index] = [0, rank]
    if (2 * rank < this.size) while (index >= (blocks[at]?.length ?? 0)) index -= blocks[at++]?.length ?? 0
    else for (at = blocks.length, index -= this.size; index < 0;) index += blocks[--at]?.length ?? 0
    return (at << INDEX_BITS) + index
  }

  rankAt(position: Position): number {
    const [blocks, at] = [this.#blocks, position >> INDEX_BITS]
    const isLow = 2 * at < blocks.length
    let rows = 0
    for (let i = isLow ? 0 : at; i < (isLow ? at : blocks.length); i++) rows += blocks[i]?.length ?? 0
    return (isLow ? rows : this.size - rows) + (position & INDEX_MASK)
  }

  /** Visits the rows from a position, forwards or backwards, until `visit` returns false. */
  walk(position: Position, reverse: boolean, visit: (row: number) => boolean): void {
    const by = reverse ? -1 : 1
    let [at, index] = [position >> INDEX_BITS, position & INDEX_MASK]
    for (let block = this.#blocks[at]; block !== undefined; block = this.#blocks[at]) {
      for (; index >= 0 && index < block.length; index += by) if (!visit(block.rows[index] ?? 0)) return
      at += by
      index = reverse ? (this.#blocks[at]?.length ?? 0) - 1 : 0
    }
  }

  /** The rows from a position onwards. Later changes do not modify the returned arrays. */
  list(position: Position = 0): Uint32Array[] {
    const parts = this.#blocks.slice(position >> INDEX_BITS).map((block, at) => {
      block.isListed = true
      return block.rows.subarray(at === 0 ? position & INDEX_MASK : 0, block.length)
    })
    return parts.filter(({ length }) => length > 0)
  }

  #order<Probe>(row: number, number: number, probe: Probe, compare: Compare<Probe>): number {
    const own = this.#numberOf(row)
    return own === number ? compare(row, probe) : own - number
  }

  #equalAt({ rows, length }: Block, index: number, number: number, row: number): number {
    const other = rows[index] ?? 0
    return index < length && this.#order(other, number, row, this.#compare) === 0 ? other : -1
  }

  /** The index of the block that contains, or would contain, the probe. */
  #blockOf<Probe>(number: number, probe: Probe, compare: Compare<Probe>): number {
    let low = 0
    let high = this.#starts.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const start = this.#starts[middle] ?? 0
      if (start === number ? compare(this.#blocks[middle]?.rows[0] ?? 0, probe) <= 0 : start < number) low = middle + 1
      else high = middle
    }
    return Math.max(0, low - 1)
  }

  /** The index of the first row in the block that does not sort before the probe. */
  #indexIn<Probe>({ rows, length }: Block, number: number, probe: Probe, compare: Compare<Probe>): number {
    let low = 0
    let high = length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#order(rows[middle] ?? 0, number, probe, compare) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  #append(row: number, number: number): void {
    const last = this.#blocks.at(-1)
    if (last !== undefined && last.length < BLOCK_ROWS_MAX) this.#insert(last, last.length, row)
    else {
      this.#blocks.push({ rows: Uint32Array.of(row), length: 1, isListed: false })
      this.#starts.push(number)
      this.size++
    }
  }

  #insert(block: Block, index: number, row: number): void {
    if (block.length === block.rows.length) {
      const rows = new Uint32Array(Math.min(BLOCK_ROWS_MAX + 1, Math.max(BLOCK_ROWS_MIN, 2 * block.length)))
      rows.set(block.rows)
      block.rows = rows
      block.isListed = false
    }
    // Most rows are appended, and an empty `copyWithin` would cost more than the rest of this method.
    if (index < block.length) ownRows(block).copyWithin(index + 1, index, block.length)
    block.rows[index] = row
    block.length++
    this.size++
  }

  #split(block: Block, at: number): void {
    const rows = ownRows(block).slice(BLOCK_ROWS_MAX / 2, block.length)
    block.length = BLOCK_ROWS_MAX / 2
    this.#blocks.splice(at + 1, 0, { rows, length: rows.length, isListed: false })
    this.#starts.splice(at + 1, 0, this.#numberOf(rows[0] ?? 0))
  }

  /** Joins this block and the next when both are short. Otherwise single old rows could keep many blocks. */
  #join(at: number): void {
    const block = this.#blocks[at]
    const next = this.#blocks[at + 1]
    if (block === undefined || next === undefined || block.length + next.length > JOINED_ROWS_MAX) return
    const rows = new Uint32Array(block.length + next.length)
    rows.set(block.rows.subarray(0, block.length))
    rows.set(next.rows.subarray(0, next.length), block.length)
    block.rows = rows
    block.length = rows.length
    block.isListed = false
    this.#drop(at + 1)
  }

  #drop(at: number): void {
    this.#blocks.splice(at, 1)
    this.#starts.splice(at, 1)
  }
}

function byRow(row: number, other: number): number {
  return row - other
}

/**
 * Returns −1 if the row is absent. A native scan of the block is faster than a binary search that reads nine records.
 */
function indexOf(block: Block | undefined, row: number): number {
  const index = block?.rows.indexOf(row) ?? -1
  return index < (block?.length ?? 0) ? index : -1
}

/** Returns the rows of the block for modification, copying them first if `list` has exposed them. */
function ownRows(block: Block): Uint32Array {
  if (block.isListed) block.rows = block.rows.slice()
  block.isListed = false
  return block.rows
}
