/**
 * Decides whether the lines above a possible header are a title. They could also be the beginning of a table that has no
 * key column, and in which some later cell happens to be the word `key`. Skipping them would then lose rows, so doubtful
 * inputs are refused.
 */

import type { Line } from './line-reader.ts'
import { SEPARATORS } from './table-rows.ts'

const COMMENT = /^\s*"?(?:#+|\/\/|--)(?:\s|$)/
const NUMBER_FIRST = /^\s*"?-?\d+"?\s*[,;\t|]/

/** Each line must be a comment, or have fewer cells than the header. A numbered row is no header. */
export function isTitleOf(lines: readonly Line[], header: string): boolean {
  if (NUMBER_FIRST.test(header)) return false
  const separators = SEPARATORS.filter((separator) => cellCount(header, separator) > 1)
  const isNarrower = (text: string, separator: string): boolean => {
    // A comma before a space is punctuation, unless the header is typed in that way too.
    const bare = header.includes(`${separator} `) ? text : text.replaceAll(`${separator} `, ' ')
    return cellCount(bare, separator) < cellCount(header, separator)
  }
  const isTitle = ({ text }: Line): boolean =>
    COMMENT.test(text) || separators.every((separator) => isNarrower(text, separator))
  return separators.length > 0 && lines.every(isTitle)
}

/** Spreadsheets fill up a title with empty cells, which do not count. */
function cellCount(line: string, separator: string): number {
  const cells = line.replace(/"[^"]*"/g, (quoted) => quoted.replaceAll(separator, '-')).split(separator)
  return cells.filter((cell) => !/^[\s"]*$/.test(cell)).length
}
