/**
 * Warns about a plain write to a key that has had agreed calls. The program has then left the guarantee, so its run cannot
 * fail for that key. Usually one of its paths has forgotten `agree`.
 */

import type { ProgramCall } from './program-calls.ts'

/** Names only the first such key. */
export function mixedWrites(calls: readonly ProgramCall[]): string[] {
  const agreedKeys = new Set<string>()
  for (const { verb, subject, written = [] } of calls) {
    if (verb.startsWith('agreed ')) {
      agreedKeys.add(subject)
      continue
    }
    const key = written.find((one) => agreedKeys.has(one))
    if (key !== undefined) return [`${key} is written without \`agree\` after agreed calls, so its updates can be lost`]
  }
  return []
}
