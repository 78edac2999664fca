/**
 * The configuration of a voter list records whether the list is automatic, and how far a reconfiguration has
 * progressed. It is stored as the saved state of the lease `hearsay/voters`, so it is replicated, recovered and ordered
 * like any other lease state, and all holders of that lease agree on it. A list without a configuration is fixed.
 */

import { isNodeName } from '../../model/origin.ts'
import type { LeaseSnapshot, LeaseState, SeatHolder } from '../../protocol/election-message.ts'
import { CONFIGURATION_LEASE } from './election-ports.ts'

/** `open`: the voters vote. `frozen`: voting is suspended. `decided`: it has ended permanently, and `holders` take over. */
type Phase =
  | { readonly kind: 'open' }
  | { readonly kind: 'frozen' }
  | { readonly kind: 'decided'; readonly holders: readonly SeatHolder[] }

export interface Configuration {
  /** In the phase `decided`, this refers to the next list. */
  readonly isAutomatic: boolean
  /** The epoch of the next list. Invariant: it is greater than the epoch of the list that has this configuration. */
  readonly next: number
  readonly phase: Phase
}

export const OPEN: Phase = { kind: 'open' }
export const FROZEN: Phase = { kind: 'frozen' }

/** The JSON that voters store and exchange. Released nodes depend on these field names. */
interface StoredConfiguration {
  readonly isSelfNamed: boolean
  readonly next: number
  readonly phase:
    | { readonly kind: 'open' | 'frozen' }
    | { readonly kind: 'decided'; readonly holders: readonly { readonly node: string; readonly stamp: number }[] }
}

/** The JSON is pure ASCII, since node names are. */
export function encodeConfiguration({ isAutomatic, next, phase }: Configuration): Uint8Array {
  const stored: StoredConfiguration = { isSelfNamed: isAutomatic, next, phase: toStoredPhase(phase) }
  return Uint8Array.from(JSON.stringify(stored), (char) => char.charCodeAt(0))
}

/** Returns `undefined` for any other bytes, because older versions let applications save anything under that lease. */
export function decodeConfiguration(bytes: Uint8Array | undefined): Configuration | undefined {
  if (bytes === undefined) return undefined
  try {
    const stored: StoredConfiguration = JSON.parse(String.fromCharCode(...bytes))
    const { isSelfNamed: isAutomatic, next } = stored
    const phase = fromStoredPhase(stored.phase)
    const isValid = typeof isAutomatic === 'boolean' && isTime(next) && isPhase(phase)
    return isValid ? { isAutomatic, next, phase } : undefined
  } catch {
    return undefined
  }
}

/**
 * The initial state of the lease `hearsay/voters` in a new list. If voters start with different ones, the greatest
 * `next` wins.
 */
export function firstConfigurationLease(isAutomatic: boolean, next: number): LeaseSnapshot {
  const state: LeaseState = { number: 0, count: next, value: encodeConfiguration({ isAutomatic, next, phase: OPEN }) }
  return { name: CONFIGURATION_LEASE, number: 0, leaseMs: 0, state, live: [] }
}

function toStoredPhase(phase: Phase): StoredConfiguration['phase'] {
  if (phase.kind !== 'decided') return phase
  return { kind: 'decided', holders: phase.holders.map(({ node, incarnation }) => ({ node, stamp: incarnation })) }
}

function fromStoredPhase(phase: StoredConfiguration['phase']): Phase {
  if (phase.kind !== 'decided') return phase
  return { kind: 'decided', holders: phase.holders.map(({ node, stamp }) => ({ node, incarnation: stamp })) }
}

function isPhase(phase: Phase): boolean {
  if (phase.kind !== 'decided') return phase.kind === 'open' || phase.kind === 'frozen'
  const { holders } = phase
  return (
    [1, 3, 5, 7].includes(holders.length) &&
    holders.every(({ node, incarnation }) => isNodeName(node) && isTime(incarnation))
  )
}

function isTime(time: number): boolean {
  return Number.isSafeInteger(time) && time > 0
}
