/** Decides how many connections a node has room for, by the rules `admit` and `borrow`, and charges their fixed cost. */

import { CLIENTS_MAX, CONNECTION_BYTES } from './budget-size.ts'
import type { Ledger } from './ledger.ts'

/** Shares of the budget: for the fixed cost of clients, for the connections in their handshake, and for both together. */
const CLIENTS_SHARE = 1 / 2
const HANDSHAKES_SHARE = 3 / 8
const SOCKETS_SHARE = 5 / 8
/**
 * Clients are admitted up to the first fraction of the unused memory, and disconnected above the second. The gap keeps
 * small changes in the size of the store from disconnecting them.
 */
const ADMITTED_SHARE = 3 / 4
const KEPT_SHARE = 7 / 8
/** Each client beyond this number borrows room for its watches and for one read, within a share of the unused memory. */
const CROWD_CLIENTS = 256
const CROWD_BYTES_EACH = 64 * 1024
const CROWD_SHARE = 1 / 3

export class ClientLimit {
  /** The number of admitted clients. Read-only for other classes. */
  count = 0
  /** The rule `backstop` sets this while it waits for the memory of disconnected clients. */
  isRefusing = false
  readonly #ledger: Ledger
  #unusedBytes = 0
  #isTight = false

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /** How many clients without TLS fit at present. */
  get countMax(): number {
    return Math.min(CLIENTS_MAX, Math.floor(this.#bytesWith(ADMITTED_SHARE) / CONNECTION_BYTES))
  }

  /** The fixed cost of the clients that must be disconnected because the unused memory has shrunk. */
  get excessBytes(): number {
    const { admittedBytes } = this.#ledger
    return admittedBytes > this.#bytesWith(KEPT_SHARE) ? admittedBytes - this.#bytesWith(ADMITTED_SHARE) : 0
  }

  get hasTooManyHandshakes(): boolean {
    const { admittedBytes, handshakeBytes, size } = this.#ledger
    const ownBytes = Math.min(HANDSHAKES_SHARE * size.bytes, SOCKETS_SHARE * size.bytes - admittedBytes)
    return handshakeBytes > ownBytes + (this.#isTight ? 0 : ADMITTED_SHARE * this.#unusedBytes)
  }

  offer(totalBytes: number, isTight: boolean): void {
    const { isFixed, bytes } = this.#ledger.size
    this.#unusedBytes = isFixed ? 0 : Math.max(0, totalBytes - bytes)
    this.#isTight = isTight
    this.#borrow()
  }

  /** Charges a connection that has not identified itself yet. A negative amount ends the charge. */
  chargeHandshake(bytes: number): void {
    this.#ledger.handshakeBytes += bytes
    this.#ledger.stateBytes += bytes
    this.#borrow()
  }

  admit(fixedBytes: number): boolean {
    const { admittedBytes, lacksCapacity } = this.#ledger
    const mayBorrow = !this.#isTight && !lacksCapacity
    const fits = admittedBytes + fixedBytes <= this.#bytesWith(mayBorrow ? ADMITTED_SHARE : 0)
    if (!fits || this.isRefusing || this.count >= CLIENTS_MAX) return false
    this.#charge(1, fixedBytes)
    return true
  }

  release(fixedBytes: number): void {
    this.#charge(-1, fixedBytes)
  }

  #charge(sign: 1 | -1, fixedBytes: number): void {
    this.count += sign
    this.#ledger.admittedBytes += sign * fixedBytes
    this.#ledger.stateBytes += sign * fixedBytes
    this.#borrow()
  }

  /** The room for the fixed cost of clients, with this share of the unused memory. */
  #bytesWith(unusedShare: number): number {
    return CLIENTS_SHARE * this.#ledger.size.bytes + unusedShare * this.#unusedBytes
  }

  /**
   * Keeps borrowed memory while it is in use. Otherwise each disconnect would shrink the budget and could force
   * another.
   */
  #borrow(): void {
    const ledger = this.#ledger
    const fixedBytes = Math.max(0, ledger.admittedBytes + ledger.handshakeBytes - this.#bytesWith(0))
    const crowdBytes = CROWD_BYTES_EACH * Math.max(0, this.count - CROWD_CLIENTS)
    const dueBytes = fixedBytes + Math.min(crowdBytes, CROWD_SHARE * this.#unusedBytes)
    const keptBytes = Math.min(ledger.borrowedBytes, ledger.usedBytes - this.#bytesWith(0))
    ledger.borrowedBytes = Math.floor(Math.min(this.#unusedBytes, Math.max(dueBytes, keptBytes)))
    ledger.assertNotNegative()
  }
}
