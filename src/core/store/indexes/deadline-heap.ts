/**
 * A priority queue of rows or other whole numbers by due time, as a binary heap in typed arrays. Items with equal times come
 * out in any order. The queue cannot find an item: an owner that cancels an item leaves it in, skips it when the queue
 * returns it, and calls `prune`. That keeps the queue at about twice the number of valid items. The owner defines the
 * unit of time.
 */

const PAGE_BITS = 10
const PAGE_SLOTS: number = 1 << PAGE_BITS
const PAGE_MASK: number = PAGE_SLOTS - 1
/** Slot 0 is unused, so that the two children of a slot are always in the same page. */
const ROOT = 1
const NO_TIMES: Float64Array = new Float64Array(0)
const NO_ITEMS: Uint32Array = new Uint32Array(0)
/** Stale items are not pruned below this size. */
const PRUNED_MIN = 1_024
/** Items that one `prune` checks. About half of them are stale. */
const PRUNE_CHECKS = 4

export class DeadlineHeap {
  /**
   * The due times as a heap: the parent of slot i is slot i / 2 and never later. They are stored in pages,
   * because copying a single array of millions of items would block the event loop.
   */
  readonly #times: Float64Array[] = []
  /** The item that is due at each of these times. */
  readonly #items: Uint32Array[] = []
  #size = 0
  /** The slot at which `prune` continues. */
  #next = ROOT

  get size(): number {
    return this.#size
  }

  add(at: number, item: number): void {
    if (this.#freeSlots <= 0) {
      this.#times.push(new Float64Array(PAGE_SLOTS))
      this.#items.push(new Uint32Array(PAGE_SLOTS))
    }
    this.#size++
    this.#rise(this.#size, at, item)
  }

  /** Due time of the earliest item; `Infinity` when the queue is empty. */
  peekAt(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#timeAt(ROOT)
  }

  /** Removes and returns the earliest item; `undefined` when the queue is empty. */
  take(): number | undefined {
    if (this.#size === 0) return undefined
    const earliest = this.#itemAt(ROOT)
    this.#removeAt(ROOT)
    return earliest
  }

  /**
   * Call this when an item becomes stale; `due` is the number of valid items. If more than half of the queue is stale,
   * each call drops a few stale items. That removes them faster than they accumulate, without a long pause.
   */
  prune(due: number, isStillDue: (item: number, at: number) => boolean): void {
    if (this.size < PRUNED_MIN || this.size < 2 * due) return
    for (let checks = PRUNE_CHECKS; checks > 0 && this.size > 0; checks--) {
      if (this.#next > this.#size) this.#next = ROOT
      if (isStillDue(this.#itemAt(this.#next), this.#timeAt(this.#next))) this.#next++
      else this.#removeAt(this.#next)
    }
  }

  /** Moves the last item into the hole, and from there to its position. */
  #removeAt(hole: number): void {
    const at = this.#timeAt(this.#size)
    const last = this.#itemAt(this.#size)
    this.#size--
    if (hole <= this.#size) {
      if (hole > ROOT && at < this.#timeAt(hole >>> 1)) this.#rise(hole, at, last)
      else this.#sink(hole, at, last)
    }
    // One empty page remains, or a size near the end of a page would cause repeated allocations.
    if (this.#freeSlots < 2 * PAGE_SLOTS) return
    this.#times.pop()
    this.#items.pop()
  }

  /** Sifts the item up from the empty slot `hole`. */
  #rise(hole: number, at: number, item: number): void {
    while (hole > ROOT) {
      const parent = hole >>> 1
      const parentAt = this.#timeAt(parent)
      if (parentAt <= at) break
      this.#set(hole, parentAt, this.#itemAt(parent))
      hole = parent
    }
    this.#set(hole, at, item)
  }

  /** Sifts the item down from the empty slot `hole`. */
  #sink(hole: number, at: number, item: number): void {
    const size = this.#size
    let holeTimes = this.#timesOf(hole)
    let holeItems = this.#itemsOf(hole)
    for (let left = 2 * hole; left <= size; left = 2 * hole) {
      // This loop is most of the cost of the queue, so it looks up each page only once, and chooses without a branch.
      const times = this.#timesOf(left)
      const right = Math.min(left + 1, size)
      const isRightEarlier = (times[right & PAGE_MASK] ?? 0) < (times[left & PAGE_MASK] ?? 0)
      const child = left + Number(isRightEarlier)
      const childAt = times[child & PAGE_MASK] ?? 0
      if (at <= childAt) break
      const items = this.#itemsOf(child)
      holeTimes[hole & PAGE_MASK] = childAt
      holeItems[hole & PAGE_MASK] = items[child & PAGE_MASK] ?? 0
      hole = child
      holeTimes = times
      holeItems = items
    }
    this.#set(hole, at, item)
  }

  #timesOf(slot: number): Float64Array {
    return this.#times[slot >>> PAGE_BITS] ?? NO_TIMES
  }

  #itemsOf(slot: number): Uint32Array {
    return this.#items[slot >>> PAGE_BITS] ?? NO_ITEMS
  }

  #timeAt(slot: number): number {
    return this.#timesOf(slot)[slot & PAGE_MASK] ?? 0
  }

  #itemAt(slot: number): number {
    return this.#itemsOf(slot)[slot & PAGE_MASK] ?? 0
  }

  #set(slot: number, at: number, item: number): void {
    this.#timesOf(slot)[slot & PAGE_MASK] = at
    this.#itemsOf(slot)[slot & PAGE_MASK] = item
  }

  get #freeSlots(): number {
    return this.#times.length * PAGE_SLOTS - ROOT - this.#size
  }
}
