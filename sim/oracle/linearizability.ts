/**
 * Checks the calls on one register for linearizability, by searching for a sequential order that is consistent with
 * their results and their real-time order (Wing and Gong, 1993, with Lowe's memoization of visited states).
 */

/** Represents a missing key. */
export const NO_VALUE = ''

export interface RegisterCall {
  readonly words: string
  /** `begin` and `end` are event numbers. A call without an end may take effect at any later time, or never. */
  readonly begin: number
  readonly end: number | undefined
  /** Whether the call's result is possible if the register had this value. */
  fits(value: string): boolean
  /** The value that the call writes; `undefined` if it changes nothing. */
  readonly writes: string | undefined
}

/** Also returns true if it has found no answer after `statesMax` states. */
export function isLinearizable(
  history: readonly RegisterCall[],
  statesMax: number = Number.POSITIVE_INFINITY,
): boolean {
  const visited = new Set<string>()
  const search = (open: readonly RegisterCall[], done: bigint, value: string): boolean => {
    const firstEnd = Math.min(...open.map(({ end }) => end ?? Number.POSITIVE_INFINITY))
    if (firstEnd === Number.POSITIVE_INFINITY || visited.size >= statesMax) return true
    if (visited.has(`${done} ${value}`)) return false
    visited.add(`${done} ${value}`)
    const possible = open.filter((call) => call.begin < firstEnd && call.fits(value))
    // A read that matches the current value can always be ordered first, so no alternative needs to be searched.
    const read = possible.find(({ writes }) => writes === undefined)
    const next =
      read === undefined ? possible.filter(({ end, writes }) => end !== undefined || writes !== value) : [read]
    return next.some((call) =>
      search(
        open.filter((other) => other !== call),
        done | (1n << BigInt(history.indexOf(call))),
        call.writes ?? value,
      ),
    )
  }
  // Try completed calls first, since most of the others had no effect.
  return search(
    history.toSorted((one, other) => Number(one.end === undefined) - Number(other.end === undefined)),
    0n,
    NO_VALUE,
  )
}
