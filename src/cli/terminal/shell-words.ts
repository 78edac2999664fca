/**
 * Splits a typed line like a shell. Spaces separate words, quotes group them, and a backslash escapes the next
 * character. `#` at the start of a word begins a comment. There are no variables and no pipes. The result also
 * describes the last word, for completion.
 */

interface ShellLine {
  /** All words. The last one may be unfinished. */
  readonly words: readonly string[]
  /** The index at which the last word starts, or the length of the line if a new word would begin there. */
  readonly begins: number
  /** The quote that is still open. */
  readonly open: '"' | "'" | undefined
}

export interface BegunLine extends Pick<ShellLine, 'begins' | 'open'> {
  /** The finished words. */
  readonly before: readonly string[]
  /** The unfinished word. Empty if a new word would begin. */
  readonly begun: string
}

/**
 * The characters that a backslash escapes, outside quotes and within double quotes. Before any other character it is
 * literal.
 */
export interface Escapes {
  readonly unquoted: RegExp
  readonly quoted: RegExp
}

const SHELL_ESCAPES: Escapes = { unquoted: /./s, quoted: /["\\$`]/ }
/** Paths such as `C:\data\keys.csv` and `\\server\share` keep their backslashes. */
export const WINDOWS_ESCAPES: Escapes = { unquoted: /["']/, quoted: /"/ }
/** For lines that are typed at the prompt. */
export const PROMPT_ESCAPES: Escapes = process.platform === 'win32' ? WINDOWS_ESCAPES : SHELL_ESCAPES

export function splitLine(line: string, escapes: Escapes = SHELL_ESCAPES): ShellLine {
  const words: string[] = []
  let word: string | undefined
  let begins = line.length
  let open: ShellLine['open']
  const add = (at: number, letters: string): void => {
    if (word === undefined) begins = at
    word = (word ?? '') + letters
  }
  for (let at = 0; at < line.length; at++) {
    const letter = line.charAt(at)
    const next = line.charAt(at + 1)
    const escapable = open === undefined ? escapes.unquoted : escapes.quoted
    if (letter === '\\' && open !== "'" && escapable.test(next)) {
      add(at++, next)
    } else if (letter === open) open = undefined
    else if (open === undefined && (letter === '"' || letter === "'")) {
      add(at, '')
      open = letter
    } else if (open === undefined && /\s/.test(letter)) {
      if (word !== undefined) words.push(word)
      word = undefined
    } else if (open === undefined && word === undefined && letter === '#') break
    else add(at, letter)
  }
  if (word === undefined) return { words, begins: line.length, open }
  return { words: [...words, word], begins, open }
}

/** Splits a line up to its cursor, for completion. */
export function splitBegun(line: string, escapes: Escapes = SHELL_ESCAPES): BegunLine {
  const { words, begins, open } = splitLine(line, escapes)
  const isBegun = begins < line.length
  return { before: isBegun ? words.slice(0, -1) : words, begun: isBegun ? (words.at(-1) ?? '') : '', begins, open }
}
