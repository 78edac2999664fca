/**
 * The charter of a list of voters is the saved state of the lease `hearsay/voters`. It says whether the list may follow the
 * membership, and how far a reconfiguration has got. As saved state it is replicated, recovered and ordered like any other,
 * so all holders of that lease agree on it. A list without a charter is fixed.
 */

import { isNodeName } from '../model/origin.ts'
import type { LeaseSnapshot, LeaseState, SeatHolder } from '../protocol/election-message.ts'
import { SEATS_LEASE } from './election-ports.ts'

/** `open`: the voters vote. `frozen`: they do not. `decided`: they never will again, and these nodes vote instead. */
type Phase =
  | { readonly kind: 'open' }
  | { readonly kind: 'frozen' }
  | { readonly kind: 'decided'; readonly holders: readonly SeatHolder[] }

export interface Charter {
  /** In the phase `decided`, this refers to the next list. */
  readonly isSelfNamed: boolean
  /** The founding of the next list. Invariant: it is greater than that of the list with this charter. */
  readonly next: number
  readonly phase: Phase
}

export const OPEN: Phase = { kind: 'open' }
export const FROZEN: Phase = { kind: 'frozen' }

/** As JSON, which is all ASCII, since node names are. */
export function encodeCharter(charter: Charter): Uint8Array {
  return Uint8Array.from(JSON.stringify(charter), (char) => char.charCodeAt(0))
}

/** Returns `undefined` for other bytes: nodes of older versions let programs save anything under that lease. */
export function decodeCharter(bytes: Uint8Array | undefined): Charter | undefined {
  if (bytes === undefined) return undefined
  try {
    const { isSelfNamed, next, phase } = JSON.parse(String.fromCharCode(...bytes))
    const isValid = typeof isSelfNamed === 'boolean' && isTime(next) && isPhase(phase)
    return isValid ? { isSelfNamed, next, phase } : undefined
  } catch {
    return undefined
  }
}

/** The lease `hearsay/voters` as the voters of a new list begin with it. If they differ, the greatest `next` wins. */
export function firstCharterLease(isSelfNamed: boolean, next: number): LeaseSnapshot {
  const state: LeaseState = { number: 0, count: next, value: encodeCharter({ isSelfNamed, next, phase: OPEN }) }
  return { name: SEATS_LEASE, number: 0, leaseMs: 0, state, live: [] }
}

function isPhase(phase: Phase): boolean {
  if (phase.kind !== 'decided') return phase.kind === 'open' || phase.kind === 'frozen'
  const { holders } = phase
  return [1, 3, 5, 7].includes(holders.length) && holders.every(({ node, stamp }) => isNodeName(node) && isTime(stamp))
}

function isTime(time: number): boolean {
  return Number.isSafeInteger(time) && time > 0
}
