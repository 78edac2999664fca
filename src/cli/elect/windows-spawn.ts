/**
 * Starts a command on Windows as a user would type it. `npm`, `npx` and the commands of packages are batch files there,
 * which Node.js neither finds nor runs. Only those go through `cmd.exe`, and their arguments are quoted so that it
 * interprets none of them.
 */

import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { statSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'

/** The files that Windows can run, in the order in which `cmd.exe` tries them. */
const EXTENSIONS: readonly string[] = ['.com', '.exe', '.bat', '.cmd']
const BATCH_FILE = /\.(bat|cmd)$/i
const PLAIN_WORD = /^[\w@+:./\\-]+$/
/** `cmd.exe` expands `%NAME%` within quotes too, and has no escape for it. It does not expand the value of a variable. */
const PERCENT_VARIABLE = 'LITERAL_PERCENT_SIGN'

/** Throws if Windows cannot run the file, or if an argument cannot be passed to a batch file. */
export function spawnOnWindows(program: string, words: readonly string[], options: SpawnOptions): ChildProcess {
  const file = findProgram(program)
  if (file === undefined || !BATCH_FILE.test(file)) return spawn(program, words, options)
  const line = batchCommandLine([file, ...words])
  // /d: no AutoRun commands. /v:off: `!` is a plain character. /s: remove only the outer quotes.
  return spawn(process.env.ComSpec ?? 'cmd.exe', ['/d', '/v:off', '/s', '/c', `"${line}"`], {
    ...options,
    env: { ...(options.env ?? process.env), [PERCENT_VARIABLE]: '%' },
    windowsVerbatimArguments: true,
  })
}

/** Throws if a word has a line break, at which `cmd.exe` would drop the rest of the command. */
export function batchCommandLine(words: readonly string[]): string {
  if (words.some((word) => /[\r\n]/.test(word))) throw new Error('an argument of a batch file cannot have a line break')
  return words.map(quoteForBatch).join(' ')
}

/**
 * A doubled quote keeps `cmd.exe` within the quoted text, where `&`, `|`, `<`, `>` and `^` are literal. The program
 * that the batch file starts reads it as one quote, and needs the backslashes before any quote doubled.
 */
function quoteForBatch(word: string): string {
  if (PLAIN_WORD.test(word)) return word
  const escaped = word
    .replace(/\\+(?="|$)/g, '$&$&')
    .replaceAll('"', '""')
    .replaceAll('%', `%${PERCENT_VARIABLE}%`)
  return `"${escaped}"`
}

/** Searches the working directory and then PATH, as `cmd.exe` does. */
function findProgram(program: string): string | undefined {
  const hasExtension = EXTENSIONS.some((extension) => program.toLowerCase().endsWith(extension))
  const names = hasExtension ? [program] : EXTENSIONS.map((extension) => program + extension)
  const hasFolder = /[:/\\]/.test(program)
  const searched = hasFolder ? [] : (process.env.PATH ?? '').replaceAll('"', '').split(delimiter)
  const inSearched = searched.flatMap((folder) => names.map((name) => join(folder, name)))
  return [...names, ...inSearched].map((path) => resolve(path)).find(isFile)
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    // PATH may contain folders that are missing or inaccessible.
    return false
  }
}
