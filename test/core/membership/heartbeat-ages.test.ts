/** The age of a heartbeat is correct regardless of its member's clock, and however late the heartbeat arrives. */

import { describe, expect, it } from 'vitest'
import { HeartbeatAges } from '../../../src/core/membership/heartbeat-ages.ts'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'

/** The member's clock is this far ahead of the node's monotonic clock, ms. */
const OFFSET_MS = 1_800_000_030_000
/** The allowance for drift lowers an age by a thousandth of the time since the fastest heartbeat. */
const WITHIN_50_MS = -2

function heartbeatAt(madeMs: number, lastWrite = 0) {
  return { ...initialHeartbeat('a/1/0/a', 0, '', 0), wallMs: OFFSET_MS + madeMs, lastWrite }
}

/** The ages after two heartbeats that arrived without delay, the last one at 1,000 ms. */
function calibrated(): HeartbeatAges {
  const ages = new HeartbeatAges()
  ages.receive(heartbeatAt(0), 'member', 0, 0)
  ages.receive(heartbeatAt(1_000), 'member', 0, 1_000)
  return ages
}

describe("the age of a member's heartbeat", () => {
  it('is infinite before the first heartbeat', () => {
    expect(new HeartbeatAges().coveredAgeMs(0, 0)).toBe(Number.POSITIVE_INFINITY)
  })

  it('is infinite while peers only pass on heartbeats that they may have stored long ago', () => {
    const ages = new HeartbeatAges()
    ages.receive(heartbeatAt(0), 'peerThatHearsIt', 0, 60_000)
    ages.receive(heartbeatAt(1_000), 'peerThatMissesIt', 0, 60_000)
    expect(ages.coveredAgeMs(0, 60_000)).toBe(Number.POSITIVE_INFINITY)
  })

  it('is known once a peer that hears the member passes on a further heartbeat', () => {
    const ages = new HeartbeatAges()
    ages.receive(heartbeatAt(0), 'peerThatHearsIt', 0, 0)
    ages.receive(heartbeatAt(1_000), 'peerThatHearsIt', 0, 1_000)
    expect(ages.coveredAgeMs(0, 1_500)).toBeCloseTo(500, WITHIN_50_MS)
  })

  it('grows while the member is silent, however far its clock is ahead', () => {
    expect(calibrated().coveredAgeMs(0, 13_000)).toBeCloseTo(12_000, WITHIN_50_MS)
  })

  it('includes the time that the heartbeat was delayed in transit', () => {
    const ages = calibrated()
    ages.receive(heartbeatAt(2_000), 'member', 0, 10_000)
    expect(ages.coveredAgeMs(0, 10_000)).toBeCloseTo(8_000, WITHIN_50_MS)
  })

  it('is corrected when a later heartbeat shows that the first one was old', () => {
    const ages = new HeartbeatAges()
    ages.receive(heartbeatAt(0), 'member', 0, 20_000)
    ages.receive(heartbeatAt(21_000, 7), 'member', 0, 21_000)
    expect(ages.coveredAgeMs(0, 21_000)).toBeCloseTo(21_000, WITHIN_50_MS)
  })

  it('counts only once the node has the writes before the heartbeat', () => {
    const ages = calibrated()
    ages.receive(heartbeatAt(2_000, 7), 'member', 6, 2_000)
    expect(ages.coveredAgeMs(6, 2_500)).toBeCloseTo(1_500, WITHIN_50_MS)
    expect(ages.coveredAgeMs(7, 2_500)).toBeCloseTo(500, WITHIN_50_MS)
  })

  it('is never too low at a node that lags by more heartbeats than it remembers', () => {
    const ages = calibrated()
    const lagSeconds = 40
    for (let second = 2; second < 200; second++) {
      const coveredTime = Math.max(0, second - lagSeconds)
      ages.receive(heartbeatAt(second * 1_000, second), 'member', coveredTime, second * 1_000)
      const ageMs = ages.coveredAgeMs(coveredTime, second * 1_000)
      expect(ageMs).toBeGreaterThanOrEqual(Math.min(second - 1, lagSeconds) * 1_000)
      expect(ageMs).toBeLessThan(2 * lagSeconds * 1_000)
    }
  })

  it.each([0, 6])("stays small when the member's clock is set back, and %i heartbeats are lost", (lost) => {
    const ages = calibrated()
    const nowMs = 2_000 + lost * 1_000
    ages.receive({ ...heartbeatAt(nowMs - 30_000), sequence: lost + 1 }, 'member', 0, nowMs)
    expect(ages.coveredAgeMs(0, nowMs)).toBeCloseTo(0, WITHIN_50_MS)
  })

  it("stays small for a day although the member's clock runs slowly", () => {
    const ages = calibrated()
    const dayMs = 86_400_000
    for (let nowMs = 2_000; nowMs <= dayMs; nowMs += 1_000)
      ages.receive(heartbeatAt(nowMs * 0.9995), 'member', 0, nowMs)
    expect(ages.coveredAgeMs(0, dayMs)).toBeCloseTo(0, WITHIN_50_MS)
  })

  it("is corrected by a probe after the member's clock has stalled", () => {
    const ages = calibrated()
    ages.probeAnswered({ monoMs: 30_000, wallMs: 0 })
    ages.receive(heartbeatAt(2_000), 'member', 0, 30_400)
    expect(ages.coveredAgeMs(0, 30_400)).toBeCloseTo(400, WITHIN_50_MS)
  })
})
