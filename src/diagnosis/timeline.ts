/** The events of all nodes as one story. Several nodes tell of one event, such as the death of a member. */

import type { EventReport } from '../core/protocol/report.ts'
import { count } from './words.ts'

export interface TimelineEvent extends Omit<EventReport, 'about'> {
  /** The nodes that tell of it. */
  readonly nodes: readonly string[]
  /** The names and figures of the event. */
  readonly about: string
  /** Whether it tells of lost updates. */
  readonly isLoss: boolean
}

type Joined = TimelineEvent & { nodes: string[]; latestMs: number }

/** Nodes notice one event within this time, ms. */
const TOGETHER_MS = 10_000
/** Facts that say nothing to a reader of the story. */
const DETAILS: ReadonlySet<string> = new Set(['origin', 'mine', 'address', 'url', 'code'])

/** The events in the order in which they last happened. */
export function timelineOf(
  histories: readonly { readonly name: string; readonly events: readonly EventReport[] }[],
): readonly TimelineEvent[] {
  const all = histories.flatMap(({ name, events }) => events.map((event) => ({ name, event })))
  const story: Joined[] = []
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
    const told = { ...event, about, isLoss: event.about.lost !== undefined, nodes: [name] }
    latest.set(subject, told)
    story.push(told)
  }
  return story.sort((a, b) => a.latestMs - b.latestMs)
}

function factsOf({ about }: EventReport): string {
  return Object.entries(about)
    .filter(([name, fact]) => !DETAILS.has(name) && fact !== '')
    .map(([name, fact]) => {
      if (name === 'lost') return count(Number(fact), 'lost update')
      return ['member', 'peer', 'holder', 'reason'].includes(name) ? String(fact) : `${name} ${fact}`
    })
    .join(', ')
}
