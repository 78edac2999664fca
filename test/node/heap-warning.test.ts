/** The warning before the heap of a process is full. */

import { expect, it } from 'vitest'
import type { Logger } from '../../src/core/ports.ts'
import { watchHeap } from '../../src/node/heap-warning.ts'
import { VirtualTime } from '../support/virtual-time.ts'

it('warns when the heap is nearly full, and again only after usage has dropped', () => {
  const time = new VirtualTime()
  const warnings: object[] = []
  const ignore = (): void => undefined
  const logger: Logger = { debug: ignore, info: ignore, error: ignore, warn: (fields) => warnings.push(fields) }
  let share = 0.5
  const end = watchHeap(time, logger, () => share)
  const counts = [0.5, 0.9, 0.95, 0.8, 0.9, 0.6, 0.9].map((next) => {
    share = next
    time.step()
    return warnings.length
  })
  expect(counts).toEqual([0, 1, 1, 1, 1, 1, 2])
  end()
  expect(time.armed).toBe(0)
})
