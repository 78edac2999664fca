/**
 * A priority queue of rows or other whole numbers by due time, as a binary heap in typed arrays. Items with equal times come
 * out in any order. The queue cannot find an item: an owner that cancels an item leaves it in, skips it when the queue
 * returns it, and calls `prune`. That keeps the queue at about twice the number of valid items. The owner defines the
 * unit of time.
 */

const PAGE_BITS = 10
const PAGE_SLOTS: number = 1 << PAGE_BITS
const PAGE_MASK: number = PAGE_SLOTS - 1
const NO_TIMES: Float64Array = new Float64Array(0)
const NO_ITEMS: Uint32Array = new Uint32Array(0)
/** Stale items are not pruned below this size. */
const PRUNED_MIN = 1_024
/** Items that one `prune` checks. About half of them are stale. */
const PRUNE_CHECKS = 4

export class DeadlineHeap {
  /**
   * The due times as a heap: the parent of item i is at (i − 1) / 2 and never later. They are stored in pages,
   * because copying a single array of millions of items would block the event loop.
   */
  readonly #times: Float64Array[] = []
  /** The item that is due at each of these times. */
  readonly #items: Uint32Array[] = []
  #size = 0
  /** Index at which `prune` continues. */
  #next = 0

  get size(): number {
    return this.#size
  }

  add(at: number, item: number): void {
    const size = this.#size
    if (this.#freeSlots === 0) {
      this.#times.push(new Float64Array(PAGE_SLOTS))
      this.#items.push(new Uint32Array(PAGE_SLOTS))
    }
    this.#size++
    this.#rise(size, at, item)
  }

  /** Due time of the earliest item; `Infinity` when the queue is empty. */
  peekAt(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#timeAt(0)
  }

  /** Removes and returns the earliest item; `undefined` when the queue is empty. */
  take(): number | undefined {
    if (this.#size === 0) return undefined
    const earliest = this.#itemAt(0)
    this.#removeAt(0)
    return earliest
  }

  /**
   * Call this when an item becomes stale; `due` is the number of valid items. If more than half of the queue is stale,
   * each call drops a few stale items. That removes them faster than they accumulate, without a long pause.
   */
  prune(due: number, isStillDue: (item: number, at: number) => boolean): void {
    if (this.size < PRUNED_MIN || this.size < 2 * due) return
    for (let checks = PRUNE_CHECKS; checks > 0 && this.size > 0; checks--) {
      if (this.#next >= this.#size) this.#next = 0
      if (isStillDue(this.#itemAt(this.#next), this.#timeAt(this.#next))) this.#next++
      else this.#removeAt(this.#next)
    }
  }

  /** Moves the last item into the hole, and from there to its position. */
  #removeAt(hole: number): void {
    const at = this.#timeAt(this.#size - 1)
    const last = this.#itemAt(this.#size - 1)
    this.#size--
    if (hole < this.#size) {
      if (hole > 0 && at < this.#timeAt((hole - 1) >>> 1)) this.#rise(hole, at, last)
      else this.#sink(hole, at, last)
    }
    // One empty page remains, or a size near the end of a page would cause repeated allocations.
    if (this.#freeSlots < 2 * PAGE_SLOTS) return
    this.#times.pop()
    this.#items.pop()
  }

  /** Sifts the item up from the empty slot `hole`. */
  #rise(hole: number, at: number, item: number): void {
    while (hole > 0) {
      const parent = (hole - 1) >>> 1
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
    for (let child = 2 * hole + 1; child < size; child = 2 * hole + 1) {
      if (child + 1 < size && this.#timeAt(child + 1) < this.#timeAt(child)) child++
      const childAt = this.#timeAt(child)
      if (at <= childAt) break
      this.#set(hole, childAt, this.#itemAt(child))
      hole = child
    }
    this.#set(hole, at, item)
  }

  #timeAt(slot: number): number {
    return (this.#times[slot >>> PAGE_BITS] ?? NO_TIMES)[slot & PAGE_MASK] ?? 0
  }

  #itemAt(slot: number): number {
    return (this.#items[slot >>> PAGE_BITS] ?? NO_ITEMS)[slot & PAGE_MASK] ?? 0
  }

  #set(slot: number, at: number, item: number): void {
    const times = this.#times[slot >>> PAGE_BITS] ?? NO_TIMES
    const items = this.#items[slot >>> PAGE_BITS] ?? NO_ITEMS
    times[slot & PAGE_MASK] = at
    items[slot & PAGE_MASK] = item
  }

  get #freeSlots(): number {
    return this.#times.length * PAGE_SLOTS - this.#size
  }
}
