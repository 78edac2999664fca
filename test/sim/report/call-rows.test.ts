/** The labels of calls stay inside the picture and clear of each other, however close the calls are. */

import { expect, it } from 'vitest'
import { shortForm } from '../../../sim/report/call-words.ts'
import { type Activity, type ActivityLabel, callRows } from '../../../sim/report/page/board/call-rows.ts'
import { widthOf } from '../../../sim/report/page/board/fault-rows.ts'
import { TimeScale } from '../../../sim/report/page/board/time-scale.ts'
import { seededRng } from '../../../sim/seeded-rng.ts'

function call(atMs: number, words: string, forMs = 2): Activity {
  return { kind: 'call', atMs, endedMs: atMs + forMs, client: 'c1', node: 'n1', words, outcome: 'ok', keys: [] }
}

function scaleOf(width: number): TimeScale {
  return Object.assign(new TimeScale(10_000), { width })
}

function linesOf({ lines, x, side, row }: ActivityLabel) {
  return lines.map((line, at) => {
    const x0 = side === 'left' ? x - widthOf(line) : x
    return { row: row + at, x0, x1: x0 + widthOf(line) }
  })
}

it.each([300, 1_300])('labels or counts each call, without overlaps, in %i px', (width) => {
  const rng = seededRng(width)
  for (let round = 0; round < 50; round++) {
    const timesMs = Array.from({ length: 1 + Math.floor(rng() * 60) }, () => rng() ** 3 * 9_000).sort((a, b) => a - b)
    const calls = timesMs.map((atMs) => call(atMs, `get ${'key '.repeat(rng() * 20)}`, rng() ** 6 * 1_000))
    const { labels, omitted } = callRows(calls, scaleOf(width), 12)
    expect(labels.flatMap(({ events }) => events).length + omitted).toBe(calls.length)
    const lines = labels.flatMap(linesOf)
    expect(lines.filter(({ x0, x1 }) => x0 < 0 || x1 > width)).toEqual([])
    expect(lines.filter((a) => lines.some((b) => a !== b && a.row === b.row && a.x0 < b.x1 && b.x0 < a.x1))).toEqual([])
  }
})

it('puts close calls below each other in order of time', () => {
  const { labels } = callRows([call(100, 'get a'), call(102, 'put a'), call(104, 'get a')], scaleOf(1_300), 12)
  expect(labels.map(({ lines, row }) => `${row} ${lines}`)).toEqual(['0 get a', '1 put a', '2 get a'])
})

it('gives a loop that polls one label', () => {
  const polls = Array.from({ length: 100 }, (_, at) => call(at * 20, 'get a'))
  expect(callRows(polls, scaleOf(1_300), 12).labels).toMatchObject([{ lines: ['get a (100 times)'] }])
})

it('shortens any value, even a circular or huge one', () => {
  const circular: Record<string, unknown> = { big: 1n, bytes: new Uint8Array(3) }
  circular.self = circular
  expect(shortForm(circular)).toMatch(/^{big: 1, bytes: 3 bytes, self: {.*…/)
  expect(shortForm(Array.from({ length: 100_000 }, () => 'text')).length).toBeLessThan(130)
})
