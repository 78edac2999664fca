/** Remembers to which nodes this one has reported its current membership, for the rules `lone` and `withdraw`. */

import type { MemberTable } from '../../membership/member-table.ts'
import type { OriginId } from '../../model/origin.ts'
import { COMMAND_MS_MAX } from '../base/election-ports.ts'

/** This long after a report, the selection that used it has ended, and its list has had time to arrive. */
const IN_USE_MS = 2 * COMMAND_MS_MAX

interface Query {
  readonly run: OriginId | undefined
  readonly attempt: number
  readonly answeredMs: number
}

export class MembershipReports {
  readonly #members: MemberTable
  /** The membership that all `#receivers` were told. */
  #reported = ''
  readonly #receivers = new Set<string>()
  /** The latest query of each member's current run. The attempts of one run increase. */
  readonly #queries = new Map<string, Query>()

  constructor(members: MemberTable) {
    this.#members = members
  }

  /** Returns false for a repeated or overtaken query, whose sender may already have selected voters from an earlier report. */
  add(receiver: string, attempt: number, nowMs: number): boolean {
    for (const [name, { run }] of this.#queries) if (run !== this.#runOf(name)) this.#queries.delete(name)
    if (attempt <= (this.#queries.get(receiver)?.attempt ?? -1)) return false
    this.#queries.set(receiver, { run: this.#runOf(receiver), attempt, answeredMs: nowMs })
    const current = this.#current
    if (current !== this.#reported) this.#receivers.clear()
    this.#reported = current
    this.#receivers.add(receiver)
    return true
  }

  /** The nodes that may be selecting voters from a report of this one. */
  selectors(nowMs: number): readonly string[] {
    const recent = [...this.#queries].filter(([, { answeredMs }]) => nowMs - answeredMs < IN_USE_MS)
    return recent.map(([name]) => name)
  }

  isCurrentAt(receiver: string): boolean {
    return this.#receivers.has(receiver) && this.#reported === this.#current
  }

  #runOf(name: string): OriginId | undefined {
    return this.#members.get(name)?.heartbeat.origin
  }

  get #current(): string {
    const names = Array.from(this.#members.values(), ({ name }) => name)
    return names.sort().join(' ')
  }
}
