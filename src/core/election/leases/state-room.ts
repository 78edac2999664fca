/**
 * What the voters have last told this node about their saved states. The rule `room`: the holder's node decides whether
 * a save fits, before it sends anything. A voter cannot refuse one, since it may be the write-back of a confirmed state.
 */

import type { Refusal } from '../../errors.ts'
import type { Held, StateUsage } from '../../protocol/election-message.ts'
import { isTombstone } from '../base/deleted-state.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { previousReleaseMember } from '../base/previous-release.ts'
import { type Demand, MIB, NO_USAGE, shortageOf, storedBytes, storedCount } from '../base/state-limits.ts'

/** Busy nodes need about this long to exchange a thousand states, and a mebibyte of them. */
const THOUSAND_STATES_MS = 20
const MIB_MS = 40

export class StateRoom {
  readonly #ports: ElectionPorts
  readonly #bySeat = new Map<number, StateUsage>()

  constructor(ports: ElectionPorts) {
    this.#ports = ports
  }

  heard({ seat, usage = NO_USAGE }: Held): void {
    this.#bySeat.set(seat, usage)
  }

  listChanged(): void {
    this.#bySeat.clear()
  }

  /** The most states and tombstones that any voter has. `own` is the usage of this node's voter. */
  count(own: StateUsage = NO_USAGE): number {
    return Math.max(...[own, ...this.#bySeat.values()].map(storedCount))
  }

  /** How long the states prolong the transfer of a snapshot. `own` is the usage of this node's voter. */
  transferMs(own: StateUsage = NO_USAGE): number {
    const bytes = Math.max(...[own, ...this.#bySeat.values()].map(storedBytes))
    return Math.floor((THOUSAND_STATES_MS * this.count(own)) / 1_000 + (MIB_MS * bytes) / MIB)
  }

  /** Why `value` must not replace `stored`, which may be a tombstone. */
  refusalOf(value: Uint8Array, stored: Uint8Array | undefined): Refusal | undefined {
    const older = isTombstone(value) ? previousReleaseMember(this.#ports) : undefined
    if (older !== undefined) {
      const reason = `${older} runs the previous release, which cannot delete the state of a lease: upgrade that node`
      return { code: 'ERR_PROTOCOL', reason }
    }
    const demand = demandOf(value, stored)
    if (demand === undefined) return undefined
    const shortages = [...this.#bySeat.values()].flatMap((usage) => shortageOf(usage, demand) ?? [])
    const votersWithRoom = this.#bySeat.size - shortages.length
    return votersWithRoom >= this.#ports.voters.quorumSize ? undefined : shortages[0]
  }
}

function demandOf(value: Uint8Array, stored: Uint8Array | undefined): Demand | undefined {
  if (isTombstone(value)) return stored === undefined ? 'tombstone' : undefined
  if (stored === undefined || isTombstone(stored)) return 'new'
  return value.length > stored.length ? 'growth' : undefined
}
