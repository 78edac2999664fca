/**
 * Decides whether the lines above a possible header are a title. They could also be the beginning of a table that has no
 * key column, and in which some later cell happens to be the word `key`. Skipping them would then lose rows, so doubtful
 * inputs are refused.
 */

import type { Line } from './line-reader.ts'
import { SEPARATORS } from './table-rows.ts'

const COMMENT = /^\s*"?(?:#+|\/\/|--)(?:\s|$)/
/** The first cell of a line such as `Exported:,5 May`. */
const LABEL = /:[\s"]*$/
/** Years are common as names of columns. */
const NUMBER = /^[\s"]*(?!(?:19|20)\d\d[\s"]*$)-?\d+(?:\.\d+)?[\s"]*$/

/** Each line must be a comment, or have fewer cells than the header. A line with numbers is a row, and no header. */
export function isTitleOf(lines: readonly Line[], header: Line, separator: string): boolean {
  if (cellsOf(header.text, separator).some((cell) => NUMBER.test(cell))) return false
  const widthOf = (text: string, possible: string): number => {
    // A comma before a space is punctuation, unless the table is typed in that way.
    const isSpaced = possible === separator && header.text.includes(`${separator} `)
    return cellsOf(isSpaced ? text : text.replaceAll(`${possible} `, ' '), possible).length
  }
  const isNarrower = (text: string, possible: string): boolean => {
    const headerWidth = widthOf(header.text, possible)
    return widthOf(text, possible) < headerWidth || (possible !== separator && headerWidth < 2)
  }
  const isTitle = ({ text }: Line): boolean =>
    COMMENT.test(text) || SEPARATORS.every((possible) => isNarrower(text, possible))
  // Rows with empty cells are narrower too, and they come first if the header was sorted with them.
  const mayBeRow = ({ text }: Line): boolean => {
    const [firstCell = ''] = cellsOf(text, separator)
    return widthOf(text, separator) > 1 && !COMMENT.test(text) && !LABEL.test(firstCell)
  }
  return lines.every(isTitle) && !adjoining(lines, header, separator).some(mayBeRow)
}

/** The lines that no empty line separates from the header. `lines` lacks the blank ones. */
function adjoining(lines: readonly Line[], header: Line, separator: string): readonly Line[] {
  const filled = lines.filter(({ text }) => cellsOf(text, separator).length > 0)
  return filled.filter(({ number }, at) => header.number - number === filled.length - at)
}

/** Spreadsheets fill up a title with empty cells, which do not count. */
function cellsOf(line: string, separator: string): readonly string[] {
  const cells = line.replace(/"[^"]*"/g, (quoted) => quoted.replaceAll(separator, '-')).split(separator)
  return cells.filter((cell) => !/^[\s"]*$/.test(cell))
}
