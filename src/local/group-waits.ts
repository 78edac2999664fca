/**
 * Waits for a state of a local cluster by polling its nodes. Each wait is bounded, and its `ERR_TIMEOUT` says what was
 * still missing. The nodes in question are selected anew at each poll, since one may crash meanwhile.
 */

import { HearsayError } from '../core/errors.ts'
import type { StatusReport } from '../core/protocol/report.ts'
import { duration, listWords } from '../diagnosis/words.ts'
import { until } from '../platform/poll.ts'
import { ENDED_NORMALLY, type LocalNode } from './local-node.ts'
import { type NodeGroup, type NodeView, REPORT_WAIT_MS } from './node-group.ts'
import { haveConverged, haveSameContents, type NodeContents, notConverged } from './test-cluster.ts'

const SETTLE_WAIT_MS = 30_000
/** Voters that all reach each other recover within this time, unless most of them have lost their disks. */
const RECOVERY_WAIT_MS = 10_000

export type OtherContents = () => Promise<readonly NodeContents[]>

/** Waits until the running nodes of each side reach each other. Resolves with the elapsed time in ms. */
export function untilLinked(group: NodeGroup, limitMs: number = SETTLE_WAIT_MS): Promise<number> {
  return untilNone(group, limitMs, async () => {
    const views = await group.view(group.running)
    const problems = await Promise.all(views.map(({ node }) => missingLinks(group, node, views)))
    return problems.flat()
  })
}

/** Waits until the running nodes on their sides reach these members, which the group has not started. */
export async function untilAddedLinked(group: NodeGroup, names: readonly string[]): Promise<void> {
  const problemsOf = async (name: string): Promise<string[]> => {
    const lists = await Promise.all(group.reachableFrom(name).map((node) => node.members(REPORT_WAIT_MS)))
    const reports = lists.map((members) => members?.find((member) => member.name === name))
    const isReached = reports.every((report) => report?.status === 'alive') && reports.some((report) => report?.linked)
    return isReached || reports.length === 0 ? [] : [`the nodes on its side do not reach ${name}`]
  }
  await untilNone(group, SETTLE_WAIT_MS, async () => (await Promise.all(names.map(problemsOf))).flat())
}

/** After a node or a link has returned, waits until the next fault cannot overlap with the previous one. */
export async function untilRecovered(group: NodeGroup): Promise<void> {
  await untilLinked(group)
  const isRecovering = ({ node, report }: NodeView): boolean => {
    const reachable = group.reachableFrom(node.name).map(({ name }) => name)
    const reachesAllVoters = report?.voters.every((name) => reachable.includes(name)) ?? true
    return reachesAllVoters && (report === undefined || unavailableVoters(report).length > 0)
  }
  // A script may have destroyed the quorum on purpose. Its agreed calls report that.
  await until(RECOVERY_WAIT_MS, async () => !(await group.view(group.running)).some(isRecovering))
}

/** Starts a node that is down, or that is about to exit because `admin.leave` has just resolved, and waits for recovery. */
export async function startAndRecover(group: NodeGroup, node: LocalNode): Promise<void> {
  await node.start()
  await untilRecovered(group)
  const { state } = node
  const hasLeftMeanwhile = state.kind === 'down' && state.why === ENDED_NORMALLY
  if (!hasLeftMeanwhile) return
  await node.start()
  await untilRecovered(group)
}

/** Waits until every call works on every node, and lets the cluster select voters if it has none. */
export async function untilReady(group: NodeGroup): Promise<void> {
  await untilLinked(group)
  const views = await group.view()
  const hasVoters = views.some(({ node, report }) => report?.quorum !== undefined || node.place.options.voters?.length)
  const hub = group.nodes.find(({ place }) => place.options.dialOnly !== true)
  if (!hasVoters) await hub?.client?.admin.autoVoters({ timeout: SETTLE_WAIT_MS })
  await untilNone(group, SETTLE_WAIT_MS, async () => {
    refuseFailures(group.nodes)
    return (await group.view()).flatMap(whyUnready)
  })
}

/**
 * Waits until the running nodes have the same data, also on their disks, so that a crash cannot undo it. With `sideOf`,
 * only the nodes on the side of that one count. `others` returns the data of further members that count.
 */
export async function untilConverged(
  group: NodeGroup,
  limitMs: number,
  sideOf?: string,
  others?: OtherContents,
): Promise<number> {
  let contents: readonly NodeContents[] = []
  const tookMs = await until(limitMs, async () => {
    const views = await group.view(sideOf === undefined ? group.running : group.reachableFrom(sideOf))
    group.checkOpen()
    if (views.length === 0) throw new HearsayError('ERR_UNREACHABLE', 'no node is running')
    contents = [...views.map(contentsOfView), ...((await others?.()) ?? [])]
    return haveConverged(contents)
  })
  if (tookMs !== undefined) return tookMs
  throw notConverged(contents, limitMs, group.sides.length > 0)
}

/** Like `untilConverged`, but a script must not pass because a node has failed, or has yet to begin its start. */
export async function untilAllConverged(group: NodeGroup, limitMs: number, others?: OtherContents): Promise<number> {
  await group.untilChanged()
  return untilConverged(group, limitMs, undefined, others).finally(() => refuseFailures(group.nodes))
}

function refuseFailures(nodes: readonly LocalNode[]): void {
  for (const { state } of nodes) if (state.kind === 'down' && state.failure !== undefined) throw state.failure
}

/** Whether all nodes hold the same entries. Silent nodes count as different. */
export function areEqual(views: readonly NodeView[]): boolean {
  return haveSameContents(views.map(contentsOfView))
}

function contentsOfView({ node, report }: NodeView): NodeContents {
  return contentsOf(node.name, report)
}

export function contentsOf(name: string, report: StatusReport | undefined): NodeContents {
  const isSaving = report?.logPendingBytes !== 0 || report.isMerging
  return { name, fingerprint: report?.fingerprint, isSaving }
}

async function untilNone(group: NodeGroup, limitMs: number, find: () => Promise<readonly string[]>): Promise<number> {
  let problems: readonly string[] = []
  const tookMs = await until(limitMs, async () => {
    problems = await find()
    group.checkOpen()
    return problems.length === 0
  })
  if (tookMs === undefined) throw new HearsayError('ERR_TIMEOUT', `after ${duration(limitMs)}, ${problems.join('; ')}`)
  return tookMs
}

async function missingLinks(group: NodeGroup, node: LocalNode, views: readonly NodeView[]): Promise<string[]> {
  const members = await node.members(REPORT_WAIT_MS)
  if (members === undefined) return [`${node.name} does not answer`]
  const side = group.reachableFrom(node.name)
  const isDialOnly = ({ place }: LocalNode): boolean => place.options.dialOnly === true
  // Such nodes reach each other only through another one.
  if (side.every(isDialOnly)) return []
  const isReached = (peer: NodeView): boolean => {
    const member = members.find(({ origin }) => origin === peer.report?.origin)
    const needsLink = peer.node !== node && ![node, peer.node].some(isDialOnly)
    return member?.status === 'alive' && (member.linked || !needsLink)
  }
  const missing = views.filter((peer) => side.includes(peer.node) && !isReached(peer)).map((peer) => peer.node.name)
  return missing.length === 0 ? [] : [`${node.name} does not reach ${listWords(missing)}`]
}

function unavailableVoters({ voters, quorum }: StatusReport): readonly string[] {
  return voters.filter((name) => quorum?.available.includes(name) !== true)
}

function whyUnready({ node: { name }, report }: NodeView): string[] {
  if (report === undefined) return [`${name} does not answer`]
  if (report.quorum === undefined) return [`${name} knows no voters`]
  const unavailable = unavailableVoters(report)
  if (unavailable.length > 0) return [`${name} gets no votes from ${listWords(unavailable)}`]
  const isBehind = report.stalenessMs === undefined && report.members.dead + report.members.suspect === 0
  return isBehind ? [`${name} has not caught up`] : []
}
