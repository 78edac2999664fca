/**
 * What this node has heard of the mode of the voter list: whether the list is self-named, or an operator has fixed it. The
 * charter of the voters decides. The log keeps only that a list has been self-named, which the rule `confirm` needs.
 */

import type { ElectionChange, ListMode } from '../protocol/election-message.ts'
import type { ElectionPorts } from './election-ports.ts'
import { FOUNDING_GAP } from './voter-list.ts'

export class KnownMode {
  readonly #ports: ElectionPorts
  #mode: ListMode = { founding: 0, number: 0, isSelfNamed: false }
  /** The founding of a list that has been self-named. Unlike the mode, it is in the log. */
  #selfNamedFounding: number | undefined

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  /** The latest mode that this node has heard, perhaps that of a former list. */
  get latest(): ListMode {
    return this.#mode
  }

  get isSelfNamed(): boolean {
    return this.#mode.founding === this.#ports.voters.seats.founding && this.#mode.isSelfNamed
  }

  /** Whether this node has ever seen the present list self-named, or one that it has replaced by reconfigurations. */
  get hasBeenSelfNamed(): boolean {
    return this.#descendsFromSelfNamed(this.#ports.voters.seats.founding)
  }

  /** Whether this node knows that an operator has fixed the voters. After a restart, neither this nor `isSelfNamed` may hold. */
  get isFixed(): boolean {
    const isHeard = this.#mode.founding === this.#ports.voters.seats.founding
    return isHeard ? !this.#mode.isSelfNamed : !this.hasBeenSelfNamed
  }

  replay(change: ElectionChange): void {
    if (change.kind === 'selfNamed') this.#selfNamedFounding = change.founding
  }

  *changes(): Iterable<ElectionChange> {
    if (this.#selfNamedFounding !== undefined) yield { kind: 'selfNamed', founding: this.#selfNamedFounding }
  }

  learn(mode: ListMode): void {
    const known = this.#mode
    const order = mode.founding - known.founding || mode.number - known.number
    // Voters of older versions begin without the charter that the others of their list have.
    if (order > 0 || (order === 0 && mode.isSelfNamed)) this.#mode = mode
    if (!mode.isSelfNamed || this.#descendsFromSelfNamed(mode.founding)) return
    this.#selfNamedFounding = mode.founding
    this.#ports.append({ kind: 'selfNamed', founding: mode.founding })
  }

  /** The rule `rank`: reconfigurations count the founding on by 1, and `set --again` leaves a gap. */
  #descendsFromSelfNamed(founding: number): boolean {
    return this.#selfNamedFounding !== undefined && founding < this.#selfNamedFounding + FOUNDING_GAP
  }
}
