/** Orders text by UTF-16 code units, which is the same in every locale and every version of Node.js. */

export function compareText(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}

export function sortedLines(lines: Iterable<string>): string {
  return [...new Set(lines)].sort(compareText).join('\n')
}
