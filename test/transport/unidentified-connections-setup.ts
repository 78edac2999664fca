/** What the quick and the slow tests of `unidentified-connections` share. */

import type { Link } from '../../src/core/ports.ts'
import type { ListenOptions } from '../../src/transport/ws-listener.ts'
import { Witness } from '../support/witness.ts'
import { witnessed } from './sockets.ts'

/** Closes its link after a first frame that does not begin with `hey`. */
class Owner extends Witness {
  readonly #link: Link

  constructor(link: Link) {
    super()
    this.#link = link
  }

  override frame(bytes: Uint8Array): void {
    super.frame(bytes)
    if (this.frames.length === 1 && !Buffer.from(bytes).toString().startsWith('hey'))
      this.#link.close('this is no hello')
  }
}

export const start = (options?: Partial<ListenOptions>) => witnessed(options, (link) => new Owner(link))
