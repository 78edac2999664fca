/** Says which calls of a program a fault has met. */

import type { EventOf } from '../history/recording.ts'

const LISTED_CALLS_MAX = 3
const SUBJECT_CHARS_MAX = 40

/** A request of a program, until its first answer. */
export interface TimedCall {
  readonly client: string
  readonly process?: string | undefined
  readonly node: string
  readonly verb: string
  readonly subject: string
  readonly sentMs: number
  readonly endedMs: number | undefined
}

/** For example `put seat/7 (c1 at n1), get seat/7 (c2 at n3)`. Calls at the nodes of the fault come first. */
export function metCalls({ atMs, untilMs, nodes }: EventOf<'fault'>, calls: readonly TimedCall[]): string {
  const wasUnderWay = ({ sentMs, endedMs = Number.POSITIVE_INFINITY }: TimedCall): boolean =>
    sentMs <= untilMs && endedMs > atMs
  const isStruck = ({ node, client }: TimedCall): boolean => nodes.includes(node) || nodes.includes(client)
  const met = calls.filter(wasUnderWay)
  const ordered = [...met.filter(isStruck), ...met.filter((call) => !isStruck(call))]
  return listOf(ordered.map(wordsOf))
}

/** The calls that the crash or pause of a process has interrupted. */
export function interruptedCalls({ atMs, process }: EventOf<'fault'>, calls: readonly EventOf<'call'>[]): string {
  const wasUnderWay = (call: EventOf<'call'>): boolean => call.atMs <= atMs && (call.endedMs ?? atMs) >= atMs
  return listOf(calls.filter((call) => call.process === process && wasUnderWay(call)).map(({ words }) => words))
}

function listOf(calls: readonly string[]): string {
  const distinct = [...new Set(calls)]
  if (distinct.length === 0) return 'no call'
  const listed = distinct.slice(0, LISTED_CALLS_MAX).join(', ')
  return distinct.length > LISTED_CALLS_MAX ? `${listed} and ${distinct.length - LISTED_CALLS_MAX} more` : listed
}

function wordsOf({ verb, subject, client, process = client, node }: TimedCall): string {
  const shown = subject.length > SUBJECT_CHARS_MAX ? `${subject.slice(0, SUBJECT_CHARS_MAX)}…` : subject
  return `${`${verb} ${shown}`.trimEnd()} (${process} at ${node})`
}
