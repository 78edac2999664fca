/**
 * What the Cluster view announces above its diagram: each problem once, or else that the cluster is healthy. A partition
 * or a missing node causes several findings, so its announcement replaces all of them.
 *
 * Findings are recognized by their wording, which is stable because scripts parse it.
 */

import { FORGET_RISK } from '../../core/election/base/advice.ts'
import { withAddress } from '../../diagnosis/advised-commands.ts'
import type { Finding, Verdict } from '../../diagnosis/finding.ts'
import { isForgettingRisky, modeIn, votersIn } from '../../diagnosis/voters.ts'
import { namesOrCount } from '../../diagnosis/words.ts'
import { isReached, type NodeReport } from '../picture/cluster-graph.ts'
import { type MissingNode, partitionMs, type Reachability, reachabilityOf } from './reachability.ts'
import { adviceSentences, toSentence, wholeSeconds, withVerb } from './sentences.ts'

export interface Announcement {
  readonly verdict: Verdict
  readonly title: string
  readonly sentences: readonly string[]
  /** Commands are enclosed in backticks. `undefined` if there is nothing to do. */
  readonly remedy: string | undefined
}

const PARTITIONED = /^the network is partitioned/
const NO_QUORUM = /^no quorum at/

const OUTAGE: Announcement = {
  verdict: 'fail',
  title: 'No node is responding',
  sentences: ['The server of this page cannot query any node.'],
  remedy: 'Start the nodes, or check that this server can reach their addresses.',
}

/** The first row that matches a finding gives its title. */
const TITLES: readonly (readonly [Finding['check'], RegExp, string])[] = [
  ['seeds', /^/, 'A node cannot join its cluster'],
  ['members', /is not ready/, 'A node is catching up'],
  ['members', /cannot catch up/, 'A link is too slow'],
  ['members', /^/, 'Some nodes cannot reach each other'],
  ['voters', /^no quorum|voters can vote|voter cannot vote/, 'No quorum'],
  ['voters', /^no voters/, 'No voters'],
  ['voters', /^the voter /, 'A voter is unavailable'],
  ['voters', /^/, 'The voters should be reconfigured'],
  ['access', /^/, 'The secrets differ'],
  ['tls', /has ended/, 'A certificate has expired'],
  ['tls', /^/, 'A certificate expires soon'],
  ['clock', /^/, 'A clock is wrong'],
  ['staleness', /^/, 'Reads may be stale'],
  ['disk', /is still (reading|copying)/, 'A node is starting'],
  ['disk', /has failed/, 'A disk has failed'],
  ['disk', /is full/, 'A disk is full'],
  ['disk', /damaged log/, 'A log was damaged'],
  ['disk', /^/, 'A disk is slow'],
  ['memory', /^memory is exhausted|^writes that add data/, 'Memory is full'],
  ['memory', /^memory is nearly full|heap limit/, 'Memory is nearly full'],
  ['memory', /^the backlog/, 'Deleted entries are piling up'],
  ['memory', /out of sync/, 'A node is out of sync'],
  ['memory', /renewed values? ended/, 'Renewed values were lost'],
  ['memory', /^/, 'The memory settings need attention'],
]

/** Returns at least one announcement. Failures precede warnings. */
export function announcementsOf(nodes: readonly NodeReport[], findings: readonly Finding[]): readonly Announcement[] {
  const isOutage = nodes.length > 0 && nodes.every(({ status }) => status === undefined)
  if (isOutage) return [OUTAGE]
  const reachability = reachabilityOf(nodes)
  const names = nodes.map(({ name }) => name)
  const remaining = findings.filter((finding) => finding.verdict !== 'ok' && !isCovered(finding, nodes, reachability))
  const problems = [
    ...announcePartition(reachability, findings),
    ...announceMissing(reachability),
    ...remaining.map((finding) => announceFinding(finding, names)),
  ]
  if (problems.length === 0) return [announceHealth(reachability)]
  const members = reachability.running.flatMap((node) => node.members)
  const url = members.find(({ self, address }) => self && address !== '')?.address
  const addressed = problems.map((problem) => ({
    ...problem,
    remedy: problem.remedy && withAddress(problem.remedy, url),
  }))
  return addressed.sort((one, other) => Number(other.verdict === 'fail') - Number(one.verdict === 'fail'))
}

/** Whether another announcement already tells the cause of this finding. */
function isCovered({ check, what }: Finding, nodes: readonly NodeReport[], reachability: Reachability): boolean {
  const { running, missing } = reachability
  if (PARTITIONED.test(what)) return true
  if (NO_QUORUM.test(what)) {
    const outvoted = outvotedNodes(reachability)
    return running.every(({ name, status }) => status.quorum?.exists !== false || outvoted.includes(name))
  }
  const starting = nodes.filter(({ status, members = [] }) => status !== undefined && members.length === 0)
  return [...missing, ...starting].some(({ name }) => {
    if (check === 'members') return what.startsWith(`${name} has been `)
    return what === `the voter ${name} is not alive`
  })
}

/** The nodes that a partition separates from the majority of the voters. */
function outvotedNodes({ running, sides }: Reachability): readonly string[] {
  const voters = votersIn(running.map(({ status }) => status))
  if (sides.length < 2 || voters.length === 0) return []
  const lacksQuorum = (side: readonly string[]): boolean => {
    // A side may reach voters that the server of the page cannot query.
    const reached = running
      .filter(({ name }) => side.includes(name))
      .flatMap(({ members }) => members.filter(isReached))
    const available = voters.filter((voter) => side.includes(voter) || reached.some(({ name }) => name === voter))
    return available.length <= voters.length / 2
  }
  return sides.filter(lacksQuorum).flat()
}

function announcePartition(reachability: Reachability, findings: readonly Finding[]): readonly Announcement[] {
  if (reachability.sides.length < 2) return []
  const outvoted = outvotedNodes(reachability)
  const quorum = `${withVerb(outvoted, 'has', 'have')} no quorum, so leases and agreed calls fail there.`
  const isConfirmed = findings.some(({ what, verdict }) => verdict === 'fail' && PARTITIONED.test(what))
  const hasFailed = isConfirmed || outvoted.length > 0
  return [
    {
      verdict: hasFailed ? 'fail' : 'warn',
      title: 'Network partition',
      sentences: [
        partitionSentence(reachability),
        'Each side keeps accepting writes, but sees only its own.',
        ...(outvoted.length === 0 ? [] : [quorum]),
      ],
      remedy: 'Repair the network. The nodes then exchange their writes, and for each key the later write wins.',
    },
  ]
}

function partitionSentence(reachability: Reachability): string {
  const { sides } = reachability
  const [first = [], second = []] = sides
  const ms = partitionMs(reachability)
  const since = ms === undefined ? 'from the start' : `for ${wholeSeconds(ms)}`
  if (sides.length === 2) return `${withVerb(first, 'has', 'have')} been cut off from ${namesOrCount(second)} ${since}.`
  return `The cluster has been split into ${sides.length} sides ${since}: ${sides.map(namesOrCount).join('; ')}.`
}

function announceMissing({ running, missing }: Reachability): readonly Announcement[] {
  const groups = [
    missing.filter(({ status }) => status === 'dead' || status === 'suspect'),
    missing.filter(({ status }) => status === 'left'),
  ]
  const absences = groups.filter((group) => group.length > 0).map((group) => announceAbsence(group, running))
  const unqueried = missing.filter(({ status }) => status === 'alive').map(({ name }) => name)
  if (unqueried.length === 0) return absences
  const [it, its] = unqueried.length === 1 ? ['it', 'its address'] : ['them', 'their addresses']
  const noAnswer: Announcement = {
    verdict: 'warn',
    title: `No answer from ${namesOrCount(unqueried)}`,
    sentences: [`The server of this page cannot query ${it}, but the cluster does not consider ${it} dead.`],
    remedy: `If this lasts, check that ${withVerb(unqueried, 'is', 'are')} running, and that this server can reach ${its}. Start a node behind NAT with \`--dial-only\`.`,
  }
  return [...absences, noAnswer]
}

/** `group`: nodes that have all stopped cleanly, or all stopped responding. */
function announceAbsence(group: readonly MissingNode[], running: Reachability['running']): Announcement {
  const statuses = running.map(({ status }) => status)
  const voters = votersIn(statuses)
  const names = group.map(({ name }) => name)
  const hasStopped = group.every(({ status }) => status === 'left')
  const [it, its, gone, operand] =
    names.length === 1 ? ['it', 'its', 'it', names[0]] : ['them', 'their', 'a node', 'NAME']
  const since = wholeSeconds(Math.min(...group.map(({ silentMs = 0 }) => silentMs)))
  const effect = hasStopped
    ? `The other nodes wait for ${it} before they discard deleted entries.`
    : `Reads may be missing ${its} latest writes.`
  const absentVoters = names.filter((name) => voters.includes(name))
  const votes = `${withVerb(absentVoters, 'is also a voter', 'are also voters')} for leases and agreed calls.`
  const repair = hasStopped ? `Start ${it} again.` : `Start ${it}, or repair the network.`
  const hasFixedSeat = absentVoters.length > 0 && modeIn(statuses) !== 'automatic'
  const seat = hasFixedSeat ? `\`hearsay voters replace ${operand} MEMBER\` and ` : ''
  const risk = isForgettingRisky(statuses) ? ` ${toSentence(FORGET_RISK)}` : ''
  return {
    verdict: group.some(({ status }) => status === 'dead') ? 'fail' : 'warn',
    title: hasStopped ? `${withVerb(names, 'has', 'have')} stopped` : `${withVerb(names, 'is', 'are')} not responding`,
    sentences: [`No node has heard from ${it} for ${since}.`, effect, ...(absentVoters.length === 0 ? [] : [votes])],
    remedy: `${repair} If ${gone} is permanently gone, run ${seat}\`hearsay forget ${operand}\`.${risk}`,
  }
}

function announceFinding({ check, verdict, what, advice }: Finding, names: readonly string[]): Announcement {
  const [, , title = 'A health check has failed'] =
    TITLES.find(([titled, pattern]) => titled === check && pattern.test(what)) ?? []
  const remedy = advice === undefined ? undefined : adviceSentences(advice, names)
  return { verdict, title, sentences: [toSentence(what, names)], remedy }
}

function announceHealth({ running, shops }: Reachability): Announcement {
  const names = running.map(({ name }) => name)
  if (names.length === 0) return { verdict: 'warn', title: 'No node is ready', sentences: [], remedy: undefined }
  const title = withVerb(names, 'is the only active node', 'are connected')
  const sentences = [stalenessSentence(running)]
  if (shops.length === 0) return { verdict: 'ok', title, sentences, remedy: undefined }
  const unqueried = `${withVerb(shops, 'only dials', 'only dial')} out, so this page queries only ${namesOrCount(names)}.`
  const all = `All ${names.length + shops.length} nodes are connected`
  return { verdict: 'ok', title: all, sentences: [unqueried, ...sentences], remedy: undefined }
}

function stalenessSentence(nodes: Reachability['running']): string {
  const unknown = nodes.filter(({ status }) => status.stalenessMs === undefined)
  if (unknown.length > 0) {
    const awaited = [...new Set(unknown.flatMap(({ status }) => status.stableTimeAwaits))]
    const [they, their, have, wait] =
      unknown.length === 1 ? ['It', 'its', 'has', 'waits'] : ['They', 'their', 'have', 'wait']
    const why = awaited.length === 0 ? `${have} not met all members yet` : `${wait} for ${namesOrCount(awaited)}`
    return `${namesOrCount(unknown.map(({ name }) => name))} cannot tell how stale ${their} data may be. ${they} ${why}.`
  }
  const age = wholeSeconds(Math.max(0, ...nodes.map(({ status }) => status.stalenessMs ?? 0)))
  const awaited = [...new Set(nodes.flatMap(({ status }) => status.stableTimeAwaits))]
  return awaited.length === 0
    ? `A read at any of these nodes shows every write that is older than ${age}.`
    : `Reads may be missing writes that ${namesOrCount(awaited)} accepted in the last ${age}.`
}
