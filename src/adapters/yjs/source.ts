/** Where a provider reads and saves the pieces of its document: on a node, or in the mirror of a device. */

import type { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import type { Piece } from './piece-keys.ts'

export interface SourceEvents {
  /** The source has passed pieces to `StoredUpdates`, or has loaded its initial state. */
  changed(): void
  /** The source cannot receive changes. With `isFinal`, it will not retry. */
  failed(error: HearsayError, isFinal: boolean): void
}

export interface Source {
  /** Whether `StoredUpdates` has a complete state, which may be outdated. */
  readonly isLoaded: boolean
  /** Whether that state is also in sync with a node. */
  readonly isCurrent: boolean
  connect(): void
  disconnect(): void
  /** Stops reading permanently. `save` still works. */
  close(): void
  /**
   * Saves the pieces of one update. Resolves with the version of the last piece, if a node has already assigned one.
   */
  save(pieces: readonly Piece[]): Promise<Version | undefined>
  /** The version of a key on the nodes, as far as the source knows; `undefined` if they lack it. */
  versionOnNodes(key: string): Version | undefined
}
