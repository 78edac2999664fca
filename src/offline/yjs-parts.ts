/** The internal interface that a mirror offers to `hearsay/yjs`. The rules are in `adapters/yjs/README.md`. */

import type { Codec } from '../client/codecs/codec.ts'
import type { Version } from '../core/model/entry.ts'

/** Keys are those of the application, without the prefix. */
export interface YjsParts {
  readonly prefix: string
  readonly codec: Codec<unknown>
  /** Whether the mirror has caught up with its node. Unlike `ageMs`, this is not affected by a pause of the process. */
  isCurrent(): boolean
  /** The version of the value received from the nodes, if there is one. */
  versionOf(key: string): Version | undefined
  /** Whether the nodes have changed the key, and the mirror does not show that yet. */
  isStaged(key: string): boolean
  /** Forgets the unsent change of a key, without a report. The change may have reached a node already. */
  withdraw(key: string): void
}

/** A global symbol, because a bundle may contain several copies of this module. */
export const YJS_PARTS: unique symbol = Symbol.for('hearsay.yjs-parts') as typeof YJS_PARTS
