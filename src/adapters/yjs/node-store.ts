/**
 * The calls that a provider makes to a node, apart from its watch. Big writes are split into batches that a node
 * accepts.
 */

import { asInternalRead } from '../../client/calls/internal-read.ts'
import type { Codec } from '../../client/codecs/codec.ts'
import type { BatchOperation, Store } from '../../client/store/store.ts'
import { type StoreParts, storePartsOf } from '../../client/store/store-parts.ts'
import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import type { VectorEntries } from '../../core/model/version-vector.ts'
import type { Piece } from './piece-keys.ts'

type Operation = BatchOperation<Uint8Array>

/** A node accepts batches of 4 MiB. These pieces take 2 MiB, and these deletes at most 1 MiB. */
const BATCH_PIECES_MAX = 32
const BATCH_DELETES_MAX = 1_000
/** For a batch above this size, the client's timeout is extended by the upload time at the rate below. */
const SMALL_BATCH_BYTES_MAX = 4_096
const SLOW_UPLOAD_BYTES_PER_MS = 2

export interface Replacement {
  readonly pieces: readonly Piece[]
  /** Deleted only if it has this version, together with the last piece. */
  readonly guard: { readonly key: string; readonly version: Version }
  /** Further keys to delete. */
  readonly keys: readonly string[]
}

export class NodeStore {
  readonly parts: StoreParts
  readonly #store: Store<Uint8Array>

  constructor(store: Pick<Store<unknown>, 'sub'>, codec: Codec<Uint8Array>) {
    this.#store = store.sub('', codec)
    this.parts = storePartsOf(this.#store)
  }

  /** Sends the first batch before it returns. Resolves with the version of the last piece. */
  async put(pieces: readonly Piece[]): Promise<Version | undefined> {
    let version: Version | undefined
    for (const batch of inBatches(pieces.map(toPut), BATCH_PIECES_MAX)) version = await this.#batch(batch)
    return version
  }

  /**
   * The rule `replaceOnly`: the first deletes share a batch with the last piece. Resolves with false if another compaction or a
   * delete of the document came first.
   */
  async replace({ pieces, guard, keys }: Replacement): Promise<boolean> {
    const ahead = pieces.slice(0, -BATCH_PIECES_MAX)
    const last = pieces.slice(ahead.length)
    const [firstDeletes = [], ...laterDeletes] = inBatches(keys.map(toDelete), BATCH_DELETES_MAX)
    const guardedDelete: Operation = { type: 'del', key: guard.key, ifVersion: guard.version }
    // The rule `overdue`: if all pieces fit into one batch, it is sent before this call returns.
    if (ahead.length > 0) await this.#putAhead(ahead)
    try {
      await this.#batch([...last.map(toPut), guardedDelete, ...firstDeletes])
    } catch (error) {
      const { code, maybeApplied } = error as HearsayError
      if (!maybeApplied) await this.#deleteAll(ahead.map(({ key }) => key))
      if (code === 'ERR_VERSION_CHANGED') return false
      throw error
    }
    for (const batch of laterDeletes) {
      await this.#confirm(last)
      await this.#batch(batch)
    }
    return true
  }

  /**
   * Whether the node has received these writes. If so, any of their keys that it lacks was deleted rather than lost.
   */
  async hasReceived(versions: VectorEntries): Promise<boolean> {
    try {
      await this.parts.bytes.cover(versions, {}, 0)
      return true
    } catch (error) {
      if ((error as HearsayError).code === 'ERR_BEHIND') return false
      throw error
    }
  }

  /**
   * Writes the pieces before the final batch. A failure removes them, or each retry on a nearly full store would leak
   * some.
   */
  async #putAhead(pieces: readonly Piece[]): Promise<void> {
    try {
      await this.put(pieces)
      await this.#confirm(pieces)
    } catch (error) {
      await this.#deleteAll(pieces.map(({ key }) => key))
      throw error
    }
  }

  /** The client may have switched to a node that lacks pieces which an earlier node has acknowledged. */
  async #confirm(pieces: readonly Piece[]): Promise<void> {
    const found = await Promise.all(pieces.map(({ key }) => this.#store.has(key, asInternalRead())))
    if (found.includes(false)) throw new HearsayError('ERR_BEHIND', 'the node lacks pieces of a compacted update')
  }

  async #deleteAll(keys: readonly string[]): Promise<void> {
    for (const batch of inBatches(keys.map(toDelete), BATCH_DELETES_MAX)) await this.#batch(batch)
  }

  #batch(operations: readonly Operation[]): Promise<Version> {
    const bytes = operations.reduce(
      (sum, operation) => sum + (operation.type === 'put' ? operation.value.length : 0),
      0,
    )
    if (bytes <= SMALL_BATCH_BYTES_MAX) return this.#store.batch(operations)
    return this.#store.batch(operations, { timeout: this.parts.bytes.timeoutMs + bytes / SLOW_UPLOAD_BYTES_PER_MS })
  }
}

function toPut({ key, value }: Piece): Operation {
  return { type: 'put', key, value }
}

function toDelete(key: string): Operation {
  return { type: 'del', key }
}

function inBatches(operations: readonly Operation[], size: number): Operation[][] {
  const count = Math.ceil(operations.length / size)
  return Array.from({ length: count }, (_, index) => operations.slice(index * size, (index + 1) * size))
}
