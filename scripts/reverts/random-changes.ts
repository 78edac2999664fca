/** Makes random changes of one key at a real node, and tells the model about those that the node has applied. */

import { anyOf } from '../../sim/faults/family/draw.ts'
import { toPromise } from '../../src/client/calls/call-promise.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import type { Client } from '../../src/client/index.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { type Expiry, type KeyModel, NOTHING, type Value } from './key-model.ts'

export const TTL_MS = { never: undefined, hour: 3_600_000, day: 86_400_000 } as const
/** Long enough for a touch to follow, and short enough to pass before the next revert. */
const SHORT_TTL_MS = 150

/** Values repeat often, because that is what makes a history ambiguous. */
const THEMES: readonly Theme[] = [
  { values: [0, 0, 1, 5, 50, 500, 1_000_000, null], amounts: [1, -1, 5, -5, -50, 500] },
  { values: [0, 0.1, 0.5, 19.99, 199.9, 1_999, 1_000_000, null], amounts: [0.1, -0.1, 0.2, 19.99, -19.99, 1] },
  { values: ['on', 'off', true, false, null], amounts: [] },
  { values: [0, 1], amounts: [1, -1] },
  { values: [0, 7, 19.99, 'sold out', null], amounts: [3, -3, 0.5] },
]
const EXPIRIES: readonly Expiry[] = ['never', 'never', 'never', 'never', 'never', 'hour', 'day']
const WEIGHTS = { rest: 30, put: 26, add: 26, delete: 8, batch: 3, touch: 2, expiring: 2, renewed: 2, lapse: 1 }
const KINDS = Object.entries(WEIGHTS).flatMap(([kind, weight]) => Array<string>(weight).fill(kind))

interface Theme {
  readonly values: readonly Value[]
  readonly amounts: readonly number[]
}

export interface Writer {
  readonly name: string
  readonly client: Client
}

export class RandomChanges {
  readonly #key: string
  readonly #model: KeyModel
  readonly #theme: Theme

  constructor(key: string, model: KeyModel, rng: Rng) {
    this.#key = key
    this.#model = model
    this.#theme = anyOf(rng, THEMES)
  }

  /** Draws the same numbers whatever the key holds, so that a seed gives every build the same changes. */
  async change(rng: Rng, { name, client }: Writer, step: number): Promise<void> {
    const key = this.#key
    const { events } = this.#model
    const kind = anyOf(rng, KINDS)
    const value = anyOf(rng, this.#theme.values)
    const expiry = anyOf(rng, EXPIRIES)
    const amount = this.drawAmount(rng)
    const write = { kind: 'write', by: name, step } as const
    if (kind === 'add') await this.add(client, amount)
    else if (kind === 'put') {
      await client.put(key, value, { ttl: TTL_MS[expiry] })
      events.push({ ...write, state: { value, expiry } })
    } else if ((kind === 'delete' && this.#model.recordsDelete) || kind === 'expiring') {
      await (kind === 'delete' ? client.delete(key) : client.put(key, value, { ttl: 1 }))
      events.push({ ...write, state: NOTHING })
    } else if (kind === 'batch' && typeof value === 'number') {
      await client.batch([
        { type: 'put', key, value },
        { type: 'add', key, by: 3 },
      ])
      events.push({ ...write, state: { value: value + 3, expiry: 'never' }, isBatch: true })
    } else if (kind === 'renewed') {
      const [, touched] = await Promise.all([
        client.put(key, value, { ttl: SHORT_TTL_MS }),
        client.touch(key, { ttl: null }),
      ])
      events.push({ ...write, state: touched ? { value, expiry: 'never' } : NOTHING, hadShortTtl: true })
    } else if (kind === 'touch') {
      if (await client.touch(key, { ttl: TTL_MS[expiry] ?? null })) events.push({ kind: 'touch', expiry })
    } else if (kind === 'lapse' && this.#model.showsLapse) {
      await client.touch(key, { ttl: 1 })
      events.push({ kind: 'lapse' })
    }
  }

  /** `undefined` for a key that nobody increments. */
  drawAmount(rng: Rng): number | undefined {
    const { amounts } = this.#theme
    return amounts[Math.floor(rng() * amounts.length)]
  }

  /** The node refuses this while the key holds something that is not a number. */
  async add(client: Client, by: number | undefined): Promise<void> {
    if (by === undefined) return
    try {
      // A counter of the client adds only whole numbers, so this sends the change that `INCRBYFLOAT` makes.
      const addition = { kind: 'add', key: this.#key, element: '', by } as const
      await toPromise<unknown>((done) => partsOf(client).bytes.write([addition], {}, done, undefined))
      this.#model.events.push({ kind: 'add', by })
    } catch (error) {
      if (!(error instanceof HearsayError) || !error.message.includes('not a number')) throw error
    }
  }
}
