/**
 * This node's view of whether the voters are automatic or fixed. The authority is the configuration that the voters
 * store. The log records only that a list was once automatic, which the rule `confirm` needs.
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

  /** The latest mode that this node has heard, perhaps that of a previous list. */
  get latest(): ListMode {
    return this.#mode
  }

  get isAutomatic(): boolean {
    return this.#mode.epoch === this.#ports.voters.seats.epoch && this.#mode.isAutomatic
  }

  /** Whether this node has ever seen the current list as automatic, or a list from which it descends by reconfigurations. */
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
    // On a tie, automatic wins: a voter may start without the configuration that the others have.
    if (order > 0 || (order === 0 && mode.isAutomatic)) this.#mode = mode
    if (!mode.isAutomatic || this.#descendsFromAutomatic(mode.epoch)) return
    this.#automaticEpoch = mode.epoch
    this.#ports.append({ kind: 'automatic', epoch: mode.epoch })
  }

  /** The rule `rank`: a reconfiguration increments the epoch, whereas `voters set --again` leaves a gap. */
  #descendsFromAutomatic(epoch: number): boolean {
    return this.#automaticEpoch !== undefined && epoch < this.#automaticEpoch + EPOCH_GAP
  }
}
