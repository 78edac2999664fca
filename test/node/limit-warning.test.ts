/** A node warns when its memory limit does not fit beside the rest of its process. */

import { expect, it } from 'vitest'
import { warnIfLimitDoesNotFit } from '../../src/node/limit-warning.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const MIB = 2 ** 20

/** The checks that warn in a container of 384 MiB, given the resident size and the entries at each check, MiB. */
function warningChecks(
  resident: readonly number[],
  used: readonly number[],
  available: readonly number[] = [],
): number[] {
  const time = new VirtualTime()
  const checks: number[] = []
  let check = 0
  const logger = { warn: () => checks.push(check) }
  const end = warnIfLimitDoesNotFit(time, logger, {
    availableBytes: () => (available[check] ?? 384) * MIB,
    residentBytes: () => (resident[check] ?? 0) * MIB,
    report: () => ({ usedBytes: (used[check] ?? 0) * MIB, transferBytes: 0, ownLimitBytes: 179 * MIB }),
  })
  for (check = 1; check < resident.length; check++) time.step()
  end()
  expect(time.armed).toBe(0)
  return checks
}

it('warns once, at the start, beside a large application', () => {
  expect(warningChecks([260, 280], [0, 10])).toEqual([0])
})

it('warns when the application grows later', () => {
  expect(warningChecks([60, 80, 280], [0, 10, 10])).toEqual([2])
})

it('warns at each reduction of the container that leaves too little for the limit', () => {
  expect(warningChecks([60, 60, 60, 60], [], [384, 200, 200, 150])).toEqual([1, 3])
})

it('is silent while a node alone fills its limit and is emptied again', () => {
  expect(warningChecks([60, 200, 320, 320], [0, 90, 179, 0])).toEqual([])
})
