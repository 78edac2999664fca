/**
 * Tests the report in a real browser with 50,000 events: it draws, reacts to wheel, pointer, keys and controls, and
 * logs no error.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { Chromium, findChromium } from '../../../scripts/support/chromium.ts'
import { simulate, simulateQuietly } from '../../../sim/program/simulate.ts'
import { runProcess } from '../../../sim/program/user-processes.ts'
import { renderReport } from '../../../sim/report/page.ts'
import { drawRecording, writeOnBothSides } from './sample-recording.ts'

const file = findChromium()
if (file === undefined)
  process.stderr.write('\n*** SKIPPED: no chromium on PATH or in CHROMIUM_PATH, so the report is not tested ***\n\n')

/** The page draws within the frame that follows a change. */
const FRAMES = 'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))'
const READY =
  'new Promise((done) => { const f = () => (document.querySelector("#picture .grid") ? done(1) : requestAnimationFrame(f)); f() })'

describe.runIf(file !== undefined)('the report page', () => {
  let browser: Chromium
  let folder: string
  const text = (selector: string): Promise<string> =>
    browser.evaluate(`document.querySelector(${JSON.stringify(selector)}).innerText`)
  const frames = (): Promise<number> => browser.evaluate(FRAMES)
  const click = async (id: string): Promise<void> => {
    await browser.evaluate(`document.getElementById('${id}').click()`)
    await frames()
  }
  const set = async (id: string, value: string): Promise<void> => {
    await browser.evaluate(
      `(() => { const field = document.getElementById('${id}'); field.focus(); field.value = ${JSON.stringify(value)};
        field.dispatchEvent(new Event('input', { bubbles: true })); field.dispatchEvent(new Event('change')) })()`,
    )
    await frames()
  }
  const spot = async (x: number, y: number): Promise<{ x: number; y: number }> => {
    const place = 'JSON.parse(JSON.stringify(document.getElementById("plot").getBoundingClientRect()))'
    const box = await browser.evaluate<{ x: number; y: number; width: number }>(place)
    return { x: box.x + x * box.width, y: box.y + y }
  }
  const press = async (key: string): Promise<void> => {
    await browser.evaluate(`document.getElementById('plot').focus()`)
    await browser.call('Input.dispatchKeyEvent', { type: 'keyDown', key })
    await browser.call('Input.dispatchKeyEvent', { type: 'keyUp', key })
    await frames()
  }

  const open = async (report: string, width: number): Promise<void> => {
    const page = join(folder, 'report.html')
    writeFileSync(page, report)
    await browser.call('Emulation.setDeviceMetricsOverride', {
      width,
      height: 900,
      deviceScaleFactor: 1,
      mobile: false,
    })
    await browser.open(pathToFileURL(page).href)
    await browser.evaluate(READY)
    await frames()
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-report-'))
    const recording = drawRecording(11)
    expect(recording.events.length).toBeGreaterThan(49_000)
    browser = await Chromium.start(file ?? '', 1400, 900)
    await open(renderReport(recording), 1400)
    return async () => {
      await browser.close()
      rmSync(folder, { recursive: true, force: true })
    }
  })

  it('shows the violation and its key, and draws the picture', async () => {
    expect(await text('header')).toContain('I6 broken at 41.237 s at n3')
    expect(await text('#key-answer')).toMatch(/^\d\d events$/)
    expect(await text('#trace tbody')).toContain('writes session/42 = "alice-1"')
    await click('show-replication')
    for (const look of ['fault', 'density', 'ribbon', 'arrow.lit', 'write.lit', 'call', 'violation'])
      expect(await browser.evaluate(`document.querySelector('#picture path.${look}').getBBox().width`)).toBeGreaterThan(
        0,
      )
  })

  it('does not create a DOM element per event', async () => {
    expect(await browser.evaluate('document.querySelectorAll("*").length')).toBeLessThan(1500)
  })

  it('zooms by wheel and buttons, and pans by drag and keys', async () => {
    const at = await spot(0.5, 200)
    await browser.call('Input.dispatchMouseEvent', { type: 'mouseWheel', ...at, deltaX: 0, deltaY: -600 })
    await frames()
    const zoomed = await text('#window-words')
    expect(zoomed).not.toBe('0.000 to 63.000 s')
    await browser.call('Input.dispatchMouseEvent', { type: 'mousePressed', ...at, button: 'left', clickCount: 1 })
    await browser.call('Input.dispatchMouseEvent', { type: 'mouseMoved', x: at.x - 200, y: at.y, button: 'left' })
    await browser.call('Input.dispatchMouseEvent', { type: 'mouseReleased', x: at.x - 200, y: at.y, button: 'left' })
    await frames()
    const dragged = await text('#window-words')
    expect(Number.parseFloat(dragged)).toBeGreaterThan(Number.parseFloat(zoomed))
    await press('ArrowLeft')
    expect(Number.parseFloat(await text('#window-words'))).toBeLessThan(Number.parseFloat(dragged))
    await click('zoom-violation')
    expect(await text('#window-words')).toBe('39.737 to 41.737 s')
    await press('0')
    expect(await text('#window-words')).toBe('0.000 to 63.000 s')
  })

  it('describes the event under the pointer', async () => {
    // The bar of the partition, from 12 s to 24 s, in the first row of faults.
    await browser.call('Input.dispatchMouseEvent', { type: 'mouseMoved', ...(await spot(0.28, 43)) })
    await frames()
    expect(await text('#card')).toContain('fault: partition n1,n2 | n3,n4,n5')
  })

  it('steps through the events of the key by keyboard', async () => {
    await press('Escape')
    await press('.')
    expect(await text('#selected')).toContain('writes session/42 = "alice-1"')
    expect(await text('#selected button')).toBe('session/42')
    await press('.')
    expect(await text('#selected')).toContain('push session/42')
  })

  it('shows the state of the nodes at any time', async () => {
    await set('moment-slider', '23000')
    expect(await browser.evaluate('document.getElementById("moment-time").value')).toBe('23.000')
    const rows = (await text('#states tbody')).split('\n')
    expect(rows).toHaveLength(5)
    expect(rows[0]).toContain('8c1f02ab77')
    expect(rows[2]).toContain('41d0be55a2')
    expect(rows[4]).toContain('down')
    await browser.evaluate(`document.querySelector('details:has(> #vectors) > summary').click()`)
    expect(await text('#vectors')).toContain('−10.')
  })

  it('highlights any other key, or none', async () => {
    await set('key-field', 'flags/112')
    expect(await text('#key-answer')).toMatch(/^\d+ events$/)
    expect(await text('#trace tbody')).not.toContain('session/42 = "alice-1"')
    await set('key-field', 'no such key')
    expect(await text('#key-answer')).toBe('no event has this key')
    await click('key-clear')
    expect(await text('#key-answer')).toBe('')
  })

  it('filters the list by node and words, one page at a time', async () => {
    await click('show-notes')
    await set('trace-node', 'n5')
    await set('trace-words', 'torn tail')
    expect((await text('#trace tbody')).trim().split('\n').join(' ')).toContain('note: torn tail cut')
    expect(await text('#trace-place')).toBe('Lines 1 to 1 of 1')
    await set('trace-words', '')
    const before = await text('#trace-place')
    await click('trace-later')
    expect(await text('#trace-place')).not.toBe(before)
  })

  it('switches to dark colours with the system preference', async () => {
    const ground = 'getComputedStyle(document.body).backgroundColor'
    const grid = 'getComputedStyle(document.querySelector("#picture .grid")).stroke'
    const before = [await browser.evaluate(ground), await browser.evaluate(grid)]
    const features = [{ name: 'prefers-color-scheme', value: 'dark' }]
    await browser.call('Emulation.setEmulatedMedia', { features })
    await frames()
    expect(await browser.evaluate(ground)).not.toBe(before[0])
    expect(await browser.evaluate(grid)).not.toBe(before[1])
  })

  describe('of a program that has passed, on a phone', () => {
    const isDrawn = (look: string): Promise<boolean> =>
      browser.evaluate(`!!document.querySelector('#picture path.${look}')`)

    beforeAll(async () => {
      const { report } = await simulate({ workload: writeOnBothSides })
      await open(report(), 390)
    })

    it.each([
      ['faults', /^1 fault\s+Cut off: n3$/],
      ['writes', /^3 writes\s+To 2 keys, accepted by 2 nodes/],
      ['losses', /^1 lost update/],
      ['agreement', /^Agreed again at [\d.]+\ss\s+[\d.]+\sm?s after the last fault ended/],
    ])('summarizes the %s', async (part, summary) => {
      expect(await text(`#summary-${part}`)).toMatch(summary)
    })

    it.each(['stopped.cut', 'write', 'overwritten', 'divergence', 'agreed'])('draws at first: %s', async (look) => {
      expect(await isDrawn(look)).toBe(true)
    })

    it('draws whole labels, and names a counter by its key', async () => {
      const labels = await browser.evaluate<string[]>(
        `[...document.querySelectorAll('#picture text')].map((label) => label.textContent)`,
      )
      expect(labels).toEqual(
        expect.arrayContaining(['partition: n3 cut off', 'mode = "day" (lost)', 'add 1 to visits']),
      )
    })

    it('is no wider than the screen', async () => {
      expect(await browser.evaluate('document.documentElement.scrollWidth')).toBe(390)
    })

    it('shows messages only after a click on their group', async () => {
      expect(await isDrawn('arrow')).toBe(false)
      await click('show-repair')
      expect(await isDrawn('arrow.repair')).toBe(true)
      expect(await isDrawn('arrow.news')).toBe(false)
    })

    it('selects a lost update from the list', async () => {
      await browser.evaluate(`document.querySelector('#losses tbody tr').click()`)
      expect(await text('#selected')).toMatch(/writes mode = "day" .*A concurrent write has overwritten it/)
      expect(await isDrawn('ribbon')).toBe(true)
    })
  })

  it.each([390, 1000])('keeps the key of a lost update on one line at %i px', async (width) => {
    const { report } = await simulate({
      async workload(cluster) {
        await cluster.sleep(2_000)
        cluster.partition(['n1', 'n2'])
        for (const node of ['n1', 'n3'])
          await cluster.connect(node).put('customers/1042/shippingAddress', { node, street: 'Long Street '.repeat(4) })
      },
    })
    await open(report(), width)
    const lines = await browser.evaluate(`(() => { const range = new Range()
      range.selectNodeContents(document.querySelector('#losses td button')); return range.getClientRects().length })()`)
    expect(lines).toBe(1)
  })

  it('shows the error of a program that threw, with its stack trace folded', async () => {
    const { report } = await simulate({ workload: () => Promise.reject(new Error('milk is missing')) })
    await open(report(), 1400)
    expect(await text('.finding')).toMatch(/Found: Error: milk is missing\s+Stack trace$/)
  })

  it('shows which call a fault has met, and a warning, within the width of a phone', async () => {
    const { report } = await simulateQuietly({
      seconds: 10,
      faults: [{ kind: 'partition', atMs: 3_000, forMs: 60_000, parts: [['n1', 'n2'], ['n3']] }],
      workload: (cluster) => cluster.sleep(3_000).then(async () => void (await cluster.connect('n1').put('seat', 1))),
    })
    await open(report(), 390)
    expect(await text('#faults .met')).toBe('meets put seat (c1 at n1)')
    expect(await text('.warning')).toContain('is cut short')
    expect(await browser.evaluate('document.documentElement.scrollWidth')).toBe(390)
  })

  it('draws a process with its pause, its lease and its calls, whole and within the width of a phone', async () => {
    const result = await simulate({
      likeLocal: true,
      seconds: 8,
      faults: [{ kind: 'processPause', atMs: 2_500, forMs: 4_000, process: 'leader' }],
      workload: (cluster) =>
        runProcess(cluster, 'leader', async ({ connect, sleep }) => {
          const kv = connect('n1')
          await kv.acquire('job', { leaseMs: 2_000 })
          await sleep(2_000)
          await kv.put('k', 1)
        }),
    })
    await open(result.report(), 390)
    const labels = (id: string): Promise<string> =>
      browser.evaluate(`[...document.querySelectorAll('#${id} text')].map((one) => one.textContent).join(' ')`)
    expect(await labels('names')).toContain('leader at n1')
    expect(await labels('picture')).toMatch(
      /paused.*lease job, token \d+, then expired.*after its lease expired: put k 1/,
    )
    expect(await browser.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390)
  })

  it('has logged no error', () => {
    expect(browser.complaints).toEqual([])
  })
})
