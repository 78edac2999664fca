/** A DNS name that resolves to all nodes, as one process sees it. Like a real transport, it rotates through the answer. */

import type { Transport } from '../../src/core/ports.ts'

export const SEED_NAME = 'sim://peers'

export class SeedName {
  /** The addresses in the latest answer. */
  addresses: readonly string[] = []
  readonly #lookUp: () => readonly string[]
  #dials = 0

  constructor(lookUp: () => readonly string[]) {
    this.#lookUp = lookUp
  }

  resolving(transport: Transport): Transport {
    return {
      dial: (address, events) => transport.dial(address === SEED_NAME ? this.#next() : address, events),
      machinesAt: (address) => (address === SEED_NAME ? this.addresses.length : 1),
    }
  }

  #next(): string {
    this.addresses = this.#lookUp()
    return this.addresses[this.#dials++ % this.addresses.length] ?? SEED_NAME
  }
}
