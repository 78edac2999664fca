/** Competes for the lease `hearsay/voters`, which a node must hold to change the voters. */

import type { Now } from '../../protocol/step.ts'
import { COMMAND_MS_MAX, CONFIGURATION_LEASE, type ElectionPorts, LEASE_MS_MIN } from '../base/election-ports.ts'
import { Candidate, type CandidateEvent } from '../leases/candidate.ts'

/** The first attempt of a candidate lasts a tenth of the lease time, and must outlast a round trip. */
const LEASE_ROUND_TRIPS = 12

/** The lease is as short as the lines to a quorum allow, because the voters stay frozen that long if its holder crashes. */
export function lockConfiguration(
  ports: ElectionPorts,
  op: number,
  emit: (event: CandidateEvent) => void,
  now: Now,
): Candidate {
  const neededMs = Math.ceil(LEASE_ROUND_TRIPS * quorumRoundTripMs(ports))
  const leaseMs = Math.min(Math.max(neededMs, LEASE_MS_MIN), COMMAND_MS_MAX)
  return new Candidate(ports, { op, name: CONFIGURATION_LEASE, leaseMs }, emit, now)
}

function quorumRoundTripMs({ voters, statusOf, roundTripOf }: ElectionPorts): number {
  const alive = voters.names.filter((voter) => statusOf(voter) === 'alive')
  const ascending = alive.map((voter) => roundTripOf(voter) ?? 0).sort((one, other) => one - other)
  return ascending[voters.quorumSize - 1] ?? 0
}
