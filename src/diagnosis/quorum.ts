/** Checks whether each node can reach a quorum of the voters, and how many more failures that quorum tolerates. */

import type { QuorumReport, StatusReport } from '../core/protocol/report.ts'
import { type Finding, findingsOf } from './finding.ts'
import { byNumber, count, listWords, namesOrCount } from './words.ts'

const found = findingsOf('voters')

/** `a, b and c available; tolerates 1 more failure` */
export function quorumWords({ exists, available, failuresTolerated }: QuorumReport): string {
  if (!exists)
    return available.length === 0 ? 'none: no voter available' : `none: only ${listWords(available)} available`
  const tolerated = failuresTolerated === 0 ? 'no further failure' : count(failuresTolerated, 'more failure')
  return `${listWords(available)} available; tolerates ${tolerated}`
}

/** `the voters follow the members` */
export function modeWords(isAutomatic: boolean): string {
  return isAutomatic ? 'the voters follow the members' : 'the voters are fixed'
}

/** A node may lack a quorum although most voters are running, for example in a partition. */
export function checkQuorum(statuses: readonly StatusReport[]): readonly Finding[] {
  const reports = statuses.flatMap(({ name, state, quorum }) => (state === 'running' && quorum ? { name, quorum } : []))
  const without = reports.filter(({ quorum }) => !quorum.exists).map(({ name }) => name)
  if (without.length > 0) {
    const advice = `check the network between ${byNumber(without, 'this node', 'these nodes')} and the voters, and the disks of the voters`
    return [
      found(
        'fail',
        `no quorum at ${namesOrCount(without)}, so leases and agreed calls fail there`,
        advice,
        'there-is-no-quorum',
      ),
    ]
  }
  const [weakest] = reports.toSorted((one, other) => one.quorum.failuresTolerated - other.quorum.failuresTolerated)
  if (weakest === undefined) return []
  const isAutomatic = reports.some(({ quorum }) => quorum.isSelfNamed)
  return [found('ok', `quorum: ${quorumWords(weakest.quorum)}; ${modeWords(isAutomatic)}`)]
}
