/** What a mirror does for `hearsay/yjs` beyond its public calls. `adapters/yjs/README.md` has the rules. */

import type { Codec } from '../client/codecs/codec.ts'
import type { Version } from '../core/model/entry.ts'

/** Keys are those of the application, without the prefix. */
export interface YjsParts {
  readonly prefix: string
  readonly codec: Codec<unknown>
  /** The version of the value that the nodes have shown; `undefined` if they have shown none. */
  versionOf(key: string): Version | undefined
  /** Whether the nodes have changed the key, and the mirror does not show that yet. */
  isStaged(key: string): boolean
  /** Forgets the unsent change of a key, without a report. The change may have reached a node already. */
  withdraw(key: string): void
}

/** Bundlers may load both modules twice, so the name of this property is global. */
export const YJS_PARTS: unique symbol = Symbol.for('hearsay.yjs-parts') as typeof YJS_PARTS
