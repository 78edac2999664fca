/**
 * What this node has heard of the mode of the voter list: whether the list is automatic, or an operator has fixed it. The
 * configuration of the voters decides. The log keeps only that a list has been automatic, which the rule `confirm` needs.
 */

import type { ElectionChange, ListMode } from '../../protocol/election-message.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { EPOCH_GAP } from '../base/voter-list.ts'

export class KnownMode {
  readonly #ports: ElectionPorts
  #mode: ListMode = { epoch: 0, number: 0, isAutomatic: false }
  /** The epoch of a list that has been automatic. Unlike the mode, it is in the log. */
  #automaticEpoch: number | undefined

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  /** The latest mode that this node has heard, perhaps that of a former list. */
  get latest(): ListMode {
    return this.#mode
  }

  get isAutomatic(): boolean {
    return this.#mode.epoch === this.#ports.voters.seats.epoch && this.#mode.isAutomatic
  }

  /** Whether this node has ever seen the present list automatic, or one that it has replaced by reconfigurations. */
  get hasBeenAutomatic(): boolean {
    return this.#descendsFromAutomatic(this.#ports.voters.seats.epoch)
  }

  /** Whether this node knows that an operator has fixed the voters. After a restart, neither this nor `isAutomatic` may hold. */
  get isFixed(): boolean {
    const isHeard = this.#mode.epoch === this.#ports.voters.seats.epoch
    return isHeard ? !this.#mode.isAutomatic : !this.hasBeenAutomatic
  }

  replay(change: ElectionChange): void {
    if (change.kind === 'automatic') this.#automaticEpoch = change.epoch
  }

  *changes(): Iterable<ElectionChange> {
    if (this.#automaticEpoch !== undefined) yield { kind: 'automatic', epoch: this.#automaticEpoch }
  }

  learn(mode: ListMode): void {
    const known = this.#mode
    const order = mode.epoch - known.epoch || mode.number - known.number
    // Voters of older versions begin without the configuration that the others of their list have.
    if (order > 0 || (order === 0 && mode.isAutomatic)) this.#mode = mode
    if (!mode.isAutomatic || this.#descendsFromAutomatic(mode.epoch)) return
    this.#automaticEpoch = mode.epoch
    this.#ports.append({ kind: 'automatic', epoch: mode.epoch })
  }

  /** The rule `rank`: reconfigurations count the epoch on by 1, and `set --again` leaves a gap. */
  #descendsFromAutomatic(epoch: number): boolean {
    return this.#automaticEpoch !== undefined && epoch < this.#automaticEpoch + EPOCH_GAP
  }
}
