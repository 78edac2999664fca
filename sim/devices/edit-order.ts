/** The checker for "the last edit wins": it records when each edit was made, and judges what readers find at the end. */

interface Edit {
  /** `undefined` for a delete. */
  readonly value: string | undefined
  readonly madeMs: number
  /** False if the call has failed, but may have been applied. */
  readonly isCertain: boolean
}

export class EditOrder {
  readonly #edits = new Map<string, Edit[]>()

  get keys(): readonly string[] {
    return [...this.#edits.keys()]
  }

  /** Returns whether an edit that was made later is already recorded. */
  made(key: string, value: string | undefined, madeMs: number, isCertain = true): boolean {
    const edits = this.#edits.getOrInsert(key, [])
    edits.push({ value, madeMs, isCertain })
    return edits.some((edit) => edit.madeMs > madeMs)
  }

  /** Describes the violation, unless `shown` is the last certain edit, or one that was made no earlier. */
  judge(reader: string, key: string, shown: string | undefined): string | undefined {
    const edits = this.#edits.get(key) ?? []
    const certain = edits.filter(({ isCertain }) => isCertain)
    const last = certain.toSorted((a, b) => a.madeMs - b.madeMs).at(-1)
    if (last === undefined || edits.some(({ value, madeMs }) => value === shown && madeMs >= last.madeMs))
      return undefined
    return `${reader} shows ${shown ?? 'nothing'} at ${key}, but the last edit was ${last.value ?? 'a delete'}`
  }
}
