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
const ALIVE = 'A member is alive again'
const RESTARTED = 'A member came back as a new instance'
const STATUS_CHANGES: ReadonlySet<string> = new Set([DEAD, DEAD_BY_GOSSIP, ALIVE, 'A member has stopped'])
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
  const openBySubject = new Map<string, Group>()
  const byLostVersion = new Map<string, Group>()
  for (const report of reports) {
    const subject = subjectOf(report)
    const open = openBySubject.get(subject)
    const simultaneous = open !== undefined && isSameEvent(open, report) ? open : undefined
    let group = overlappingLoss(report, byLostVersion) ?? simultaneous
    if (group === undefined) {
      group = [report]
      groups.push(group)
      openBySubject.set(subject, group)
    } else group.push(report)
    for (const version of identifiedVersions(report)) byLostVersion.set(version, group)
    closeSuperseded(openBySubject, report)
  }
  return groups
}

/**
 * If a report lists only some of its lost writes, those that an earlier line has counted cannot be subtracted. So it
 * joins the line with which it shares a write, however old that line is.
 */
function overlappingLoss(report: Report, byLostVersion: ReadonlyMap<string, Group>): Group | undefined {
  if (listsAllVersions(report)) return undefined
  return identifiedVersions(report)
    .map((version) => byLostVersion.get(version))
    .find((group) => group !== undefined)
}

/** Reports from before and after a change belong to different events, such as two returns with a death in between. */
function closeSuperseded(openBySubject: Map<string, Group>, report: Report): void {
  const isChange = STATUS_CHANGES.has(report.text) || NETWORK_CHANGES.has(report.text)
  if (!isChange) return
  for (const [subject, group] of openBySubject) {
    if (supersedes(report, group)) openBySubject.delete(subject)
  }
}

function supersedes(change: Report, group: Group): boolean {
  if (group.at(-1) === change) return false
  const [first] = group
  if (STATUS_CHANGES.has(change.text)) {
    const isSameMember = first.about.member === change.about.member
    // A restart is reported both as a new instance and as a return.
    if (first.text === RESTARTED) return isSameMember && change.text !== ALIVE
    return isSameMember && STATUS_CHANGES.has(first.text)
  }
  // One partition reaches the nodes one after another, and each closes its links at once.
  if (isAboutLink(first)) return group.some(({ node }) => node === change.node)
  return true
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
  if (report.about.lost !== undefined && !isIdentifiedLoss(report)) return false
  return group.every(({ node }) => node !== report.node)
}

function isAboutLink({ text, about }: Report): boolean {
  return NETWORK_CHANGES.has(text) || about.peer !== undefined || about.seed !== undefined
}

function isIdentifiedLoss({ lostVersions, times }: Report): boolean {
  return lostVersions !== undefined && times === 1
}

function identifiedVersions(report: Report): readonly string[] {
  return isIdentifiedLoss(report) ? (report.lostVersions ?? []) : []
}

function listsAllVersions({ lostVersions, about }: Report): boolean {
  return lostVersions?.length === about.lost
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
  const identified = [...new Set(group.flatMap(identifiedVersions))]
  if (group.every(listsAllVersions)) {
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
