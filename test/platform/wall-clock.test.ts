/** Only a date that differs from the machine's clock is fake. A mere wrapper must not switch the jump filter off. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { WallClock } from '../../src/platform/wall-clock.ts'

const trueNow = Date.now
const stubNow = (now: () => number): unknown => Object.assign(Date, { now })

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
  stubNow(trueNow)
})

const WRAPPERS = {
  'a function': () => stubNow(() => trueNow()),
  'a bound function': () => stubNow(trueNow.bind(Date)),
  'a class': () => vi.stubGlobal('Date', Object.assign(class extends Date {}, { now: () => trueNow() })),
}
const FAKES = {
  'a constant': () => stubNow(() => 1_700_000_000_000),
  'an offset': () => stubNow(() => trueNow() + 2_500),
  'a proxy': () => stubNow(new Proxy(trueNow, { apply: () => trueNow() - 60_000 })),
  'fake timers': () => vi.useFakeTimers({ toFake: ['Date'], now: 0 }),
}

describe.each(['before', 'after'])('a date that is replaced %s the clock is created', (when) => {
  function clockWith(replace: () => unknown): WallClock {
    if (when === 'before') replace()
    const clock = new WallClock()
    if (when === 'after') replace()
    clock.nowMs()
    return clock
  }

  it.each(Object.entries(WRAPPERS))('is real with %s that returns the true time', (_, wrap) => {
    expect(clockWith(wrap).wasFaked).toBe(false)
  })

  it.each(Object.entries(FAKES))('is fake with %s, even after it has been restored', (_, fake) => {
    const clock = clockWith(fake)
    vi.useRealTimers()
    stubNow(trueNow)
    clock.nowMs()
    expect(clock.wasFaked).toBe(true)
  })

  it('is fake as soon as a stub leaves the true time', () => {
    let offsetMs = 0
    const clock = clockWith(() => stubNow(() => trueNow() + offsetMs))
    offsetMs = 61_000
    clock.nowMs()
    expect(clock.wasFaked).toBe(true)
  })
})

it("a wrapper is real even if the machine's clock jumps while it runs", () => {
  const jumpedMs = trueNow()
  let machineMs = jumpedMs
  stubNow(() => {
    machineMs = jumpedMs
    return machineMs
  })
  const clock = new WallClock(() => machineMs)
  machineMs -= 45_000
  expect(clock.nowMs()).toBe(jumpedMs)
  expect(clock.wasFaked).toBe(false)
})
