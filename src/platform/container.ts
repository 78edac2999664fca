/** The size of the container or machine, which an operator can change while the process runs. */

import type { Timers } from '../core/ports.ts'
import { CgroupLimits } from './cgroup-limits.ts'
import { type ContainerSize, containerSize } from './memory.ts'
import { followText } from './text-file.ts'

export class Container {
  readonly #limits = new CgroupLimits()
  readonly initialSize: ContainerSize = containerSize(this.#limits.latest)

  /**
   * Calls `resized` within a few seconds of each change of the available memory, until the returned function is called.
   * Two consecutive polls must agree, because the limits are not read at one instant.
   */
  follow(timers: Timers, resized: (availableBytes: number) => void): () => void {
    const read = async (): Promise<string> => {
      await this.#limits.refresh()
      return String(containerSize(this.#limits.latest).availableBytes)
    }
    return followText(String(this.initialSize.availableBytes), read, timers, (text) => {
      if (typeof text === 'string') resized(Number(text))
    })
  }
}
