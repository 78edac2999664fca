/**
 * Part of I28, for a real client or a user's program, which may save any values in any order: a holder finds the last state that an earlier
 * holder has saved, or a later one whose save was not confirmed. The simulator's own holders save a rising counter
 * instead, which allows a stricter check.
 *
 * A delete is a save of no state, so the same rule keeps a deleted state from coming back. It also holds for listings.
 */

import { isTombstone } from '../../../src/core/election/base/deleted-state.ts'

interface Holder {
  readonly name: string
  readonly token: number
}

interface Attempt<H> {
  readonly holder: H
  /** How often the holder had asked to resume its lease. A late save of an earlier generation must not win. */
  readonly generation: number
  /** `undefined` for a delete. */
  readonly text: string | undefined
  /** The true time of the confirmation. */
  savedMs: number | undefined
}

export class SavedStates<H extends Holder> {
  /** Name of a lease → its saves, in the order of their beginnings. */
  readonly #attempts = new Map<string, Attempt<H>[]>()

  saving(holder: H, generation: number, value: Uint8Array): void {
    this.#attempts.getOrInsert(holder.name, []).push({
      holder,
      generation,
      text: textOf(value),
      savedMs: undefined,
    })
  }

  saved(holder: H, generation: number, value: Uint8Array | undefined, nowMs: number): void {
    const text = textOf(value)
    const isConfirmed = (one: Attempt<H>): boolean =>
      one.holder === holder && one.generation === generation && one.text === text && one.savedMs === undefined
    const attempt = this.#attempts.get(holder.name)?.find(isConfirmed)
    if (attempt !== undefined) attempt.savedMs = nowMs
  }

  /** Describes a wrong state. `isDue` says whether the new holder must find a confirmed save, or a later one. */
  faultOf(
    name: string,
    state: Uint8Array | undefined,
    isDue: (holder: H, savedMs: number) => boolean,
  ): string | undefined {
    if (isTombstone(state)) return `finds a tombstone in ${name}`
    const allowed = this.#sinceLastDue(name, isDue)
    const [due] = allowed
    const found = textOf(state)
    if (due === undefined || allowed.some(({ text }) => text === found)) return undefined
    return `finds ${JSON.stringify(found) ?? 'no state'} in ${name}, although ${wordsOf(due)}`
  }

  /** Describes a wrong page of a listing that began at `begunMs`. The page covers the names for which `isCovered` holds. */
  faultOfListing(listed: readonly string[], isCovered: (name: string) => boolean, begunMs: number): string | undefined {
    for (const name of this.#attempts.keys().filter(isCovered)) {
      const allowed = this.#sinceLastDue(name, (_, savedMs) => savedMs < begunMs)
      const [due] = allowed
      const isListed = listed.includes(name)
      if (due === undefined || allowed.some(({ text }) => (text !== undefined) === isListed)) continue
      return `${isListed ? 'lists' : 'does not list'} ${name}, although ${wordsOf(due)}`
    }
    return undefined
  }

  /** The last confirmed save that is due, and all later ones. Empty if none is due. */
  #sinceLastDue(name: string, isDue: (holder: H, savedMs: number) => boolean): readonly Attempt<H>[] {
    const attempts = (this.#attempts.get(name) ?? []).toSorted(
      (one, other) => one.holder.token - other.holder.token || one.generation - other.generation,
    )
    const dueAt = attempts.findLastIndex(({ holder, savedMs }) => savedMs !== undefined && isDue(holder, savedMs))
    return dueAt < 0 ? [] : attempts.slice(dueAt)
  }
}

function wordsOf({ text }: Attempt<Holder>): string {
  return text === undefined ? 'a holder had deleted its state' : `a holder had saved ${JSON.stringify(text)}`
}

function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined || isTombstone(value) ? undefined : Buffer.from(value).toString('latin1')
}
