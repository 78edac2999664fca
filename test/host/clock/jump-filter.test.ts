/** The time of a node stays right while one clock is wrong, and follows the machine whenever that may be right. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { hlcFromUnixMs, CLOCK_TOLERANCE_MS as TOLERANCE_MS } from '../../../src/core/model/hybrid-clock.ts'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'
import { JumpFilter } from '../../../src/host/clock/jump-filter.ts'

const START_MS = Date.UTC(2026, 0, 1)
const HOUR_MS = 3_600_000

/** All offsets are relative to true time. */
class Machine {
  offMs: number
  isDateReplaced = false
  /** Peer → the offset of its clock. */
  peers: Record<string, number> = {}
  readonly members = new Set(['a', 'b', 'c', 'd'])
  readonly logged: string[] = []
  readonly filter: JumpFilter
  #trueMs = START_MS
  #monoMs = 0
  #suspendedMs = 0
  #sequence = 0

  constructor(offMs = 0) {
    this.offMs = offMs
    const clock = {
      wallMs: () => this.#trueMs + this.offMs,
      monoMs: () => this.#monoMs,
      suspendedMs: () => this.#suspendedMs,
      isDateReplaced: () => this.isDateReplaced,
    }
    this.filter = new JumpFilter(clock, { warn: () => this.logged.push('warn'), info: () => this.logged.push('info') })
  }

  get errorMs(): number {
    return this.filter.timeAt(this.#trueMs + this.offMs, this.#monoMs) - this.#trueMs
  }

  /** `leadMs`: how far the peer's timestamps are ahead of its clock. */
  hear(peer: string, offMs: number, leadMs = 0): void {
    const wallMs = this.#trueMs + offMs
    const first = initialHeartbeat(`${peer}/1/1/aaaaaaaaaa`, ++this.#sequence, '', hlcFromUnixMs(wallMs))
    this.filter.heard(peer, { ...first, wallMs, closedTime: hlcFromUnixMs(wallMs + leadMs) })
  }

  run(seconds: number): this {
    this.filter.tick((peer) => this.members.has(peer))
    for (let tick = 0; tick < 2 * seconds; tick++) {
      this.stall(500)
      for (const [peer, offMs] of Object.entries(this.peers)) this.hear(peer, offMs)
      this.filter.tick((peer) => this.members.has(peer))
    }
    return this
  }

  stall(ms: number): void {
    this.#trueMs += ms
    this.#monoMs += ms
  }

  /** NTP speeds up both clocks. */
  slew(ms: number): void {
    this.offMs += ms
    this.#monoMs += ms
  }

  /** The monotonic clock stands still. A laptop counts the time as uptime, but a virtual machine may not. */
  pause(ms: number, isUptime: boolean): void {
    this.#trueMs += ms
    if (isUptime) this.#suspendedMs += ms
  }
}

function running(peers: Record<string, number>, offMs = 0): Machine {
  const machine = new Machine(offMs)
  machine.peers = peers
  return machine.run(2)
}

function started(offMs: number, peers: Record<string, number>, loggedMs: number | undefined): Machine {
  const machine = new Machine(offMs)
  machine.peers = peers
  machine.filter.start(loggedMs)
  machine.run(1)
  machine.filter.finishStart()
  return machine
}

const jumps = fc.oneof(fc.integer({ min: 4_001, max: 1e11 }), fc.integer({ min: -1e11, max: -4_001 }))

describe('a running node', () => {
  it('keeps the right time through any jumps, as long as one member has the right time', async () => {
    const peers = fc.constantFrom({ a: 0 }, { a: 0, b: 0 }, { a: -900, b: 0, c: -300 })
    const law = (clocks: Record<string, number>, offsetsMs: number[]): void => {
      const machine = running(clocks)
      for (const offMs of offsetsMs) {
        machine.offMs = offMs
        expect(Math.abs(machine.errorMs)).toBeLessThanOrEqual(TOLERANCE_MS)
        expect(Math.abs(machine.run(12).errorMs)).toBeLessThanOrEqual(TOLERANCE_MS)
        machine.offMs = 0
        expect(machine.errorMs).toBe(0)
      }
    }
    await fc.assert(fc.property(peers, fc.array(jumps, { maxLength: 3 }), law))
  })

  it('reports the jump, and logs it and its end once', () => {
    const machine = running({ a: 0 })
    machine.offMs = HOUR_MS
    expect(machine.run(5).filter.ignoredMs).toBe(HOUR_MS)
    machine.offMs = 0
    expect(machine.run(5).filter.ignoredMs).toBeUndefined()
    expect(machine.logged).toEqual(['warn', 'info'])
  })

  it.each([HOUR_MS, -HOUR_MS])('accepts the correction of a clock that was off by %i ms immediately', (offMs) => {
    const machine = running({ a: 0, b: 0 }, offMs)
    machine.offMs = 0
    expect(machine.errorMs).toBe(0)
  })

  it.each([HOUR_MS, -HOUR_MS])('accepts the correction of all clocks by %i ms once most have it', (offMs) => {
    const machine = running({ a: offMs, b: offMs }, offMs)
    machine.offMs = 0
    expect(machine.run(5).errorMs).toBe(offMs)
    machine.peers = { a: 0, b: offMs }
    expect(machine.run(1).errorMs).toBe(0)
  })

  it('advances only to the time of the members if a correction overshoots', () => {
    const machine = running({ a: 0, b: 0 }, -HOUR_MS)
    machine.offMs = 45_000
    expect(machine.errorMs).toBe(0)
  })

  it.each([45_000, -45_000])('keeps the right time while NTP gradually undoes a jump of %i ms', (offMs) => {
    const machine = running({ a: 0, b: 0 })
    machine.offMs = offMs
    while (machine.offMs !== 0) {
      machine.slew(-Math.sign(offMs) * 100)
      expect(Math.abs(machine.run(1).errorMs)).toBeLessThanOrEqual(TOLERANCE_MS)
    }
    expect(machine.errorMs).toBe(0)
  })

  it('does not mistake a stall of its process for the silence of its peers', () => {
    const machine = running({ a: 0, b: 0 })
    machine.stall(12_000)
    machine.offMs = HOUR_MS
    expect(machine.errorMs).toBe(0)
    machine.stall(5_000)
    expect(machine.run(5).errorMs).toBe(0)
  })

  it('does not follow a wrong majority', () => {
    const machine = running({ a: 0, b: 0 })
    machine.peers = { a: HOUR_MS, b: HOUR_MS }
    expect(machine.run(20).errorMs).toBe(0)
  })

  it('follows its machine immediately if it has no peers', () => {
    const machine = running({})
    machine.offMs = HOUR_MS
    expect(machine.errorMs).toBe(HOUR_MS)
    expect(machine.logged).toEqual([])
  })

  it('follows its machine after four seconds if no peer answers', () => {
    const machine = running({ a: 0 })
    machine.peers = {}
    machine.offMs = HOUR_MS
    expect(machine.run(3).errorMs).toBe(0)
    expect(machine.run(1).errorMs).toBe(HOUR_MS)
  })

  it('keeps ignoring a contradicted jump during a partition, until the members are forgotten', () => {
    const machine = running({ a: 0 })
    machine.offMs = HOUR_MS
    machine.run(2).peers = {}
    expect(machine.run(600).errorMs).toBe(0)
    machine.offMs += 3_000
    expect(machine.run(10).errorMs).toBe(0)
    machine.members.clear()
    expect(machine.run(1).errorMs).toBe(machine.offMs)
  })

  it('follows a replaced date immediately', () => {
    const machine = running({ a: 0, b: 0 })
    machine.isDateReplaced = true
    machine.offMs = HOUR_MS
    expect(machine.errorMs).toBe(HOUR_MS)
  })
})

describe('a node whose machine was paused', () => {
  it('has the right time immediately if the uptime includes the pause', () => {
    const machine = running({ a: 0, b: 0 })
    machine.pause(HOUR_MS, true)
    expect(machine.errorMs).toBe(0)
    expect(machine.logged).toEqual([])
  })

  it('counts the pause although it is ignoring a jump', () => {
    const machine = running({ a: 0, b: 0 })
    machine.offMs = 45_000
    machine.run(3).pause(HOUR_MS, true)
    expect(machine.errorMs).toBe(0)
  })

  it('otherwise admits a possible pause until new heartbeats give it the right time', () => {
    const machine = running({ a: 0, b: 0, c: 0, d: 0 })
    machine.pause(HOUR_MS, false)
    machine.peers = { a: 0 }
    expect(machine.run(2).filter.possiblePauseMs).toBe(HOUR_MS)
    machine.hear('b', 0)
    expect(machine.errorMs).toBe(0)
    expect(machine.filter.possiblePauseMs).toBe(0)
  })

  it('is not held back by old heartbeats if it then reaches nobody', () => {
    const machine = running({ a: 0 })
    machine.peers = {}
    machine.pause(HOUR_MS, false)
    machine.hear('a', -HOUR_MS)
    expect(machine.run(4).errorMs).toBe(0)
  })
})

describe.each([
  ['a log', START_MS - 10 * HOUR_MS],
  ['an empty disk', undefined],
])('a node that starts with %s', (_, loggedMs) => {
  it('ignores a clock that two members contradict', () => {
    expect(started(45_000, { a: 0, b: 0 }, loggedMs).errorMs).toBe(0)
  })

  it('does not adopt the time of one slow member', () => {
    expect(started(0, { a: -HOUR_MS }, loggedMs).errorMs).toBe(0)
    expect(started(0, { a: -HOUR_MS, b: 0 }, loggedMs).errorMs).toBe(0)
  })

  it('waits a few seconds for a second member if the first contradicts its clock', () => {
    const machine = new Machine(45_000)
    machine.peers = { a: 0 }
    machine.filter.start(loggedMs)
    expect(machine.run(3).filter.awaitsPeers(2)).toBe(true)
    expect(machine.run(1).filter.awaitsPeers(2)).toBe(false)
  })

  it('follows its machine if it is alone', () => {
    expect(started(45_000, {}, loggedMs).errorMs).toBe(45_000)
  })

  it('never changes its time while all clocks keep their differences, whichever members it reaches', async () => {
    const offsets = fc.integer({ min: -50_000, max: 50_000 })
    const partitions = fc.array(fc.subarray(['a', 'b', 'c', 'd']), { maxLength: 5 })
    const law = (offMs: number, clocks: Record<string, number>, reached: string[][]): void => {
      const machine = started(offMs, clocks, loggedMs)
      const { errorMs } = machine
      for (const names of reached) {
        machine.peers = Object.fromEntries(names.map((name) => [name, clocks[name] ?? 0]))
        expect(machine.run(15).errorMs).toBe(errorMs)
      }
    }
    await fc.assert(
      fc.property(offsets, fc.record({ a: offsets, b: offsets, c: offsets, d: offsets }), partitions, law),
    )
  })
})

it('follows a jump no further than the timestamps of silent peers, which stand still while they are ahead', () => {
  const machine = running({})
  for (const peer of ['a', 'b']) machine.hear(peer, 0, 30_000)
  machine.run(5)
  machine.offMs = HOUR_MS
  expect(machine.errorMs).toBe(25_000)
})
