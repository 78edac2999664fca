/** The device checker reports real mistakes of a device, and exempts what the device could not have known. */

import { expect, it } from 'vitest'
import { DeviceTruth } from '../../sim/devices/device-truth.ts'

const FOR_EVER = Number.POSITIVE_INFINITY

it.each([
  ['reported if the device wrote that value', [], FOR_EVER, 1],
  ['exempt if a copy of the device also sent that value', ['d1', 'd2'], FOR_EVER, 0],
  ['reported if only other devices shared that value', ['d2', 'd3'], FOR_EVER, 1],
  ['exempt if that value would have expired by then', [], 2_000, 0],
  ['reported if that value would not have expired yet', [], 60_000, 1],
] as const)('a change to a deleted value is %s', (_, copies, ttl, findings) => {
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

it.each([
  ['reported if that value has one version', [100, 100], false, 1],
  ['exempt if that value was sent again after a lost response', [100, 800], false, 0],
  ['reported if that value was sent again after its acknowledgement', [100, 800], true, 1],
] as const)('a conflict with a value that the device had seen is %s', (_, arrivalsMs, isAnswered, findings) => {
  const truth = new DeviceTruth()
  const theirs = truth.wrote('a', 'd1', undefined, 0)
  for (const atMs of arrivalsMs) {
    truth.sent(theirs)
    truth.arrived(theirs, atMs)
    if (isAnswered) truth.acknowledged(theirs)
  }
  const mine = truth.wrote('a', 'd2', theirs, 900)
  truth.told('d2', { key: 'a', mine, theirs, kept: 'mine', maybeApplied: false }, false)
  expect(truth.findings).toHaveLength(findings)
})
