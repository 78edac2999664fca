/** The report embeds the whole run as data and never as markup, and its board selects the right events. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import type { EventOf, RecordedEvent, Recording } from '../../../sim/history/recording.ts'
import { Board } from '../../../sim/report/page/board/board.ts'
import { faultRows, widthOf } from '../../../sim/report/page/board/fault-rows.ts'
import { TimeScale } from '../../../sim/report/page/board/time-scale.ts'
import { drawRibbons } from '../../../sim/report/page/drawing/draw-marks.ts'
import { eventsInWindow } from '../../../sim/report/page/drawing/in-window.ts'
import { Sheet } from '../../../sim/report/page/drawing/sheet.ts'
import { renderReport } from '../../../sim/report/page.ts'
import { drawRecording, recordingIn } from './sample-recording.ts'

const recording = drawRecording()
const EVIL = '</script><img src=x onerror="alert(1)"><!-- \u2028 & \u202e'

function evilRecording(): Recording {
  const atMs = 500
  const events: RecordedEvent[] = [
    { kind: 'write', atMs, node: 'n1', key: EVIL, version: EVIL, value: EVIL },
    { kind: 'note', atMs, node: undefined, text: EVIL },
    { kind: 'fault', atMs, untilMs: 600, family: EVIL, label: EVIL, words: EVIL, nodes: [EVIL] },
  ]
  const violation = { id: EVIL, rule: EVIL, finding: EVIL, atMs, key: EVIL, node: EVIL }
  return { ...recording, replay: EVIL, clients: [EVIL], violation, events }
}

describe('a report', () => {
  it('shows no outdated value at a node that receives a newer one before it serves', () => {
    const events: RecordedEvent[] = [
      { kind: 'shown', atMs: 1, node: 'n1', key: 'k', version: '1', value: 'old' },
      { kind: 'shown', atMs: 9, node: 'n1', key: 'k', version: '2', value: 'new' },
      { kind: 'process', atMs: 9, node: 'n1', state: 'up' },
    ]
    const [board, sheet] = [new Board({ ...recording, events }), new Sheet()]
    const label = vi.spyOn(sheet, 'label')
    board.highlight('k')
    drawRibbons(sheet, board)
    expect(label.mock.calls.map(([, text]) => text)).toEqual(['new'])
  })

  it('embeds the whole run without interpreting any of its text as markup', () => {
    const html = renderReport(evilRecording())
    expect(recordingIn(html)).toEqual(JSON.parse(JSON.stringify(evilRecording())))
    expect(html).not.toContain('<img')
    expect(html).not.toContain('\u202e')
    expect(html.match(/<script/g)).toHaveLength(2)
    expect(html.match(/<\/script/g)).toHaveLength(2)
  })

  it('is small and loads nothing from outside', () => {
    const html = renderReport(drawRecording(40))
    expect(html.length).toBeLessThan(500_000)
    expect(html.replace(/"recording">[^<]*/, '')).not.toMatch(
      /url\(|@import|import\(|<link(?! rel="icon" href="data:,")/,
    )
    expect(html).toContain("default-src 'none'")
  })
})

describe('the board', () => {
  it('finds all events that overlap a time window, however early they started', () => {
    const board = new Board(recording)
    board.withReceived = true
    board.withNotes = true
    for (const group of board.messageCounts().keys()) board.showGroup(group, true)
    for (const [fromMs, toMs] of [
      [12_000, 12_500],
      [30_000, 30_050],
      [62_000, 63_000],
    ] as const) {
      board.scale.show(fromMs, toMs)
      const { frames, litFrames, marks, litMarks, calls } = eventsInWindow(board)
      const found = new Set<RecordedEvent>([...frames, ...litFrames, ...marks, ...litMarks, ...calls])
      const missing = recording.events.filter((event) => {
        if (event.kind === 'fault' || event.kind === 'process' || event.kind === 'state') return false
        const end = 'arrivedMs' in event ? event.arrivedMs : 'endedMs' in event ? event.endedMs : event.atMs
        return event.atMs < toMs && (end ?? event.atMs) >= fromMs && !found.has(event)
      })
      expect(missing).toEqual([])
      expect(found.size).toBeGreaterThan(0)
    }
  })

  it('hides all messages at first, even those of the key that broke an invariant', () => {
    expect(new Board(recording).visible.filter(({ kind }) => kind === 'frame')).toEqual([])
  })

  it('highlights exactly the events that mention a key', () => {
    const board = new Board(recording)
    board.highlight('session/42')
    const mentions = recording.events.filter((event) =>
      'key' in event ? event.key === 'session/42' : 'keys' in event && event.keys.includes('session/42'),
    )
    expect([...board.lit]).toEqual(mentions)
    expect(mentions.length).toBeGreaterThan(10)
  })
})

describe('the rows of faults', () => {
  const fault = fc.record({
    atMs: fc.nat(60_000),
    forMs: fc.nat(30_000),
    label: fc.string({ minLength: 5, maxLength: 44 }),
  })
  const layouts = fc
    .tuple(fc.array(fault, { maxLength: 60, size: 'max' }), fc.integer({ min: 310, max: 1_800 }))
    .map(([drawn, width]) => {
      const faults = drawn
        .sort((a, b) => a.atMs - b.atMs)
        .map(({ atMs, forMs, label }): EventOf<'fault'> => {
          return { kind: 'fault', atMs, untilMs: atMs + forMs, family: 'crash', label, words: label, nodes: [] }
        })
      const scale = new TimeScale(60_000)
      scale.width = width
      return { faults, width, ...faultRows(faults, scale) }
    })

  it('give each label room inside the picture, clear of all other bars and labels', async () => {
    await fc.assert(
      fc.property(layouts, ({ bars, width }) => {
        const edges = new Map<number, number>()
        for (const { fault, row, x0, x1, labelX } of bars) {
          const labelEnd = labelX + widthOf(fault.label)
          expect(Math.min(x0, labelX)).toBeGreaterThanOrEqual(edges.get(row) ?? 0)
          expect(labelEnd).toBeLessThanOrEqual(width + 0.001)
          edges.set(row, Math.max(x1, labelEnd))
        }
      }),
    )
  })

  it('count each fault that they have no room for', async () => {
    await fc.assert(fc.property(layouts, ({ faults, bars, omitted }) => bars.length + omitted === faults.length))
  })
})

describe('a time scale', () => {
  it('keeps the time under the pointer in place, and never leaves the run', async () => {
    const factor = fc.double({ min: 0.01, max: 20, noNaN: true })
    const moves = fc.array(fc.tuple(factor, fc.integer({ min: 0, max: 1000 }), fc.integer({ min: -2000, max: 2000 })))
    await fc.assert(
      fc.property(moves, (list) => {
        const scale = new TimeScale(60_000)
        scale.width = 1000
        for (const [times, x, px] of list) {
          const ms = scale.ms(x)
          const before = scale.spanMs
          scale.zoom(times, x)
          if (scale.fromMs > -700 && scale.toMs < 60_700 && before !== scale.spanMs)
            expect(scale.x(ms)).toBeCloseTo(x, 3)
          scale.pan(px)
          expect(scale.fromMs).toBeGreaterThanOrEqual(-720.001)
          expect(scale.toMs).toBeLessThanOrEqual(60_720.001)
          expect(scale.spanMs).toBeGreaterThanOrEqual(1.999)
        }
      }),
    )
  })
})
