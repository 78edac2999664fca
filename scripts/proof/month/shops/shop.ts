/** A machine behind a slow line that keeps breaking. */

import { setTimeout as sleep } from 'node:timers/promises'
import { between } from '../../../../sim/faults/family/draw.ts'
import { NarrowLink } from '../../../support/narrow-link.ts'
import { Machine } from './machine.ts'

const LINE = { bytesPerSecond: 250_000, delayMs: 40 }
const BREAK_MS = [200, 2_000] as const

export class Shop extends Machine {
  readonly line: NarrowLink = Object.assign(new NarrowLink(), LINE)
  breaks = 0

  /** Lets the line work for a time in this range between two breaks, until the returned function is called. */
  keepBreaking(leastMs: number, mostMs: number): () => void {
    let isOver = false
    const run = async (): Promise<void> => {
      while (true) {
        await sleep(between(Math.random, leastMs, mostMs), undefined, { ref: false })
        if (isOver) return
        this.breaks++
        await this.line.whileDown(() => sleep(between(Math.random, ...BREAK_MS)))
      }
    }
    void run()
    return () => {
      isOver = true
    }
  }
}
