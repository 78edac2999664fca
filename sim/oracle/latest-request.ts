/**
 * The reference model of the rules `together`, `overdue` and `anew`. It knows only the calls of clients, and nothing about
 * entries, types or sizes.
 */

export interface ExpiryCall {
  /** The order of the calls, which is that of their timestamps. */
  readonly time: number
  /**
   * A `touch` or `put` requests an expiry, even without a time to live. A `keep` is a put that keeps the expiry. An `end`
   * is a delete, or the removal of the last element that its node knew.
   */
  readonly role: 'touch' | 'put' | 'keep' | 'end' | 'change'
  /** Whether it was an ordinary last-writer-wins write, because its node knew no merged value, or for a put no counter. */
  readonly isPlain: boolean
  /** Whether its node had no value at the key. */
  readonly begins: boolean
}

export function isRequest({ role }: ExpiryCall): boolean {
  return role === 'touch' || role === 'put'
}

/**
 * The call whose expiry the whole value must have if the nodes exchange these calls before any requested time has passed:
 * the latest request, whatever changes are concurrent or follow it.
 * Returns `undefined` if there is none, or if it may belong to a value that was ended or replaced without its knowledge.
 */
export function decidingRequest<Call extends ExpiryCall>(
  calls: readonly Call[],
  hasSeen: (call: Call, other: Call) => boolean,
): Call | undefined {
  const requests = calls.filter(isRequest).sort((a, b) => a.time - b.time)
  const latest = requests.at(-1)
  if (latest === undefined) return undefined
  const endsItsValue = (call: Call): boolean => {
    if (hasSeen(latest, call) || call === latest) return false
    // A new value does not take the expiry that its node knows from a previous one.
    if (call.begins && hasSeen(call, latest)) return true
    if (!latest.isPlain) return call.role === 'end'
    // Last writer wins: a concurrent put replaces a plain value together with its expiry.
    const replaces = call.role === 'keep' && !hasSeen(call, latest)
    return call.role === 'end' || replaces || (call.role === 'put' && latest.role === 'touch')
  }
  return calls.some(endsItsValue) ? undefined : latest
}

/**
 * The calls that survive the expiry of `request` in the value that it was about: they were concurrent with it, and their
 * node had not seen the value begin again after that expiry. `isAfterExpiry` tells whether a call was made after it.
 */
export function survivorsOf<Call extends ExpiryCall>(
  request: Call,
  calls: readonly Call[],
  hasSeen: (call: Call, other: Call) => boolean,
  isAfterExpiry: (call: Call) => boolean,
): readonly Call[] {
  const beginnings = calls.filter((call) => call.begins && isAfterExpiry(call))
  const isConcurrent = (call: Call): boolean => call !== request && !hasSeen(call, request) && !hasSeen(request, call)
  const isAnew = (call: Call): boolean => beginnings.some((first) => first === call || hasSeen(call, first))
  return calls.filter((call) => isConcurrent(call) && !isAnew(call))
}
