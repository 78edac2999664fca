/**
 * Delta-encodes the events of one watch by omitting what both sides know already: the start of the watched range, the
 * origins that earlier events have named, and the time of the previous event. For a small value, such as a key press,
 * these are half of the bytes. Node and client each keep one instance for a watch, and both must see the same
 * `abridged` replies in the same order.
 */

import { type Entry, liveEntry, tombstone } from '../../core/model/entry.ts'
import { HLC_MAX } from '../../core/model/hybrid-clock.ts'
import { isKey } from '../../core/model/key.ts'
import type { KeyRange } from '../../core/model/key-range.ts'
import type { OriginId } from '../../core/model/origin.ts'
import { timeSincePrior } from '../encoding/entry-codec.ts'
import { ABRIDGED_ORIGINS_MAX } from '../encoding/limits.ts'
import type { AbridgedEntry, Reply } from './messages.ts'

type Abridged = Pick<Extract<Reply, { kind: 'abridged' }>, 'origins' | 'changes'>

export class AbridgedEvents {
  readonly #keyStart: string
  /** In order of their first appearance in a reply. */
  readonly #origins: OriginId[] = []
  #time = 0

  constructor({ gte = '' }: KeyRange) {
    this.#keyStart = gte
  }

  /** Returns `undefined`, and changes nothing, if the entries must be sent as a full `events` reply. */
  abridge(entries: readonly Entry[]): Abridged | undefined {
    const isPlain = ({ key, expiresAt, renews }: Entry): boolean =>
      key.startsWith(this.#keyStart) && expiresAt === undefined && renews === undefined
    const origins = [...new Set(entries.map(({ origin }) => origin))].filter((one) => !this.#origins.includes(one))
    if (!entries.every(isPlain) || this.#origins.length + origins.length > ABRIDGED_ORIGINS_MAX) return undefined
    this.#origins.push(...origins)
    const changes = entries.map((entry): AbridgedEntry => {
      const timeStep = entry.time - this.#time
      this.#time = entry.time
      return {
        originIndex: this.#origins.indexOf(entry.origin),
        timeStep,
        keyEnd: entry.key.slice(this.#keyStart.length),
        value: entry.value,
        sincePrior: timeSincePrior(entry),
      }
    })
    return { origins, changes }
  }

  /** Returns `undefined` if the reply does not continue the earlier ones. The watch must end then. */
  expand({ origins, changes }: Abridged): Entry[] | undefined {
    if (this.#origins.length + origins.length > ABRIDGED_ORIGINS_MAX) return undefined
    this.#origins.push(...origins)
    const entries: Entry[] = []
    for (const { originIndex, timeStep, keyEnd, value, sincePrior } of changes) {
      const origin = this.#origins[originIndex]
      const time = this.#time + timeStep
      const key = this.#keyStart + keyEnd
      const areTimesValid = time >= 0 && time <= HLC_MAX && sincePrior < Math.max(time, 1)
      if (origin === undefined || !areTimesValid || !isKey(key)) return undefined
      this.#time = time
      const prior = sincePrior === 0 ? 0 : time - sincePrior
      entries.push(value ? liveEntry(key, time, origin, value, prior) : tombstone(key, time, origin, prior))
    }
    return entries
  }
}
