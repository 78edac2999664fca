/** Finds the problems of a cluster in the reports of its nodes, and gives advice. */

import { FORGET_EFFECT, FORGET_RISK } from '../core/election/base/advice.ts'
import type { StatusReport } from '../core/protocol/report.ts'
import { checkCertificates, checkRejectedFiles, checkSecrets } from './access.ts'
import { checkClocks } from './clocks.ts'
import type { Finding } from './finding.ts'
import { checkHolds } from './holds.ts'
import { checkKeyHistory } from './key-history.ts'
import { checkLeaseNames } from './lease-names.ts'
import {
  checkDisks,
  checkMembers,
  checkMemoryOfPastRuns,
  checkPastRuns,
  checkReadiness,
  checkSeeds,
} from './members.ts'
import { checkMemory } from './memory.ts'
import type { NodeInspection } from './node-inspection.ts'
import { checkQuorum } from './quorum.ts'
import { checkRelays } from './relays.ts'
import { checkRenewals } from './renewals.ts'
import { checkSlowLinks } from './slow-links.ts'
import { checkStaleness } from './staleness.ts'
import { checkVoters, isForgettingRisky } from './voters.ts'

/** `voters`: the statuses of voters that are not among the inspected nodes. */
export function diagnose(
  inspections: readonly NodeInspection[],
  voters: readonly StatusReport[] = [],
): readonly Finding[] {
  const statuses = inspections.map(({ status }) => status)
  const ofVoters = checkVoters(inspections, voters)
  const isMajorityMissing = ofVoters.some(({ verdict }) => verdict === 'fail')
  const findings = [
    ...checkSeeds(inspections),
    ...checkReadiness(inspections),
    ...checkMembers(inspections),
    ...checkHolds(statuses),
    ...checkRelays(inspections),
    ...checkPastRuns(inspections),
    ...ofVoters,
    ...(isMajorityMissing ? [] : checkQuorum(statuses)),
    ...checkLeaseNames([...statuses, ...voters]),
    ...checkSecrets(inspections),
    ...checkCertificates(inspections),
    ...checkRejectedFiles(inspections),
    ...checkClocks(inspections),
    ...checkStaleness(inspections),
    ...checkDisks(inspections),
    ...checkSlowLinks(inspections),
    ...checkMemory(inspections),
    ...checkRenewals(inspections),
    ...checkMemoryOfPastRuns(statuses),
    ...checkKeyHistory(statuses),
  ]
  const warning = isForgettingRisky(statuses) ? `${FORGET_EFFECT}; ${FORGET_RISK}` : FORGET_EFFECT
  return findings.map((finding) => withForgetWarning(finding, warning))
}

function withForgetWarning(finding: Finding, warning: string): Finding {
  const { advice = '' } = finding
  return /\bforget\b/.test(advice) ? { ...finding, advice: `${advice}; ${warning}` } : finding
}
