/** The model of the diagram: nodes, links and the sides of a partition, derived only from what the nodes report. */

import { LAG_ENTRIES_MAX, type MemberReport } from '../../core/protocol/report.ts'
import { type NodeInspection, type NodeView, sidesOf } from '../../diagnosis/node-inspection.ts'
import { isShop } from '../../diagnosis/relays.ts'
import { escapeUnsafe } from '../../diagnosis/safe-text.ts'
import { heldLeases, votersIn } from '../../diagnosis/voters.ts'
import { count, duration, listWords, statusWord } from '../../diagnosis/words.ts'

/** The answer of a node. Without `status` it did not answer. */
export interface NodeReport extends Partial<Pick<NodeInspection, 'status' | 'members' | 'roundTripMs'>> {
  readonly name: string
}

type Answering = NodeReport & NodeView

/** `silent`: it does not answer, and the others have not noticed yet. */
type Condition = 'up' | 'starting' | 'silent' | Exclude<MemberReport['status'], 'alive'>

export interface GraphNode {
  readonly name: string
  readonly zone: string
  readonly condition: Condition
  /** It only dials out, or depends on a relay. */
  readonly isShop: boolean
  /** Missing if the node does not answer. */
  readonly keys: number | undefined
  readonly leases: readonly string[]
  /** Unix ms by the clock of the node; `undefined` while unknown. */
  readonly lastWriteMs: number | undefined
  /** Labels below the node, such as its lag or leases, most important first. */
  readonly notes: readonly string[]
  /** Further details, shown on hover or focus. */
  readonly facts: readonly string[]
}

export interface ClusterGraph {
  /** The nodes of each side. Without a partition there is one side. */
  readonly sides: readonly (readonly GraphNode[])[]
  /** The names of two linked nodes, in alphabetical order. */
  readonly links: readonly (readonly [string, string])[]
}

/** Members confirm their progress about once a second, so a shorter lag is normal. */
const LAG_SHOWN_MS = 3_000
/** Two sides count as having heard from a node simultaneously if they differ by less than this. */
const SAME_TIME_MS = 2_000

const collator = new Intl.Collator('en', { numeric: true })

/** `n2` comes before `n10`. */
export function byName(one: Pick<GraphNode, 'name'>, other: Pick<GraphNode, 'name'>): number {
  return collator.compare(one.name, other.name)
}

export function graphOf(answers: readonly NodeReport[]): ClusterGraph {
  const reports = withUnqueriedShops(answers).sort(byName)
  const views = reports.filter((report): report is Answering => (report.members ?? []).length > 0)
  const statuses = views.map(({ status }) => status)
  const held = heldLeases(votersIn(statuses), statuses)
  const nodes = new Map(
    reports.map((report) => {
      const seen = views.flatMap(({ members }) => members.filter(({ name, self }) => name === report.name && !self))
      const leases = held.filter(({ holder }) => holder === report.name).map(({ name }) => escapeUnsafe(name))
      const peers = views.filter(({ members }) => members.some(({ name, linked }) => name === report.name && linked))
      const peerNames = peers.map(({ name }) => name)
      return [report.name, nodeOf(report, seen, leases, peerNames)]
    }),
  )
  const sides = views.length === 0 ? [[]] : sidesOf(views).map((names) => [...names])
  for (const { name } of reports) {
    if (!sides.flat().includes(name)) sideThatHeardLast(name, sides, views)?.push(name)
  }
  return {
    sides: sides
      .filter(({ length }) => length > 0)
      .map((names) => [...nodes.values()].filter(({ name }) => names.includes(name))),
    links: linksBetween(nodes, views),
  }
}

/** The server of the page cannot query these members, so their peers speak for them. */
function withUnqueriedShops(answers: readonly NodeReport[]): NodeReport[] {
  const reports = answers.flatMap(({ members = [] }) => members)
  const names = new Set(reports.filter((one) => isShop(one) || one.relay !== undefined).map(({ name }) => name))
  for (const { name } of answers) names.delete(name)
  return [...answers, ...Array.from(names, (name) => ({ name }))]
}

/** Whether the node that reports about this member reaches it, by a link or through a relay. */
export function isReached({ status, linked, relay }: MemberReport): boolean {
  return status === 'alive' && (linked || relay !== undefined)
}

/** Whether these reports about one member show that it works, although it cannot be dialled. */
export function isHealthyShop(seen: readonly MemberReport[]): boolean {
  return seen.some(isReached) && seen.some((one) => isShop(one) || one.relay !== undefined)
}

function nodeOf(
  { name, status, members = [], roundTripMs }: NodeReport,
  seen: readonly MemberReport[],
  leases: readonly string[],
  peers: readonly string[],
): GraphNode {
  const condition = conditionOf(status?.state, seen)
  const isUnqueried = status === undefined && condition === 'up' && peers.length > 0
  const lagging = seen.filter(({ lagMs = 0 }) => lagMs >= LAG_SHOWN_MS)
  const missing = Math.max(0, ...lagging.map(({ lagEntries = 0 }) => lagEntries))
  const stalenessMs = status?.stalenessMs ?? 0
  const staleness = stalenessMs < LAG_SHOWN_MS ? [] : [`≤ ${duration(stalenessMs)} stale`]
  // The headline already tells how long a member has been missing.
  const missesMember = members.some((member) => member.status !== 'alive')
  const zone = escapeUnsafe(status?.zone ?? seen.find((member) => member.zone !== '')?.zone ?? '')
  return {
    name,
    zone,
    condition,
    isShop: [...seen, ...members.filter(({ self }) => self)].some(isShop),
    keys: status?.keys,
    leases,
    lastWriteMs: members.find(({ self }) => self)?.lastWriteMs,
    notes: [
      ...(condition === 'up' ? [] : [conditionWord(condition)]),
      ...(status?.state === 'read-only' ? ['read-only'] : []),
      ...(missing === 0 ? [] : [`${missing.toLocaleString('en-US')}${missing < LAG_ENTRIES_MAX ? '' : '+'} behind`]),
      ...(leases.length > 1 ? [`${leases.length} leases`] : leases.map((lease) => `lease ${lease}`)),
      ...(missesMember ? [] : staleness),
    ],
    facts: [
      ...(status === undefined ? [] : [count(status.keys, 'key')]),
      ...(isUnqueried ? [`only dials out, linked to ${listWords(peers)}`] : []),
      ...(missesMember ? staleness : []),
      ...(zone === '' ? [] : [`zone ${zone}`]),
      ...(roundTripMs === undefined ? [] : [`round trip ${roundTripMs.toFixed(1)} ms`]),
      ...(leases.length > 1 ? [`leases ${listWords(leases)}`] : []),
    ],
  }
}

function conditionOf(state: string | undefined, seen: readonly MemberReport[]): Condition {
  if (state === 'recovering' || state === 'joining') return 'starting'
  if (state !== undefined || isHealthyShop(seen)) return 'up'
  const statuses = new Set(seen.map(({ status }) => status))
  return (['dead', 'left', 'suspect'] as const).find((status) => statuses.has(status)) ?? 'silent'
}

function conditionWord(condition: Exclude<Condition, 'up'>): string {
  if (condition === 'silent') return 'no response'
  return condition === 'starting' ? condition : statusWord(condition)
}

/** Places an unresponsive node on the side that heard from it last, or on the first side if none has. */
function sideThatHeardLast(
  name: string,
  sides: readonly string[][],
  views: readonly Answering[],
): string[] | undefined {
  const silentMs = (side: readonly string[]): number => {
    const seen = views.filter((view) => side.includes(view.name)).flatMap(({ members }) => members)
    return Math.min(...seen.filter((member) => member.name === name).map((member) => member.silentMs))
  }
  const leastMs = Math.min(...sides.map(silentMs))
  return sides.find((side) => silentMs(side) <= leastMs + SAME_TIME_MS)
}

function linksBetween(
  nodes: ReadonlyMap<string, GraphNode>,
  views: readonly Answering[],
): readonly (readonly [string, string])[] {
  const links = new Map<string, readonly [string, string]>()
  for (const view of views)
    for (const { name, linked } of view.members) {
      if (!linked || name === view.name || !nodes.has(name)) continue
      const [one, other] = name < view.name ? [name, view.name] : [view.name, name]
      links.set(`${one} ${other}`, [one, other])
    }
  return [...links.values()]
}
