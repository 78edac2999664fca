/**
 * Decides which cells are booleans in a column that also has text. As text, a spreadsheet's FALSE would be truthy, but
 * among labels or names, True is just another word. The decision never affects the other cells of the column.
 */

import { translationOf } from './boolean-words.ts'

/** The cells of a column that have the same word and the same quoting. */
export interface Spelling {
  readonly word: string
  readonly isQuoted: boolean
  /** The line of the first such cell. */
  readonly line: number
  count: number
  /** Set by `conclude` if these cells are booleans. */
  value?: boolean
}

const isUpperCase = (word: string): boolean => word === word.toUpperCase()
const idOf = (word: string, isQuoted: boolean): string => `${isQuoted ? 'quoted' : 'bare'} ${word}`

export class BooleanCells {
  /** Bounded by the spellings of true and false, and their translations. */
  readonly #spellings = new Map<string, Spelling>()

  /** In the order of their first lines. */
  get spellings(): readonly Spelling[] {
    return [...this.#spellings.values()]
  }

  /** `word` is true or false in any case, or a translation. */
  add(word: string, isQuoted: boolean, line: number): void {
    const id = idOf(word, isQuoted)
    const spelling = this.#spellings.getOrInsert(id, { word, isQuoted, line, count: 0 })
    spelling.count++
  }

  /** `cellCount` excludes empty cells. `hasSettings` says that the cells may be unrelated, as in a `value` column. */
  conclude(column: { cellCount: number; hasSettings: boolean; isAllQuoted: boolean }): void {
    // Quotes mark text, except for the words of a spreadsheet that quotes every cell.
    const unmarked = this.spellings.filter(
      ({ word, isQuoted }) => !isQuoted || (column.isAllQuoted && isUpperCase(word)),
    )
    const translation = translationOf(new Set(unmarked.map(({ word }) => word)))
    const candidates = unmarked.filter(({ word }) => /^(true|false)$/i.test(word) || translation?.includes(word))
    const isMajority = 2 * candidates.reduce((sum, { count }) => sum + count, 0) > column.cellCount
    for (const spelling of candidates) {
      const { word } = spelling
      const isSetting = column.hasSettings && (isUpperCase(word) || word === word.toLowerCase())
      if (isMajority || isSetting) spelling.value = word.toLowerCase() === 'true' || word === translation?.[0]
    }
  }

  /** Returns `undefined` unless `conclude` has found the cell to be a boolean. */
  booleanOf(cell: string, isQuoted: boolean): boolean | undefined {
    return this.#spellings.get(idOf(cell.trim(), isQuoted))?.value
  }
}
