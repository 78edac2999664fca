/** Finds the problems of a cluster in the reports of its nodes, and gives advice. */

import type { StatusReport } from '../core/protocol/report.ts'
import { checkCertificates, checkSecrets } from './access.ts'
import { checkClocks } from './clocks.ts'
import type { Finding } from './finding.ts'
import { checkDisks, checkMembers, checkReadiness, checkSeeds, checkStaleness } from './members.ts'
import { checkMemory } from './memory.ts'
import type { NodeInspection } from './node-inspection.ts'
import { checkQuorum } from './quorum.ts'
import { checkSlowLinks } from './slow-links.ts'
import { checkVoters } from './voters.ts'

/** `voters`: the statuses of voters that are not among the inspected nodes. */
export function diagnose(
  inspections: readonly NodeInspection[],
  voters: readonly StatusReport[] = [],
): readonly Finding[] {
  const ofVoters = checkVoters(inspections, voters)
  const isMajorityMissing = ofVoters.some(({ verdict }) => verdict === 'fail')
  return [
    ...checkSeeds(inspections),
    ...checkReadiness(inspections),
    ...checkMembers(inspections),
    ...ofVoters,
    ...(isMajorityMissing ? [] : checkQuorum(inspections.map(({ status }) => status))),
    ...checkSecrets(inspections),
    ...checkCertificates(inspections),
    ...checkClocks(inspections),
    ...checkStaleness(inspections),
    ...checkDisks(inspections),
    ...checkSlowLinks(inspections),
    ...checkMemory(inspections),
  ]
}
