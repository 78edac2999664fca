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

/** Quotes a word so that it is safe both at the prompt and in a shell, which has more special characters. */
export function quoteWord(word: string): string {
  if (word !== '' && !/[\s"'\\$`!&|;<>()*?[\]{}~#^]/.test(word)) return word
  return `'${word.replaceAll("'", "'\\''")}'`
}
