/**
 * Decides whether the lines above a possible header are a title. They could also be the beginning of a table that has no
 * key column, and in which some later cell happens to be the word `key`. Skipping them would then lose rows, so doubtful
 * inputs are refused.
 */

import type { Line } from './line-reader.ts'
import { SEPARATORS } from './table-rows.ts'

const COMMENT = /^\s*"?(?:#+|\/\/|--)(?:\s|$)/
/** Years are common as names of columns. */
const NUMBER = /^[\s"]*(?!(?:19|20)\d\d[\s"]*$)-?\d+(?:\.\d+)?[\s"]*$/

/** Each line must be a comment, or have fewer cells than the header. A line with numbers is a row, and no header. */
export function isTitleOf(lines: readonly Line[], header: string, separator: string): boolean {
  if (cellsOf(header, separator).some((cell) => NUMBER.test(cell))) return false
  const isNarrower = (text: string, possible: string): boolean => {
    // A comma before a space is punctuation, unless the table is typed in that way.
    const isSpaced = possible === separator && header.includes(`${separator} `)
    const widthOf = (line: string): number =>
      cellsOf(isSpaced ? line : line.replaceAll(`${possible} `, ' '), possible).length
    return widthOf(text) < widthOf(header) || (possible !== separator && widthOf(header) < 2)
  }
  return lines.every(({ text }) => COMMENT.test(text) || SEPARATORS.every((possible) => isNarrower(text, possible)))
}

/** Spreadsheets fill up a title with empty cells, which do not count. */
function cellsOf(line: string, separator: string): readonly string[] {
  const cells = line.replace(/"[^"]*"/g, (quoted) => quoted.replaceAll(separator, '-')).split(separator)
  return cells.filter((cell) => !/^[\s"]*$/.test(cell))
}
