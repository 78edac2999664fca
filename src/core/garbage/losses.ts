/** A *loss* is a group of members that fell silent at about the same time. All times are HLC. */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Loss } from '../protocol/message.ts'

/** The cuts of a `Collection`. They begin a little earlier, since a touch that shortened an expiry may not have arrived. */
export function cutsOf(losses: readonly Loss[], slack: number): number[] {
  return [...new Set(losses.flatMap(({ from, to }) => [Math.max(0, from - slack), from, to]))]
}

/**
 * Joins the losses that are within `slack` of each other, and keeps at most `countMax`, the earliest first. These are the
 * latest ones and the largest of the others, because that one most probably separates this node from running members.
 */
export function keptLosses(all: readonly Loss[], slack: number, countMax: number): Loss[] {
  const losses: Loss[] = []
  for (const loss of all.toSorted((one, other) => one.to - other.to)) {
    const previous = losses.at(-1)
    if (previous === undefined || loss.to - previous.to > slack) losses.push(loss)
    else losses[losses.length - 1] = joined(previous, loss)
  }
  const largestFirst = losses.slice(0, 1 - countMax).sort((one, other) => other.size - one.size)
  return [...largestFirst.slice(0, 1), ...losses.slice(1 - countMax)]
}

function joined(earlier: Loss, later: Loss): Loss {
  return { from: Math.min(earlier.from, later.from), to: later.to, size: earlier.size + later.size }
}

export function recordOf(topic: 'missedCuts' | 'patience', losses: readonly Loss[]): MemberNotesRecord {
  const notes: [string, number][] = [['losses', losses.length]]
  for (const [index, { from, to, size }] of losses.entries())
    notes.push([`from${index}`, from], [`to${index}`, to], [`size${index}`, size])
  return { kind: 'memberNotes', topic, notes }
}

export function lossesOf({ notes }: MemberNotesRecord, countMax: number): Loss[] {
  const numbers = new Map(notes)
  return Array.from({ length: Math.min(countMax, numbers.get('losses') ?? 0) }, (_, index) => ({
    from: numbers.get(`from${index}`) ?? 0,
    to: numbers.get(`to${index}`) ?? 0,
    size: numbers.get(`size${index}`) ?? 0,
  }))
}
