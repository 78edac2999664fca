/** The device checker reports real mistakes of a device, and exempts what the device could not have known. */

import { expect, it } from 'vitest'
import { DeviceTruth } from '../../sim/devices/device-truth.ts'

const FOR_EVER = Number.POSITIVE_INFINITY

it.each([
  ['was its own', [], FOR_EVER, 1],
  ['was that of a copy of its disk', ['d1', 'd2'], FOR_EVER, 0],
  ['was that of devices which it does not know', ['d2', 'd3'], FOR_EVER, 1],
  ['would have ended meanwhile', [], 2_000, 0],
  ['would still be there', [], 60_000, 1],
] as const)('a device that changes a deleted value brings it back if the value %s', (_, copies, ttl, findings) => {
  const truth = new DeviceTruth()
  const first = truth.wrote('a', 'd1', undefined, 0, ttl)
  truth.copied(first, copies)
  truth.arrived(first, 100)
  truth.deleted('a', first, 200)
  const second = truth.wrote('a', 'd1', first, 300)
  truth.arrived(second, 5_000)
  truth.judge(new Map([['a', second]]), true, 10_000)
  expect(truth.findings).toHaveLength(findings)
})
