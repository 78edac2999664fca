/**
 * Merges the events of all nodes into one timeline. An event that several nodes report, such as a member's failure,
 * appears once. Each line must be true of every node that it names, so reports stay apart in case of doubt.
 */

import type { EventReport } from '../core/protocol/report.ts'
import { count } from './words.ts'

export interface TimelineEvent extends Omit<EventReport, 'about'> {
  /** The nodes that reported the event. */
  readonly nodes: readonly string[]
  /** The details of the event, as text. */
  readonly about: string
  /** Whether the event reports lost updates. */
  readonly isLoss: boolean
}

interface Report extends EventReport {
  readonly node: string
}

/** The reports of one event, oldest first. */
type Group = [Report, ...Report[]]

/** Equal reports of different nodes within this time are treated as one event. */
const TOGETHER_MS = 10_000
/** Each node reports on its own links, so only simultaneous reports suggest a common cause. */
const LINKS_TOGETHER_MS = 1_000
/** Fields that are too technical for the timeline. */
const DETAILS: ReadonlySet<string> = new Set(['origin', 'mine', 'address', 'url', 'code'])

export const DEAD = 'A member is dead'
export const DEAD_BY_GOSSIP = 'A member is dead, according to other members'
const STATUS_CHANGES: ReadonlySet<string> = new Set([
  DEAD,
  DEAD_BY_GOSSIP,
  'A member is alive again',
  'A member has stopped',
  'A member came back as a new instance',
])
const NETWORK_CHANGES: ReadonlySet<string> = new Set([
  'An operator has cut the links to these members',
  'An operator has healed all cut links',
])

/** Returns the merged events, ordered by their most recent occurrence. */
export function timelineOf(
  histories: readonly { readonly name: string; readonly events: readonly EventReport[] }[],
): readonly TimelineEvent[] {
  const reports = histories.flatMap(({ name, events }) => events.map((event) => ({ ...event, node: name })))
  reports.sort((a, b) => a.atMs - b.atMs)
  const timeline: TimelineEvent[] = []
  const counted = new Set<string>()
  for (const group of groupReports(reports)) {
    const event = isIdentifiedLoss(group[0]) ? toLossEvent(group, counted) : toEvent(group)
    if (event === undefined) continue
    for (const version of event.lostVersions ?? []) counted.add(version)
    timeline.push(event)
  }
  return timeline.sort((a, b) => a.latestMs - b.latestMs)
}

function groupReports(reports: readonly Report[]): readonly Group[] {
  const groups: Group[] = []
  const latestBySubject = new Map<string, Group>()
  const changes = new Changes()
  for (const report of reports) {
    const subject = subjectOf(report)
    const latest = latestBySubject.get(subject)
    const isOpen = latest?.every((earlier) => changes.isCurrent(earlier))
    if (latest !== undefined && isOpen && isSameEvent(latest, report)) latest.push(report)
    else {
      const group: Group = [report]
      groups.push(group)
      latestBySubject.set(subject, group)
    }
    changes.add(report)
  }
  return groups
}

/** Tracks which reports their own node has superseded, such as a death by a return, or a closed link by a heal. */
class Changes {
  /** The reports since the latest change, by node and topic. */
  readonly #byTopic = new Map<string, Report[]>()
  readonly #superseded = new Set<Report>()

  add(report: Report): void {
    const { node, text, about } = report
    const isChange = STATUS_CHANGES.has(text) || NETWORK_CHANGES.has(text)
    if (!isChange && !isAboutLink(report)) return
    const topic = STATUS_CHANGES.has(text) ? `${node} member ${about.member}` : `${node} network`
    const current = this.#byTopic.get(topic) ?? []
    if (isChange) {
      for (const earlier of current) this.#superseded.add(earlier)
      current.length = 0
    }
    current.push(report)
    this.#byTopic.set(topic, current)
  }

  isCurrent(report: Report): boolean {
    return !this.#superseded.has(report)
  }
}

/** Equal for all reports that can belong to one event. */
function subjectOf(report: Report): string {
  if (isIdentifiedLoss(report)) return report.text
  const text = report.text === DEAD_BY_GOSSIP ? DEAD : report.text
  return `${report.times} ${text} ${factsOf(report)}`
}

function isSameEvent(group: Group, report: Report): boolean {
  const [first] = group
  const apartMs = Math.max(report.atMs - first.atMs, Math.abs(report.latestMs - first.latestMs))
  if (apartMs >= (isAboutLink(report) ? LINKS_TOGETHER_MS : TOGETHER_MS)) return false
  // Equal counts do not show whether two nodes have detected the same lost updates.
  if (report.about.lost !== undefined) return isIdentifiedLoss(report)
  return group.every(({ node }) => node !== report.node)
}

function isAboutLink({ text, about }: Report): boolean {
  return NETWORK_CHANGES.has(text) || about.peer !== undefined || about.seed !== undefined
}

function isIdentifiedLoss({ lostVersions, times }: Report): boolean {
  return lostVersions !== undefined && times === 1
}

function toEvent(group: Group): TimelineEvent {
  const { node: _, ...first } = group[0]
  return {
    ...first,
    text: group.some(({ text }) => text === DEAD) ? DEAD : first.text,
    about: factsOf(first),
    latestMs: Math.max(...group.map(({ latestMs }) => latestMs)),
    isLoss: first.about.lost !== undefined,
    nodes: [...new Set(group.map(({ node }) => node))],
  }
}

/** Counts each lost write once, however many nodes have detected it. `undefined` if earlier lines have counted all. */
function toLossEvent(group: Group, counted: ReadonlySet<string>): TimelineEvent | undefined {
  const event = toEvent(group)
  const identified = [...new Set(group.flatMap(({ lostVersions = [] }) => lostVersions))]
  const isComplete = group.every(({ lostVersions, about }) => lostVersions?.length === about.lost)
  if (isComplete) {
    const lostVersions = identified.filter((version) => !counted.has(version))
    if (lostVersions.length === 0) return undefined
    return { ...event, about: count(lostVersions.length, 'lost update'), lostVersions }
  }
  if (group.length === 1) return event
  const least = Math.max(identified.length, ...group.map(({ about }) => Number(about.lost)))
  return { ...event, about: `at least ${count(least, 'lost update')}`, lostVersions: identified }
}

function factsOf({ about }: EventReport): string {
  return Object.entries(about)
    .filter(([name, fact]) => !DETAILS.has(name) && fact !== '')
    .map(([name, fact]) => {
      if (name === 'lost') return count(Number(fact), 'lost update')
      return ['member', 'peer', 'holder', 'reason', 'why'].includes(name) ? String(fact) : `${name} ${fact}`
    })
    .join(', ')
}
