/** Records which running processes have been linked, and can therefore find each other without a seed. */

import type { Input } from '../../src/core/protocol/step.ts'
import type { Host } from '../../src/host/host.ts'
import type { SimNode } from '../cluster/sim-node.ts'

export class Meetings {
  /** Process → the peers to which it has had a link, unless an operator has made it forget them since. */
  readonly #peers = new WeakMap<Host, Set<string>>()

  stepped({ host }: SimNode, input: Input): void {
    if (host === undefined) return
    if (input.kind === 'linkUp') this.#peers.set(host, (this.#peers.get(host) ?? new Set<string>()).add(input.peer))
    else if (input.kind === 'forget') this.#peers.get(host)?.delete(input.name)
  }

  hasMet({ host }: SimNode, { name }: SimNode): boolean {
    return host !== undefined && this.#peers.get(host)?.has(name) === true
  }

  hasMetAnyone({ host }: SimNode): boolean {
    return host !== undefined && this.#peers.has(host)
  }
}
