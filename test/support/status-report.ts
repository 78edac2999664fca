/** Status reports for tests of the code that reads them. */

import type { StatusReport } from '../../src/core/protocol/report.ts'

const UNEVENTFUL: Partial<StatusReport> = {
  access: 'open',
  secretIds: [],
  silentSeeds: [],
  seedFailures: [],
  awaitedMembers: [],
  behindMembers: [],
  outOfSync: [],
  slowLinks: [],
  voters: [],
  isVoting: true,
  leases: [],
  leaseTokens: [],
}

/** The status of a healthy node, whose lists are empty. A test must give all other fields that the code under test reads. */
export function statusReport(fields: Partial<StatusReport>): StatusReport {
  return { ...UNEVENTFUL, ...fields } as StatusReport
}
