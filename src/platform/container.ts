/** The size of the container or machine, which an operator can change while the process runs. */

import type { Timers } from '../core/ports.ts'
import { CgroupLimits } from './cgroup-limits.ts'
import { systemClock } from './clock.ts'
import { type ContainerSize, containerSize, reportedLimitBytes } from './memory.ts'
import { followText } from './text-file.ts'

/** A poll that has taken this long reads the remaining files without blocking the event loop. */
const BLOCKING_MS_MAX = 2

export class Container {
  readonly #limits = new CgroupLimits()
  readonly initialSize: ContainerSize = containerSize(this.#limits.latest)

  /**
   * Calls `resized` within a few seconds of each change of the available memory, until the returned function is called.
   * Two consecutive polls must agree, because the limits are not read at one instant.
   */
  follow(timers: Timers, resized: (availableBytes: number) => void): () => void {
    const read = async (): Promise<string> => {
      const blockingEndMs = systemClock.monoMs() + BLOCKING_MS_MAX
      // Node.js always blocks while it reads /sys. If that is slow, as in some sandboxes, no time is left for our reads.
      const reportedBytes = reportedLimitBytes()
      await this.#limits.refresh(blockingEndMs)
      return String(containerSize(this.#limits.latest, reportedBytes).availableBytes)
    }
    return followText(String(this.initialSize.availableBytes), read, timers, (text) => {
      if (typeof text === 'string') resized(Number(text))
    })
  }
}
