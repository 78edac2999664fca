/** Matches the name of a field or column leniently, so that a user may type `id` for `ID`. */

const LISTED_NAMES_MAX = 20
const NAME_CHARS_MAX = 40

/** Returns the exact name, or else the only one that differs in case. Without such a name, it returns `wanted`. */
export function matchName(wanted: string, names: readonly string[]): string {
  const [match = wanted, ...others] = names.filter((name) => name.toLowerCase() === wanted.toLowerCase())
  return others.length === 0 ? match : wanted
}

/** Lists names for an error message. The input may be any file, so the list is short. */
export function listNames(names: readonly string[]): string {
  const listed = names.slice(0, LISTED_NAMES_MAX).map((name) => JSON.stringify(name.slice(0, NAME_CHARS_MAX)))
  return [...listed, ...(names.length > listed.length ? ['…'] : [])].join(', ')
}
