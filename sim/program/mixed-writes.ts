/**
 * Warns about a plain write to a key that has had agreed calls. The program has then left the guarantee, so its run cannot
 * fail for that key. Usually one of its paths has forgotten `agree`.
 */

import type { ProgramCall } from './program-calls.ts'

const PLAIN_WRITES: ReadonlySet<string> = new Set(['put', 'delete', 'batch'])

/** Names only the first such key. */
export function mixedWrites(calls: readonly ProgramCall[]): string[] {
  const agreedKeys = new Set<string>()
  for (const { verb, subject } of calls) {
    if (verb.startsWith('agreed ')) agreedKeys.add(subject)
    else if (PLAIN_WRITES.has(verb) && agreedKeys.has(subject))
      return [
        `${subject} is written without \`agree\` after agreed calls, so updates of it can be lost: pass \`agree: true\``,
      ]
  }
  return []
}
