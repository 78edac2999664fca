/**
 * Part of I28, for a real client or a user's program, which may save any values in any order: a holder finds the last state that an earlier
 * holder has saved, or a later one whose save was not confirmed. The simulator's own holders save a rising counter
 * instead, which allows a stricter check.
 */

interface Holder {
  readonly name: string
  readonly token: number
}

interface Attempt<H> {
  readonly holder: H
  /** How often the holder had asked to resume its lease. A late save of an earlier generation must not win. */
  readonly generation: number
  readonly text: string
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
    const attempts = (this.#attempts.get(name) ?? []).toSorted(
      (one, other) => one.holder.token - other.holder.token || one.generation - other.generation,
    )
    const dueAt = attempts.findLastIndex(({ holder, savedMs }) => savedMs !== undefined && isDue(holder, savedMs))
    const due = attempts[dueAt]
    const found = textOf(state)
    if (due === undefined || attempts.slice(dueAt).some(({ text }) => text === found)) return undefined
    return `finds ${JSON.stringify(found)} in ${name}, although a holder had saved ${JSON.stringify(due.text)}`
  }
}

function textOf(value: Uint8Array | undefined): string {
  return Buffer.from(value ?? []).toString('latin1')
}
