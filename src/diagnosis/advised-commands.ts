/** Makes the commands in a message safe to copy into a shell. */

import { withoutPasswords } from './words.ts'

/** A command that changes a node or its cluster. It ends at a backtick, a semicolon, a remark or the next command. */
const CHANGING_COMMAND =
  /hearsay (forget|leave|clock reset|voters (set|auto|replace)|history --erase)\b.*?(?=[`;]| \(| && |$)/g

/**
 * Adds `--url` to the operator commands in a message, because they would otherwise change the node at the default
 * address, which may even belong to another cluster. A command that already has an address keeps it.
 */
export function withAddress(message: string, url: string | undefined): string {
  if (url === undefined) return message
  return message.replace(CHANGING_COMMAND, (command, verb) => {
    // With a list, these two would not say which node they change.
    const isAmbiguous = url.includes(',') && (verb === 'leave' || verb === 'clock reset')
    return command.includes(' --url ') ? command : `${command} ${urlFlag(isAmbiguous ? 'THIS_NODE' : url)}`
  })
}

export function urlFlag(url: string): string {
  return `--url ${quoteWord(withoutPasswords(url))}`
}

/** A flag with its value. After a space, a value that begins with a dash would be read as another flag. */
export function flagWith(flag: string, value: string): string {
  return `${flag}${value.startsWith('-') ? '=' : ' '}${quoteWord(value)}`
}

/** A path as an operand, which must not look like a flag. */
export function quotePath(path: string): string {
  return quoteWord(path.startsWith('-') ? `./${path}` : path)
}

/** Quotes a word so that it is safe both at the prompt and in a shell, which has more special characters. */
export function quoteWord(word: string): string {
  if (word !== '' && !/^=|[\s"'\\$`!&|;<>()*?[\]{}~#^]/.test(word)) return word
  // cmd.exe knows only double quotes.
  const isWindows = globalThis.process?.platform === 'win32'
  if (isWindows && !/["$`!%]|\\$/.test(word)) return `"${word}"`
  return `'${word.replaceAll("'", "'\\''")}'`
}
