/** A reconciliation over a faulty channel finds exactly the keys that differ, or fails. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { someActs } from '../faulty-channel.ts'
import { channelOf, DeepChannel, OPENING, someKeys, type Tamper, TIMES, write } from './deep-channel.ts'

const [, , GIVER = ''] = ORIGINS

/** Destroys the estimate and the cells, so that only a range search can succeed. */
const noSketch: Tamper = (body) =>
  body.kind === 'cellsReply' ? { ...body, cells: body.cells.map((_, i) => (i % 4 === 3 ? 1 : i & 0x7f)) } : body

describe('a reconciliation', () => {
  it('finds exactly the keys that differ between both snapshots, or fails, whatever the channel does', async () => {
    const runs = depth(25, 150)
    let found = 0
    await fc.assert(
      fc.property(someKeys, someActs, (places, steps) => {
        const channel = channelOf(places)
        channel.begin()
        channel.finish(steps)
        expect(channel.finding === undefined).toBe(channel.failures > 0)
        if (channel.finding === undefined) return
        found++
        expect([...channel.finding.answers.keys()].sort((a, b) => a - b)).toEqual(channel.difference())
        expect(channel.explained()).toEqual(channel.theirs.frozen)
        expect(channel.finding.summary).toMatchObject({ versionVector: [[expect.any(String), 5_000]], floor: 7 })
      }),
      { numRuns: runs },
    )
    expect(found).toBeGreaterThan(runs / 4)
  })

  it('falls back to a range search if the sketch cannot be decoded', async () => {
    let searched = 0
    await fc.assert(
      fc.property(someKeys, someActs, (places, steps) => {
        const channel = channelOf(places)
        channel.tamper = noSketch
        channel.begin()
        channel.finish(steps)
        searched += channel.figures.searched
        if (channel.finding === undefined) return
        expect(channel.difference().filter((k) => !channel.finding?.answers.has(k))).toEqual([])
        expect(channel.explained()).toEqual(channel.theirs.frozen)
      }),
      { numRuns: depth(15, 30) },
    )
    expect(searched).toBeGreaterThan(depth(3, 8))
  })

  it('never accepts a message that was tampered with', async () => {
    const aTamper = fc.record({ nth: fc.nat({ max: 12 }), at: fc.nat(), by: fc.integer({ min: 1, max: 255 }) })
    await fc.assert(
      fc.property(
        someKeys,
        fc.array(aTamper, { minLength: 1, maxLength: 4 }),
        fc.boolean(),
        (places, wrongs, ranges) => {
          const channel = channelOf(places)
          let count = 0
          channel.tamper = (body) => {
            const garbled = ranges ? noSketch(body) : body
            const wrong = wrongs.find(({ nth }) => nth === count)
            count++
            return wrong === undefined ? garbled : tampered(garbled, wrong.at, wrong.by)
          }
          channel.begin()
          channel.finish()
          if (channel.finding !== undefined) expect(channel.explained()).toEqual(channel.theirs.frozen)
        },
      ),
      { numRuns: depth(20, 200) },
    )
  })

  it('of equal stores takes two messages', () => {
    const channel = channelOf(Array.from({ length: 60 }, () => 'same'))
    channel.begin()
    channel.deliver()
    channel.deliver()
    expect(channel.flying).toEqual([])
    expect(channel.isOver).toBe(true)
    expect(channel.finding?.answers.size).toBe(0)
  })

  it('uses a range search if the differences exceed the sketch', () => {
    const channel = channelOf(Array.from({ length: 31_000 }, (_, i) => (i < 1_000 ? 'same' : 'theirs')))
    channel.begin()
    channel.finish()
    expect(channel.figures.searched).toBe(1)
    expect(channel.finding?.answers.size).toBeGreaterThan(29_990)
    expect(channel.explained().size).toBe(31_000)
  })

  it.each([20_000, 30_000])('finds %i differences with replies no larger than a piece', (count) => {
    const channel = new DeepChannel()
    for (let at = 0; at < count; at++) write(channel.theirs, at, `k${at}`)
    const sizes: number[] = []
    channel.tamper = (body) => {
      if (body.kind === 'cellsReply') sizes.push(body.cells.byteLength)
      if (body.kind === 'sumsReply') sizes.push(body.sums.byteLength)
      if (body.kind === 'versionsReply') sizes.push(body.pairs.byteLength)
      return body
    }
    channel.begin()
    channel.finish()
    expect(channel.finding?.answers.size).toBe(channel.difference().length)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(32 * 1024)
  })

  it('keeps the snapshots of requesters whose replies take seconds to arrive', () => {
    const { responder, responderRun } = new DeepChannel()
    const ask = (peer: string, from: number, nowMs: number) => {
      const request = {
        kind: 'cellsRequest',
        exchange: 1,
        from,
        to: 16,
        versionVector: [],
        restHash: undefined,
      } as const
      return responder.answer(peer, request, responderRun, nowMs, () => ({ ...OPENING, reportsEnd: true }))?.kind
    }
    for (const peer of ['a', 'b', 'c', 'd']) ask(peer, 0, 0)
    expect(ask('e', 0, 5_000)).toBe('exchangeEnded')
    expect(ask('a', 8, 8_000)).toBe('cellsReply')
    expect(ask('e', 0, 20_000)).toBe('cellsReply')
  })

  it('releases its snapshots at the end', () => {
    const channel = channelOf(Array.from({ length: 60 }, (_, i) => (i % 2 ? 'same' : 'mine')))
    const release = vi.spyOn(channel.mine, 'release')
    channel.begin()
    channel.finish()
    expect(release).toHaveBeenCalledTimes(1)
    channel.begin()
    channel.deliver()
    channel.deliver()
    channel.end()
    expect(release).toHaveBeenCalledTimes(2)
  })

  it('serves more requesters than it may have snapshots, one after the other', () => {
    const { responder } = channelOf(['theirs'])
    const ask = (peer: string, exchange: number, nowMs: number): string | undefined => {
      const request = {
        kind: 'cellsRequest',
        exchange,
        from: 0,
        to: 8,
        versionVector: [],
        restHash: undefined,
      } as const
      return responder.answer(peer, request, 'run', nowMs, () => OPENING)?.kind
    }
    for (const peer of ['a', 'b', 'c', 'd']) expect(ask(peer, 1, 0)).toBe('cellsReply')
    expect(ask('e', 1, 7_500)).toBe('exchangeEnded')
    expect(ask('b', 1, 14_000)).toBe('cellsReply')
    expect(ask('e', 2, 15_000)).toBe('cellsReply')
    expect(ask('f', 1, 15_000)).toBe('cellsReply')
    expect(ask('b', 1, 15_000)).toBe('cellsReply')
  })

  it('fails after several unanswered retries', () => {
    const channel = channelOf([])
    channel.begin()
    for (let i = 0; i <= TIMES.exchangeRetriesMax; i++) {
      channel.flying.length = 0
      expect(channel.isOver).toBe(false)
      channel.pass(TIMES.exchangeTimeoutMs)
    }
    expect(channel.isOver).toBe(true)
    expect(channel.failures).toBe(1)
    expect(channel.figures.abandoned).toBe(1)
  })
})

function tampered(body: ReturnType<Tamper>, at: number, by: number): ReturnType<Tamper> {
  switch (body.kind) {
    case 'cellsReply': {
      const cells = body.cells.slice()
      const place = at % Math.max(1, cells.length)
      // The highest bits of a word must stay within the field.
      cells[place] = place % 4 === 3 ? 1 : (cells[place] ?? 0) ^ by
      if (body.summary === undefined || by % 3 === 0) return { ...body, cells }
      if (by % 3 === 1) return { ...body, summary: { ...body.summary, sum: '0123456789abcdef' } }
      return { ...body, summary: { ...body.summary, estimator: body.summary.estimator.map((byte) => byte ^ by) } }
    }
    case 'sumsReply': {
      const sums = body.sums.slice()
      const place = at % Math.max(1, sums.length)
      sums[place] = (sums[place] ?? 0) + by
      return { ...body, sums }
    }
    case 'versionsReply': {
      const pairs = body.pairs.slice()
      const place = at % Math.max(1, pairs.length)
      pairs[place] = (pairs[place] ?? 0) + by
      return { ...body, pairs }
    }
    case 'entriesReply': {
      const entries = body.entries.slice()
      if (by % 3 === 0) entries.splice(at % Math.max(1, entries.length), 1)
      else if (by % 3 === 1) entries.push(liveEntry(`k${at % 60}`, 9_999, GIVER, Uint8Array.of(by)))
      else entries.push(liveEntry(`foreign${at}`, 9_999, GIVER, Uint8Array.of(by)))
      return { ...body, entries }
    }
    default:
      return body
  }
}
