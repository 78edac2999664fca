/** Recognizes a pattern such as `flags/*` in place of a prefix. It is no error, because a key may contain a star. */

import { type Finding, findingsOf } from './finding.ts'

/** Checks the values that the nodes have for one setting. */
export function checkPatterns(
  check: Finding['check'],
  setting: string,
  prefixes: readonly string[],
): readonly Finding[] {
  const patterns = [...new Set(prefixes)].filter(isPattern)
  return patterns.map((pattern) =>
    findingsOf(check)('warn', problemWith(setting, pattern), adviceFor(pattern), 'a-prefix-is-not-a-pattern'),
  )
}

/** `label` names the setting, flag or argument. Returns `undefined` for an ordinary prefix. */
export function patternWarning(label: string, prefix: string): string | undefined {
  return isPattern(prefix) ? `${problemWith(label, prefix)}; ${adviceFor(prefix)}` : undefined
}

function isPattern(prefix: string): boolean {
  return prefix.endsWith('*')
}

function problemWith(label: string, pattern: string): string {
  return `${label} is not a pattern, so ${JSON.stringify(pattern)} applies only to keys with a literal *`
}

/** Never suggests the empty prefix, which is either refused or means all keys. */
function adviceFor(pattern: string): string {
  const prefix = pattern.replace(/\*+$/, '')
  const isUsable = prefix !== '' && !prefix.includes('*')
  return isUsable ? `omit the *, as in ${JSON.stringify(prefix)}` : 'give the text with which the keys begin'
}
