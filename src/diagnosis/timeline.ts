/**
 * Merges the events of all nodes into one timeline. An event that several nodes report, such as a member's failure,
 * appears once.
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

type Joined = TimelineEvent & { nodes: string[]; latestMs: number }

/** Equal reports of different nodes within this time are treated as one event. */
const TOGETHER_MS = 10_000
/** Fields that are too technical for the timeline. */
const DETAILS: ReadonlySet<string> = new Set(['origin', 'mine', 'address', 'url', 'code'])

/** Returns the merged events, ordered by their most recent occurrence. */
export function timelineOf(
  histories: readonly { readonly name: string; readonly events: readonly EventReport[] }[],
): readonly TimelineEvent[] {
  const all = histories.flatMap(({ name, events }) => events.map((event) => ({ name, event })))
  const timeline: Joined[] = []
  const latest = new Map<string, Joined>()
  for (const { name, event } of all.sort((a, b) => a.event.atMs - b.event.atMs)) {
    const about = factsOf(event)
    const subject = `${event.text} ${about}`
    const same = latest.get(subject)
    if (same !== undefined && event.atMs - same.atMs < TOGETHER_MS && !same.nodes.includes(name)) {
      same.nodes.push(name)
      same.latestMs = Math.max(same.latestMs, event.latestMs)
      continue
    }
    const merged = { ...event, about, isLoss: event.about.lost !== undefined, nodes: [name] }
    latest.set(subject, merged)
    timeline.push(merged)
  }
  return timeline.sort((a, b) => a.latestMs - b.latestMs)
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
