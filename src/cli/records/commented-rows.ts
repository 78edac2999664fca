/**
 * Finds the rows of a table that were commented out. CSV has no comments, and a first cell such as `#general` can be
 * data, so no row is skipped: one that is probably a comment is refused, and one that is probably data gets a note.
 */

import { flagWith } from '../../diagnosis/advised-commands.ts'

/** Backticks are the fence of a table that was copied from Markdown. */
const MARKER = /^[\s"]*(#|\/\/|--|;|```)/
/** A marker before a space and more text, as in `# trial`. */
const SPACED_MARKER = /^\s*(?:#+|\/\/+|--+|;+)\s+\S/
/** Flags such as `--verbose` are too common as data. */
const NOTED_MARKERS: readonly string[] = ['#', '//']

interface Cells {
  readonly number: number
  readonly cells: readonly string[]
  /** The indexes of the cells in quotes. */
  readonly quoted: readonly number[]
}

export class CommentedRows {
  /** The markers with which lines above the header begin. The author evidently uses them for comments. */
  readonly #usedMarkers: ReadonlySet<string | undefined>
  #firstColumn = { name: '', isText: false, isQuoted: false }
  #hasUnmarkedRow = false
  #firstDoubtful: Cells | undefined

  constructor(linesAboveHeader: readonly string[]) {
    this.#usedMarkers = new Set(linesAboveHeader.map((line) => MARKER.exec(line)?.[1]))
  }

  /** `isText`: the user has declared that the first column holds text, whatever it looks like. */
  setHeader({ cells: [name = ''], quoted }: Cells, isText: boolean): void {
    this.#firstColumn = { name: name.trim(), isText, isQuoted: quoted.includes(0) }
  }

  /** Call this for each row of the first pass. Returns whether the row is a comment, whatever the other rows are. */
  survey(row: Cells): boolean {
    const marker = this.#markerOf(row)
    if (marker === undefined) {
      this.#hasUnmarkedRow = true
      return false
    }
    if (isClearComment(row)) return true
    if (NOTED_MARKERS.includes(marker) && !this.#usedMarkers.has(marker)) this.#firstDoubtful ??= row
    return false
  }

  /** Why this row is refused, once all rows are surveyed. If every row has a marker, as colours do, it is data. */
  faultOf(row: Cells): string | undefined {
    const marker = this.#markerOf(row)
    if (marker === undefined) return undefined
    const isLikeTitle = this.#usedMarkers.has(marker) && this.#hasUnmarkedRow
    if (!isLikeTitle && !isClearComment(row)) return undefined
    const { name } = this.#firstColumn
    const declare = name === '' ? 'name the first column, and pass it to --text' : `pass ${flagWith('--text', name)}`
    return `the row begins with ${marker} like a comment; remove it, or ${declare} if such rows are data`
  }

  note(): string | undefined {
    if (this.#firstDoubtful === undefined || !this.#hasUnmarkedRow) return undefined
    const { number, cells } = this.#firstDoubtful
    return `line ${number}: the row that begins with ${JSON.stringify(cells[0])} is imported as data, not skipped as a comment`
  }

  #markerOf({ cells: [first = ''], quoted }: Cells): string | undefined {
    // Quotes say nothing in a table that has them around every cell.
    const isQuotedOnPurpose = quoted.includes(0) && !this.#firstColumn.isQuoted
    return this.#firstColumn.isText || isQuotedOnPurpose ? undefined : MARKER.exec(first)?.[1]
  }
}

/** Call this only for a row with a marker. A row without further cells has no value, so it is a remark or a rule. */
function isClearComment({ cells: [first = '', ...others], quoted }: Cells): boolean {
  return !quoted.includes(0) && (SPACED_MARKER.test(first) || others.length === 0)
}
