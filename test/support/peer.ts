/** Fixtures for a fake peer: its origin and its member report. */

import type { MemberReport } from '../../src/core/protocol/report.ts'

export const PEER_ORIGIN = 'peer/1/0/aaaaaaaaaa'

/** Returns the report of an alive member; all unknown fields have neutral values. */
export function memberReport(
  known: Pick<MemberReport, 'name' | 'origin' | 'address'> & Partial<MemberReport>,
): MemberReport {
  return {
    status: 'alive',
    statusForMs: 0,
    incarnation: 0,
    self: false,
    linked: false,
    wireVersion: undefined,
    zone: '',
    silentMs: 0,
    lastWriteMs: undefined,
    agrees: true,
    lowMs: undefined,
    lagEntries: undefined,
    lagMs: undefined,
    roundTripMs: undefined,
    offsetMs: undefined,
    ...known,
  }
}
