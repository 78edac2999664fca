/** Fills a cache to the memory limit, and then keeps writing new keys, so that the nodes never stop evicting. */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { bytes } from '../../../src/client/index.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { startLanes } from '../../support/lanes.ts'
import type { Scope } from '../../support/scope.ts'
import type { SoakLoad } from './soak-load.ts'

export const CACHE_PREFIX = 'cache/'
/** Each doubling of the size between these two is equally frequent. */
const VALUE_BYTES_MIN = 500
const VALUE_BYTES_MAX = 64_000
const LANES = 2
const BATCH_INTERVAL_MS = 200
const FILL_BYTES_PER_SECOND = 6_000_000

export class CacheLoad {
  writtenBytes = 0
  readonly #load: SoakLoad
  readonly #rng: Rng
  readonly #noise = randomBytes(VALUE_BYTES_MAX)

  constructor(load: SoakLoad, rng: Rng) {
    this.#load = load
    this.#rng = rng
  }

  /** Writes faster until `isFull`. A writer that had to wait does not make up for it. */
  start(scope: Scope, bytesPerSecond: number, isFull: () => boolean): void {
    const stop = startLanes(LANES, async () => {
      const rate = isFull() ? bytesPerSecond : FILL_BYTES_PER_SECOND
      await Promise.all([this.#writeBatch((rate * BATCH_INTERVAL_MS) / 1_000 / LANES), sleep(BATCH_INTERVAL_MS)])
    })
    scope.defer(stop)
  }

  async #writeBatch(bytesMin: number): Promise<void> {
    const puts: { type: 'put'; key: string; value: Uint8Array }[] = []
    let batchBytes = 0
    while (batchBytes < bytesMin) {
      const length = Math.floor(VALUE_BYTES_MIN * (VALUE_BYTES_MAX / VALUE_BYTES_MIN) ** this.#rng())
      puts.push({ type: 'put', key: randomBytes(8).toString('hex'), value: this.#noise.subarray(0, length) })
      batchBytes += length
    }
    const [client] = this.#load.anyNode()
    const isWritten = await this.#load.succeeds(client.sub(CACHE_PREFIX, bytes).batch(puts))
    if (isWritten) this.writtenBytes += batchBytes
  }
}
