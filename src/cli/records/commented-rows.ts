/**
 * Finds the rows of a table that were commented out. CSV has no comments, and a first cell such as `#general` can be
 * data, so such a row is neither skipped nor stored: it is refused, unless the user has marked it as data.
 */

import { flagWith } from '../../diagnosis/advised-commands.ts'

/** Backticks are the fence of a table that was copied from Markdown. */
const MARKER = /^[\s"]*(#|\/\/|\/\*|--|;|```)/

interface Cells {
  readonly cells: readonly string[]
  /** The indexes of the cells in quotes. */
  readonly quoted: readonly number[]
}

export class CommentedRows {
  #firstColumn = { name: '', isText: false, isQuoted: false }

  /** `isText`: the user has declared that the first column holds text, whatever it looks like. */
  setHeader({ cells: [name = ''], quoted }: Cells, isText: boolean): void {
    this.#firstColumn = { name: name.trim(), isText, isQuoted: quoted.includes(0) }
  }

  /** Why this row is refused, if it may be a comment. */
  faultOf({ cells: [first = ''], quoted }: Cells): string | undefined {
    const { name, isText, isQuoted } = this.#firstColumn
    // Quotes say nothing in a table that has them around every cell.
    const isQuotedOnPurpose = quoted.includes(0) && !isQuoted
    const marker = isText || isQuotedOnPurpose ? undefined : MARKER.exec(first)?.[1]
    if (marker === undefined) return undefined
    const declare = name === '' ? 'name the first column, and pass it to --text' : `pass ${flagWith('--text', name)}`
    return `the row begins with ${marker} like a comment; remove it, or ${declare} if such rows are data`
  }
}
