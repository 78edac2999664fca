/**
 * A priority queue of rows or other whole numbers by due time, as a binary heap in typed arrays. Items with equal times come
 * out in any order. The queue cannot find an item: an owner that cancels an item leaves it in, skips it when the queue
 * returns it, and calls `prune`. That keeps the queue at about twice the number of valid items. The owner defines the
 * unit of time.
 */

const CAPACITY_MIN = 16
/** A queue with less capacity than this never shrinks. */
const CAPACITY_KEPT = 1_024
/** Stale items are not pruned below this size. */
const PRUNED_MIN = 1_024
/** Items that one `prune` checks. About half of them are stale. */
const PRUNE_CHECKS = 4

export class DeadlineHeap {
  /**
   * The due times as a heap: the parent of item i is at (i − 1) / 2 and never later. The array may be longer than
   * the heap.
   */
  #times = new Float64Array(CAPACITY_MIN)
  /** `#items[i]` is due at `#times[i]`. */
  #items = new Uint32Array(CAPACITY_MIN)
  #size = 0
  /** Index at which `prune` continues. */
  #next = 0

  get size(): number {
    return this.#size
  }

  add(at: number, item: number): void {
    const size = this.#size
    if (size === this.#times.length) this.#resize(size * 2)
    this.#size++
    this.#rise(size, at, item)
  }

  /** Due time of the earliest item; `Infinity` when the queue is empty. */
  peekAt(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : (this.#times[0] ?? 0)
  }

  /** Removes and returns the earliest item; `undefined` when the queue is empty. */
  take(): number | undefined {
    if (this.#size === 0) return undefined
    const earliest = this.#items[0]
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
      if (isStillDue(this.#items[this.#next] ?? 0, this.#times[this.#next] ?? 0)) this.#next++
      else this.#removeAt(this.#next)
    }
  }

  /** Moves the last item into the hole, and from there to its position. */
  #removeAt(hole: number): void {
    const at = this.#times[this.#size - 1] ?? 0
    const last = this.#items[this.#size - 1] ?? 0
    this.#size--
    if (hole < this.#size) {
      if (hole > 0 && at < (this.#times[(hole - 1) >>> 1] ?? 0)) this.#rise(hole, at, last)
      else this.#sink(hole, at, last)
    }
    if (this.#times.length > CAPACITY_KEPT && this.#size * 8 < this.#times.length) this.#shrink()
  }

  /** Sifts the item up from the empty slot `hole`. */
  #rise(hole: number, at: number, item: number): void {
    const times = this.#times
    const items = this.#items
    while (hole > 0) {
      const parent = (hole - 1) >>> 1
      const parentAt = times[parent] ?? 0
      if (parentAt <= at) break
      times[hole] = parentAt
      items[hole] = items[parent] ?? 0
      hole = parent
    }
    times[hole] = at
    items[hole] = item
  }

  /** Sifts the item down from the empty slot `hole`. */
  #sink(hole: number, at: number, item: number): void {
    const times = this.#times
    const items = this.#items
    const size = this.#size
    for (let child = 2 * hole + 1; child < size; child = 2 * hole + 1) {
      if (child + 1 < size && (times[child + 1] ?? 0) < (times[child] ?? 0)) child++
      const childAt = times[child] ?? 0
      if (at <= childAt) break
      times[hole] = childAt
      items[hole] = items[child] ?? 0
      hole = child
    }
    times[hole] = at
    items[hole] = item
  }

  /** Releases memory, for example after a million deletes. */
  #shrink(): void {
    this.#resize(Math.max(CAPACITY_MIN, this.#size * 2))
  }

  #resize(capacity: number): void {
    const times = new Float64Array(capacity)
    times.set(this.#times.subarray(0, Math.min(capacity, this.#size)))
    this.#times = times
    const items = new Uint32Array(capacity)
    items.set(this.#items.subarray(0, Math.min(capacity, this.#size)))
    this.#items = items
  }
}
