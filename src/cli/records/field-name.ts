/** Matches the name of a field or column leniently, so that a user may type `id` for `ID`. */

const LISTED_NAMES_MAX = 20
const NAME_CHARS_MAX = 40

/** Returns the exact name, or else the only one that differs in case. Without such a name, it returns `wanted`. */
export function matchName(wanted: string, names: readonly string[]): string {
  const [match = wanted, ...others] = names.filter((name) => name.toLowerCase() === wanted.toLowerCase())
  return others.length === 0 ? match : wanted
}

/** Like `matchName`, for the items of a list. A name with commas has been split into several items, and is joined again. */
export function matchListed(items: readonly string[], names: readonly string[]): readonly string[] {
  const separate = items.map((item) => matchName(item, names))
  if (separate.every((name) => names.includes(name))) return separate
  const matches: string[] = []
  for (let at = 0; at < items.length;) {
    const isListedHere = (name: string): boolean =>
      name.includes(',') && itemsOf(name).every((item, n) => item === items[at + n]?.toLowerCase())
    const joined = names.find(isListedHere)
    matches.push(joined ?? separate[at] ?? '')
    at += joined === undefined ? 1 : itemsOf(joined).length
  }
  return matches
}

/** In lower case, and never empty. */
function itemsOf(name: string): readonly string[] {
  const items = name.split(',').map((item) => item.trim().toLowerCase())
  const filled = items.filter((item) => item !== '')
  return filled.length === 0 ? [name] : filled
}

/** Lists names for an error message. The input may be any file, so the list is short. */
export function listNames(names: readonly string[]): string {
  const listed = names.slice(0, LISTED_NAMES_MAX).map((name) => JSON.stringify(name.slice(0, NAME_CHARS_MAX)))
  return [...listed, ...(names.length > listed.length ? ['…'] : [])].join(', ')
}
