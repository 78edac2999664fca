/** Competes for the lease `hearsay/voters`, which a node must hold to change the voters. */

import type { Now } from '../../protocol/step.ts'
import { CONFIGURATION_LEASE, type ElectionPorts, LEASE_MS_MIN } from '../base/election-ports.ts'
import { Candidate, type CandidateEvent } from '../leases/candidate.ts'

/** An attempt of a candidate lasts at most a third of the lease time, and may need two round trips. */
const LEASE_ROUND_TRIPS = 8
/** The lease of a crashed holder must expire before the next command times out. */
const LOCK_MS_MAX = 6_000

/**
 * The lease is kept short: if its holder crashes, the voters stay frozen until it expires. Its renewals queue behind
 * snapshots, whose saved states need `transferMs`.
 */
export function lockConfiguration(
  ports: ElectionPorts,
  op: number,
  emit: (event: CandidateEvent) => void,
  now: Now,
  transferMs = 0,
): Candidate {
  const neededMs = Math.ceil(LEASE_ROUND_TRIPS * quorumRoundTripMs(ports))
  const leaseMs = Math.min(Math.max(neededMs, LEASE_MS_MIN) + LEASE_ROUND_TRIPS * transferMs, LOCK_MS_MAX)
  return new Candidate(ports, { op, name: CONFIGURATION_LEASE, leaseMs }, emit, now)
}

/** Voters without a measurement count as the slowest of the others. */
function quorumRoundTripMs({ self, voters, statusOf, roundTripOf }: ElectionPorts): number {
  const alive = voters.names.filter((voter) => statusOf(voter) === 'alive')
  const measured = alive.flatMap((voter) => (voter === self ? 0 : (roundTripOf(voter) ?? [])))
  const ascending = measured.sort((one, other) => one - other)
  return ascending[voters.quorumSize - 1] ?? ascending.at(-1) ?? 0
}
