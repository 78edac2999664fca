/** Where a provider reads and saves the pieces of its document: on a node, or in the mirror of a device. */

import type { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import type { Piece } from './piece-keys.ts'

export interface SourceEvents {
  /** The source has passed pieces to the `StoredUpdates`, or has got its first state. */
  changed(): void
  /** The source cannot follow the nodes. `isFinal`: it does not try again. */
  failed(error: HearsayError, isFinal: boolean): void
}

export interface Source {
  /** Whether the `StoredUpdates` have a whole state, though perhaps an old one. */
  readonly isLoaded: boolean
  /** Whether they also follow a node. */
  readonly isCurrent: boolean
  connect(): void
  disconnect(): void
  /** Ends reading for good. `save` still works. */
  close(): void
  /** Saves the pieces of one update. Resolves with the version of the last one, if a node has stamped it already. */
  save(pieces: readonly Piece[]): Promise<Version | undefined>
  /** The version of a key on the nodes, as far as the source knows; `undefined` if they lack it. */
  versionOnNodes(key: string): Version | undefined
}
