/** The dashboard in a real browser, at real nodes: a lost update, and an edit that meets another one. */

import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Chromium } from '../../scripts/support/chromium.ts'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'
import { dashboardFiles } from '../../src/node/node-port.ts'
import { HAS_CHROMIUM, startChromium, untilShown } from '../support/browser.ts'
import { DocPage } from '../support/doc-page.ts'
import { fill, SMALL } from '../support/full-store.ts'
import { eventually, QUIET, startClient, startNode } from '../support/nodes.ts'
import { controlsOf } from './page-controls.ts'

const GZIPPED_BYTES_MAX = 100_000
const ODD_KEY = 'odd/<img src=x onerror=document.title=1>\u202e'

it('takes at most 100 kB to load, compressed', () => {
  expect(gzipSync(dashboardFiles()?.html ?? '').length).toBeGreaterThan(10_000)
  expect(gzipSync(dashboardFiles()?.html ?? '').length).toBeLessThanOrEqual(GZIPPED_BYTES_MAX)
})

describe.runIf(HAS_CHROMIUM)('in Chromium', () => {
  let browser: Chromium
  let a: HearsayNode
  let b: HearsayNode
  /** A cluster of its own with a voter. It starts early, because the charts need some seconds of history. */
  let voter: HearsayNode

  const open = (hash = ''): Promise<void> => browser.open(`${a.url.replace('ws:', 'http:')}/?${Math.random()}${hash}`)
  const until = (selector: string, pattern: RegExp): Promise<string> => untilShown(browser, selector, pattern)
  const { click, type } = controlsOf(() => browser)

  beforeAll(async () => {
    const options = { ...QUIET, faults: true, conflictValues: true } as const
    a = await createNode({ name: 'a', ...options })
    b = await createNode({ name: 'b', seeds: [a.url], ...options })
    voter = await createNode({ name: 'v', voters: ['v'], ...options })
    browser = await startChromium()
  })

  afterAll(async () => {
    await browser.close()
    for (const node of [a, b, voter]) await node.close()
  })

  it('shows the lost update of a partition with both values', async () => {
    const { admin } = startClient(a.url)
    await admin.fault(['b'])
    await eventually(() => [a, b].every((node) => node.status().links === 0))
    await a.put('greeting', 'left')
    await b.put('greeting', 'right')
    await admin.fault([])
    await eventually(() => a.conflicts().length + b.conflicts().length > 0)
    await open()
    await until('.headline', /^a and b are connected/)
    await click('Changes')
    // Which of both wins is open if they were written within the same millisecond.
    expect((await until('main', /greeting/)).match(/"(left|right)"/g)?.sort()).toEqual(['"left"', '"right"'])
  })

  it('warns in the headline while a health check fails', async () => {
    const full = await startNode(SMALL)
    await fill(full)
    await browser.open(full.url.replace('ws:', 'http:'))
    await until('.headline .fail', /^Memory is full.*What to do: Delete keys/s)
    // The page would keep reconnecting after its node has closed.
    await open()
  })

  it('explains how to get a token, why one is refused, and signs in', async () => {
    const locked = await startNode({ secret: 'S'.repeat(40) })
    const signIn = async (token: string): Promise<void> => {
      await type('#token', token)
      await click('Sign in')
    }
    // The browser logs each refused request, which the other tests must not see.
    const complaintsBefore = browser.complaints.length
    await browser.open(locked.url.replace('ws:', 'http:'))
    expect(await until('.sign-in', /hearsay token --name/)).not.toContain('Authorization')
    await signIn('nonsense')
    await until('.sign-in [role=alert]', /not a complete token/)
    await signIn(`${await locked.token({ name: 'ada', read: 'notes/' })}x`)
    await until('.sign-in [role=alert]', /not valid: it was not signed/)
    await signIn(await locked.token({ name: 'ada', status: true, read: '' }))
    await until('.headline', /only active node/)
    await open()
    browser.complaints.length = complaintsBefore
  })

  it('reports a server that hangs', async () => {
    await open()
    await until('.headline', /connected/)
    await browser.evaluate(`{
      const { setTimeout } = window
      window.setTimeout = (run, ms) => setTimeout(run, ms / 10)
      window.fetch = () => new Promise(() => {})
    }`)
    await until('main', /last state that it reported/)
    const colours = `['.disc', '.member.alive', '.quiet'].map((one) => {
      const style = getComputedStyle(document.querySelector(one))
      return one === '.disc' ? style.stroke : style.color
    })`
    expect(new Set(await browser.evaluate<string[]>(colours)).size, 'nodes are grey, not green').toBe(1)
  })

  it('keeps the text of an edit when another client changes the key, and replaces nothing unseen', async () => {
    await a.put('conf', 1)
    await open('#/keys?in=&key=conf')
    await until('.facts', /at a/)
    await type('#value', '2')
    await a.put('conf', 'theirs')
    expect(await until('[role=alert]', /Another client/)).toContain('"theirs"')
    expect(a.getSync('conf')).toBe('theirs')
    await click('Overwrite it with my text')
    await until('.editor form', /Saved/)
    expect(a.getSync('conf')).toBe(2)
    await click('Delete')
    await until('.editor', /no value/)
    expect(a.hasSync('conf')).toBe(false)
  })

  it('keeps an edit and its expiry through another key, another part, a search and a change of type', async () => {
    await a.batch(['one', 'two'].map((key) => ({ type: 'put', key: `notes/${key}`, value: key })))
    await open('#/keys?in=notes/&key=notes/one')
    await until('.facts', /at a/)
    await type('#value', 'long work')
    await type('#ttl', '7d')
    await until('.items', /two/)
    await click('two')
    await until('.editor', /notes\/two.*Save/s)
    await click('Cluster')
    await until('[aria-current=page]', /Cluster/)
    await click('Keys')
    await until('[aria-current=page]', /Keys/)
    await type('#search', 'one')
    await click('Find')
    await until('.found', /1 found/)
    await click('notes/one')
    await until('.editor', /notes\/one.*Discard/s)
    expect(await browser.evaluate('[value.value, ttl.value]')).toEqual(['long work', '7d'])
    await a.delete('notes/one')
    await a.set('notes/one').add('ada')
    await until('.editor', /made this key a set.*long work/s)
    await click('Discard changes')
  })

  it('shows a full node, the prefixes that fill it, and the reason for a refused edit', async () => {
    const full = await startNode(SMALL)
    await fill(full)
    const page = full.url.replace('ws:', 'http:')
    await browser.open(page)
    await until('main', /Writes that add data are refused at a.*of 256 KiB \(10\d %\), full/s)
    await click('Show the largest prefixes')
    await until('main', /filler\/\s+2\d\s/)
    await browser.open(`${page}/?edit#/keys?in=&key=new`)
    await until('.editor', /no value/)
    await type('#value', '1')
    await browser.evaluate("document.querySelector('.editor form').requestSubmit()")
    await until('.editor', /the memory limit of this node/)
    // The page must neither hold an unsaved edit nor outlive its node, or the browser complains.
    await click('Discard changes')
    await open()
  })

  it('replaces a counter only by a whole number', async () => {
    await a.counter('visits').add(5)
    await open('#/keys?in=&key=visits')
    await until('.facts', /counter/)
    await type('#value', 'many')
    await click('Save')
    await until('.editor form', /visits holds a counter/)
    await type('#value', '0')
    await click('Save')
    await until('.editor form', /Saved/)
    expect(await a.counter('visits').add()).toBe(1)
  })

  it('brings a deleted key back with its expiry, and replaces no newer value unseen', async () => {
    await a.put('session', 'mine', { ttl: 3_600_000 })
    const expiresAt = (await a.getEntry('session'))?.expiresAt ?? 0
    await open('#/keys?in=&key=session')
    await until('.facts', /in 60 min/)
    await click('Delete')
    await until('.undo', /session was deleted/)
    expect(a.hasSync('session')).toBe(false)
    expect(await browser.evaluate('document.activeElement.innerText')).toBe('Undo')
    await click('Undo')
    await until('.undo', /session was restored/)
    expect(a.getSync('session')).toBe('mine')
    expect(Math.abs(((await a.getEntry('session'))?.expiresAt ?? 0) - expiresAt)).toBeLessThan(5_000)

    await until('.facts', /in 60 min/)
    await click('Delete')
    await until('.undo', /session was deleted/)
    await a.put('session', 'theirs')
    await click('Undo')
    await until('.undo', /session has got a new value/)
    expect(a.getSync('session')).toBe('theirs')
    await click('Replace it with the deleted value')
    await until('.undo', /session was restored/)
    expect(a.getSync('session')).toBe('mine')
  })

  it('shows the fields of a map as a table, and brings all of them back after a delete', async () => {
    const cart = a.map('cart')
    await cart?.set('milk', { litres: 2 })
    await cart?.add('eggs', 6)
    await open('#/keys?in=&key=cart')
    await until('.facts', /map with 2 fields/)
    await until('.editor table', /eggs\s+6\s+milk\s+{"litres":2}/)
    await click('Delete')
    await until('.undo', /cart was deleted/)
    expect(await cart?.size()).toBe(0)
    await click('Undo')
    await until('.undo', /cart was restored/)
    expect(await cart?.entries()).toEqual(
      new Map<string, unknown>([
        ['eggs', 6],
        ['milk', { litres: 2 }],
      ]),
    )
  })

  it('follows the first members of a large ranking, and asks before a delete that it cannot undo', async () => {
    const board = a.ranking('board')
    await Promise.all(Array.from({ length: 300 }, (_, at) => board.set(`p${at}`, at)))
    await open('#/keys?in=&key=board')
    await until('.editor', /ranking with 300 members.*p299\s+299\s+p298.*first 100\./s)
    await board.add('new', 500)
    await until('.editor', /301 members.*new\s+500\s+p299/s)
    await click('Delete')
    await until('[role=alert]', /too large for Undo/)
    expect(await board.size()).toBe(301)
    await click('Delete permanently')
    await until('.editor', /This key has no value/)
    await board.set('ada', 1)
    await until('.editor', /ranking with 1 member\b/)
    await click('Delete')
    await until('.undo', /board was deleted/)
    await click('Undo')
    await until('.editor table', /ada\s+1/)
  })

  it('keeps the place in a long list when a key is opened, the part changes, and a search ends', async () => {
    await Promise.all(Array.from({ length: 250 }, (_, at) => a.put(`long/${100 + at}`, at)))
    await open('#/keys?in=long/')
    await until('.items', /199/)
    await click('Next page')
    await until('.items', /^200/)
    const place = '[scrollY, document.querySelector(".items").innerText.slice(0, 3)]'
    await browser.evaluate('scrollTo(0, 900)')
    await browser.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))')
    await click('250')
    await until('.facts', /at a/)
    expect(await browser.evaluate(place)).toEqual([900, '200'])
    await click('Changes')
    await until('main', /Lost updates/)
    await browser.evaluate('history.back()')
    await until('h2', /long.250/)
    expect(await browser.evaluate(place)).toEqual([900, '200'])
    await browser.evaluate('history.back()')
    await until('.hint', /Select/)
    await until(':focus', /^250$/)
    expect(await browser.evaluate('scrollY')).toBe(900)
    await type('#search', '33')
    await click('Find')
    await until('.found', /133[\s\S]*330/)
    await type('#search', '')
    await until('[role=status]', /page 2/)
  })

  it('works below a path of a proxy, and on a narrow screen is no wider than it', async () => {
    const key = `${'folder-without-any-space-'.repeat(4)}/${'x'.repeat(200)}`
    await a.put(key, 'y'.repeat(400))
    const metrics = { width: 360, height: 640, deviceScaleFactor: 1, mobile: true }
    await browser.call('Emulation.setDeviceMetricsOverride', metrics)
    try {
      const folder = key.slice(0, key.indexOf('/') + 1)
      const places = ['#/cluster', `#/keys?in=${folder}`, `#/keys?in=${folder}&key=${key}`, '#/changes']
      await browser.open(`${a.url.replace('ws:', 'http:')}/tools/hearsay/`)
      for (const [at, text] of [/a and b/, /xxx/, /at a/, /Lost updates/].entries()) {
        await browser.evaluate(`location.hash = '${places[at]}'`)
        await until('main', text)
        expect(await browser.evaluate('document.scrollingElement.scrollWidth'), places[at]).toBe(360)
      }
    } finally {
      await browser.call('Emulation.clearDeviceMetricsOverride', {})
    }
  })

  it('shows the beginning of a long value, and replaces it as a whole', async () => {
    await a.put('long', 'line\n'.repeat(100_000))
    await open('#/keys?in=&key=long')
    expect((await until('.editor', /too long to edit/)).length).toBeLessThan(2_000)
    await click('Write another value')
    await type('#value', '"short"')
    await click('Save')
    await until('.editor form', /Saved/)
    expect(a.getSync('long')).toBe('short')
  })

  it('has the sections of the Cluster view in the order of the manual', async () => {
    const described = Array.from(
      new DocPage('docs/dashboard.md').text.matchAll(/^\| \*\*(\w+)\*\* \|/gm),
      ([, name]) => name,
    )
    await browser.open(voter.url.replace('ws:', 'http:'))
    await until('main', /Events.*Metrics.*Granted by/s)
    const headings = "[...document.querySelectorAll('section:not(.headline) h2')].map((one) => one.innerText)"
    const shown = await browser.evaluate<string[]>(headings)
    expect(shown.map((heading) => heading.split(',')[0])).toEqual(described)
  })

  it('shows markup and hidden characters as text', async () => {
    await a.put(ODD_KEY, '</script><script>document.title = 2</script>')
    await open('#/keys?in=odd/')
    expect(await until('.items', /img/)).toContain('<img src=x onerror=document.title=1>\\u202e')
    await open(`#/keys?in=&key=${encodeURIComponent(ODD_KEY)}`)
    await until('.facts', /at a/)
    expect(await browser.evaluate('document.title + document.images.length')).toMatch(/^hearsay.*0$/)
    expect(browser.complaints).toEqual([])
  })
})
