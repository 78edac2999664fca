/**
 * A list of buffers that are kept only for reuse. It is held weakly, so a full garbage collection empties it unless it is in
 * use at that time. A process that is short of memory forces such collections, and so gets this memory back.
 */

export class SpareBuffers {
  #list = new WeakRef<ArrayBufferLike[]>([])

  /** The caller may change the list, but must not keep it. */
  get list(): ArrayBufferLike[] {
    const kept = this.#list.deref()
    if (kept !== undefined) return kept
    const list: ArrayBufferLike[] = []
    this.#list = new WeakRef(list)
    return list
  }

  get bytes(): number {
    return this.list.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }
}
