/**
 * Clients cache the keys of the other workloads, and invalidate them with a watch of changes only, while they fail over
 * between nodes. I52 checks them.
 */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { Watch } from '../../src/client/store/store.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { STALE_ROUNDS_MAX } from '../checkers/clients/invalidations.ts'
import { anyOf, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { InvalidatorEvent } from '../history/history.ts'
import type { Program } from './program.ts'
import { disturbLine } from './unsteady-line.ts'

const CLIENTS = 2
const PREFIXES = ['', '', 'k', 'k1'] as const
/** The most popular plain keys, and a merged value of each type. */
const KEYS = [...Array.from({ length: 30 }, (_, at) => `k${at}`), 'n0', 'h0', 'r0', 's0', 'e2']
const ROUND_MS = 400
/** A cache fills slowly, so that a new node may lack writes that the client has never read. */
const FILL_SHARE = 0.2
const REOPEN_EVERY_MS = 6_000

export async function keepCaches(program: Program, forMs: number): Promise<void> {
  const untilMs = program.now() + forMs
  const invalidators = Array.from({ length: CLIENTS }, (_, at) => new Invalidator(program, program.rng(`cache ${at}`)))
  await Promise.all(invalidators.map((one) => one.run(untilMs)))
}

class Invalidator {
  readonly #program: Program
  readonly #rng: Rng
  readonly #client: Client<string>
  readonly #prefix: string
  readonly #keys: readonly string[]
  /** A key is present from the start of its read, so that an event during the read invalidates the result. */
  readonly #cache = new Map<string, { value?: string | undefined }>()
  #isReady = false

  constructor(program: Program, rng: Rng) {
    this.#program = program
    this.#rng = rng
    this.#prefix = anyOf(rng, PREFIXES)
    this.#keys = KEYS.filter((key) => key.startsWith(this.#prefix))
    this.#client = program.connect<string>(shuffled(rng, program.nodes), {
      codec: string,
      discover: false,
      onStatus: ({ node }) => {
        if (node !== undefined) this.#tell({ type: 'connected' })
      },
    })
  }

  async run(untilMs: number): Promise<void> {
    const program = this.#program
    const disturbed = disturbLine(program, this.#rng, this.#client, untilMs)
    let cursor: string | undefined
    do {
      const watch = await this.#open(this.#rng() < 0.5 ? cursor : undefined)
      await Promise.all([this.#follow(watch), this.#useCache(watch, untilMs)])
      cursor = watch.cursor
    } while (program.now() < untilMs)
    await disturbed
  }

  /** The cache survives if the watch resumes from a cursor. */
  async #open(from: string | undefined): Promise<Watch<string>> {
    this.#isReady = false
    if (from === undefined) {
      this.#cache.clear()
      const reads = this.#someKeys().map((key) => this.#client.getEntry(key).catch(ignoreFailedCall))
      const existing = (await Promise.all(reads)).filter((entry) => entry !== undefined)
      this.#tell({ type: 'opened', existing })
    } else this.#tell({ type: 'resumed' })
    return this.#client.watch({ prefix: this.#prefix, changesOnly: true, from })
  }

  async #follow(watch: Watch<string>): Promise<void> {
    for await (const event of watch) {
      this.#tell(event)
      if (event.type === 'ready') this.#isReady = true
      else if (event.type === 'reset') this.#cache.clear()
      else if (this.#cache.has(event.key)) {
        this.#cache.delete(event.key)
        this.#program.count('keysInvalidated')
      }
    }
  }

  /** Ends the watch after a while. The last one continues until the checker would have noticed a stale entry. */
  async #useCache(watch: Watch<string>, untilMs: number): Promise<void> {
    const program = this.#program
    const reopenMs = Math.min(untilMs, program.now() + pauseMs(this.#rng, REOPEN_EVERY_MS))
    while (program.now() < reopenMs) await this.#round()
    if (program.now() >= untilMs) for (let round = 0; round <= STALE_ROUNDS_MAX; round++) await this.#round()
    await watch.return()
  }

  /** Caches some more keys, and reads the others again to compare them. */
  async #round(): Promise<void> {
    await this.#program.sleep(ROUND_MS)
    if (!this.#isReady) return
    for (const key of this.#someKeys()) if (!this.#cache.has(key)) this.#cache.set(key, {})
    const slots = [...this.#cache]
    const values = await this.#client.getMany(slots.map(([key]) => key)).catch(ignoreFailedCall)
    if (values === undefined) return
    for (const [at, [key, slot]] of slots.entries()) {
      if (this.#cache.get(key) !== slot) continue
      if (!('value' in slot)) slot.value = values[at]
      this.#tell({ type: 'compared', key, cached: slot.value, stored: values[at] })
    }
  }

  #someKeys(): readonly string[] {
    return this.#keys.filter(() => this.#rng() < FILL_SHARE)
  }

  #tell(event: InvalidatorEvent): void {
    this.#program.tell((listener) => listener.invalidatorSaw?.(this.#program.placeOf(this.#client), event))
  }
}

function ignoreFailedCall(error: unknown): undefined {
  if (!(error instanceof HearsayError)) throw error
}
