/** Provides the number of keys in each database, for `DBSIZE`, `RANDOMKEY` and `INFO`, without scanning the keys. */

import { RESERVED_PREFIX } from '../core/model/key.ts'
import type { GroupCount, KeyCensus } from '../core/values/key-census.ts'
import type { HostReads } from '../host/host-api.ts'
import { DATABASES, locate, OTHER_DATABASES } from './databases.ts'

type Reads = Pick<HostReads, 'census' | 'isReadable' | 'whenReadable'>

export interface DatabaseSize extends GroupCount {
  readonly database: number
  /** Unix ms; `undefined` if no key expires. */
  readonly averageExpiry: number | undefined
}

export class DatabaseSizes {
  /** Counts keys, with one group per database. */
  readonly census: KeyCensus
  readonly #reads: Reads
  #latest: readonly DatabaseSize[] = []
  #isCatchingUp = false

  /** `prefix` is the key prefix of the port. */
  constructor(reads: Reads, prefix: string) {
    this.census = reads.census({ count: DATABASES, groupOf: (key) => databaseOf(key, prefix) })
    this.#reads = reads
  }

  /** Returns the sizes of the non-empty databases. The census must have caught up. */
  current(): readonly DatabaseSize[] {
    const { census } = this
    const all = Array.from({ length: DATABASES }, (_, database) => ({
      database,
      ...census.countOf(database),
      averageExpiry: census.averageExpiryOf(database),
    }))
    this.#latest = all.filter(({ keys }) => keys > 0)
    return this.#latest
  }

  /** Returns the sizes without waiting. While the census catches up in the background, this is the previous result. */
  latest(): readonly DatabaseSize[] {
    if (!this.#isCatchingUp) this.#advance(this.census.catchUp())
    return this.#latest
  }

  #advance(slices: Iterator<void, void>): void {
    this.#isCatchingUp = !this.#reads.isReadable('values') || slices.next().done !== true
    if (this.#isCatchingUp) this.#reads.whenReadable('values', () => this.#advance(slices))
    else this.current()
  }
}

/** The database to which a key of the store belongs, if any. */
function databaseOf(key: string, prefix: string): number | undefined {
  if (!key.startsWith(prefix) || key.startsWith(RESERVED_PREFIX)) return undefined
  return key.startsWith(OTHER_DATABASES, prefix.length) ? locate(key.slice(prefix.length))?.database : 0
}
