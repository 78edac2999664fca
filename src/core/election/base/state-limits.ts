/**
 * The limits of saved states, and how they are counted. All promises of a voter travel in one frame and one log record,
 * and the voters are frozen meanwhile, so their total size is limited as well as their number.
 */

import type { Refusal } from '../../errors.ts'
import { utf8Length } from '../../model/key.ts'
import type { LeaseState, Promised, StateUsage } from '../../protocol/election-message.ts'
import { isTombstone } from './deleted-state.ts'
import { LEASES_MAX } from './election-ports.ts'

export const MIB: number = 1024 * 1024
/** The number of saved states, and the size of their names and values, at which no further name gets one. */
export const STATES_MAX = 10_000
export const STATES_BYTES_MAX: number = 8 * MIB
/** Existing states may grow up to this total, so that a program which fills the voters does not stop the others. */
const GROWN_BYTES_MAX = 10 * MIB
/** Beyond these, a voter stores no further state, whoever has admitted it. They include tombstones. */
export const STORED_MAX: number = 3 * STATES_MAX
const STORED_BYTES_MAX = 16 * MIB
/** From this share of a limit on, `doctor` warns, and the status names the prefix that uses most of it. */
export const CROWDED_SHARE = 0.8

export const NO_USAGE: StateUsage = { count: 0, bytes: 0, deletedCount: 0, deletedBytes: 0, countMax: STATES_MAX }

/** `new`: the first state of a name. `growth`: a longer value. `tombstone`: a delete that finds no state to replace. */
export type Demand = 'new' | 'growth' | 'tombstone'

const DELETE_ADVICE = 'delete those that are no longer needed, with `deleteLeaseState` or `hearsay lease-states del`'

/** Adds the state to the usage, or with a `sign` of -1 removes it. */
export function counted(usage: StateUsage, name: string, state: LeaseState | undefined, sign: 1 | -1): StateUsage {
  if (state === undefined) return usage
  const bytes = sign * bytesOf({ name, state })
  if (!isTombstone(state.value)) return { ...usage, count: usage.count + sign, bytes: usage.bytes + bytes }
  return { ...usage, deletedCount: usage.deletedCount + sign, deletedBytes: usage.deletedBytes + bytes }
}

export function bytesOf({ name, state }: Pick<Promised, 'name' | 'state'>): number {
  return utf8Length(name) + (state?.value.length ?? 0)
}

export function storedCount({ count, deletedCount }: StateUsage): number {
  return count + deletedCount
}

export function storedBytes({ bytes, deletedBytes }: StateUsage): number {
  return bytes + deletedBytes
}

export function isAboveCeiling(usage: StateUsage): boolean {
  return storedCount(usage) > STORED_MAX || storedBytes(usage) > STORED_BYTES_MAX
}

/** Whether the usage may restrict a save or slow a reconfiguration. Voters report no other. */
export function isNotable(usage: StateUsage): boolean {
  return storedCount(usage) >= Math.min(usage.countMax, LEASES_MAX) || storedBytes(usage) >= MIB / 4
}

/** Why a voter with this usage has no room for the demand. The error is retryable only if a sweep will make room. */
export function shortageOf(usage: StateUsage, demand: Demand): Refusal | undefined {
  const excess = demand === 'tombstone' ? undefined : excessOf(usage, demand)
  if (excess !== undefined) return { code: 'ERR_LEASE_STATES_FULL', reason: excess }
  const hasTooManyNames = demand !== 'growth' && storedCount(usage) >= 2 * STATES_MAX
  const awaitsSweep = usage.deletedCount > 0 && (hasTooManyNames || storedBytes(usage) >= GROWN_BYTES_MAX)
  if (!awaitsSweep) return undefined
  const reason = `the voters still remember ${usage.deletedCount} deleted states of leases, and discard them within minutes if all voters are available`
  return { code: 'ERR_OVERLOADED', reason }
}

/** Whether tombstones fill half of the room that the limits of states leave to them, or keep a state from being saved. */
export function needsSweep(usage: StateUsage): boolean {
  const areMany = usage.deletedCount >= STATES_MAX / 2
  const areLarge = usage.deletedBytes >= (GROWN_BYTES_MAX - STATES_BYTES_MAX) / 2
  return areMany || areLarge || shortageOf(usage, 'tombstone') !== undefined
}

function excessOf({ count, bytes, countMax }: StateUsage, demand: 'new' | 'growth'): string | undefined {
  if (bytes >= (demand === 'new' ? STATES_BYTES_MAX : GROWN_BYTES_MAX))
    return `the saved states of leases have reached their limit of ${STATES_BYTES_MAX / MIB} MiB: ${DELETE_ADVICE}`
  if (demand === 'growth' || count < countMax) return undefined
  const excess = `the saved states of leases have reached their limit of ${countMax} names`
  if (countMax !== LEASES_MAX) return `${excess}: ${DELETE_ADVICE}`
  return `${excess}, which applies while a member runs the previous release: upgrade all nodes`
}
