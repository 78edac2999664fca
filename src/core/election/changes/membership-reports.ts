/** Remembers to which nodes this one has reported its current membership, for the rule `lone`. */

import type { MemberTable } from '../../membership/member-table.ts'

export class MembershipReports {
  readonly #members: MemberTable
  /** The membership that all `#receivers` were told. */
  #reported = ''
  readonly #receivers = new Set<string>()

  constructor(members: MemberTable) {
    this.#members = members
  }

  add(receiver: string): void {
    const current = this.#current
    if (current !== this.#reported) this.#receivers.clear()
    this.#reported = current
    this.#receivers.add(receiver)
  }

  isCurrentAt(receiver: string): boolean {
    return this.#receivers.has(receiver) && this.#reported === this.#current
  }

  get #current(): string {
    const names = Array.from(this.#members.values(), ({ name }) => name)
    return names.sort().join(' ')
  }
}
