/**
 * The reference model of the rule `together`. It knows only the calls of clients, and nothing about entries, types or
 * sizes. It applies to nodes that have exchanged these calls before any of the requested times has passed.
 */

export interface ExpiryCall {
  /** The order of the calls, which is that of their timestamps. */
  readonly time: number
  /**
   * A `touch` or `put` requests an expiry, even without a time to live. A `plainTouch` is one that found only a plain
   * value. An `end` is a delete, or the removal of the last element that its node knew.
   */
  readonly role: 'touch' | 'plainTouch' | 'put' | 'end' | 'change'
}

export function isRequest({ role }: ExpiryCall): boolean {
  return role !== 'end' && role !== 'change'
}

/**
 * The call whose expiry the whole value must have: the latest request, whatever changes are concurrent or follow it.
 * Returns `undefined` if there is none, or if it may belong to a value that was ended or replaced without its knowledge.
 */
export function decidingRequest<Call extends ExpiryCall>(
  calls: readonly Call[],
  hasSeen: (call: Call, other: Call) => boolean,
): Call | undefined {
  const requests = calls.filter(isRequest).sort((a, b) => a.time - b.time)
  const latest = requests.at(-1)
  if (latest === undefined) return undefined
  const endsItsValue = ({ role }: Call): boolean => role === 'end' || (role === 'put' && latest.role === 'plainTouch')
  return calls.filter(endsItsValue).every((end) => hasSeen(latest, end)) ? latest : undefined
}
