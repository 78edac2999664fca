/**
 * The client in a real browser, against real nodes: the suite of all stores, a failover during a watch, pages of
 * strangers, and the download size. Without a browser only the size is tested.
 */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Chromium } from '../../scripts/support/chromium.ts'
import { HAS_CHROMIUM, startChromium } from '../support/browser.ts'
import { bundle } from '../support/bundle.ts'
import { describeTogether } from '../support/cleanup.ts'
import { eventually, startCluster, startNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { deleteAll, storeLaws } from '../support/store-suite.ts'

/** Generous: it catches a dependency that slips into the bundle, not ordinary growth. */
const GZIPPED_BYTES_MAX = 85_000

if (!HAS_CHROMIUM) process.stderr.write('No Chromium here (or CHROMIUM_PATH): the client is not tried in one.\n')

it('keeps the client with the offline module small enough for a web page', async () => {
  expect(gzipSync(await bundle('test/support/device-page.js')).length).toBeLessThanOrEqual(GZIPPED_BYTES_MAX)
})

describe.runIf(HAS_CHROMIUM)('in Chromium', () => {
  const site = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end('<title>A page</title>'),
  )
  let browser: Chromium
  let script: string
  let port: number

  /** Loads a page of this host, with the client and the offline mirror. */
  async function openPage(host = 'localhost'): Promise<void> {
    await browser.open(`http://${host}:${port}/`)
    await browser.evaluate(script)
  }

  /** Runs a function on the page with `start(url, more)`, which opens the notes of a device. */
  function asDevice<T>(body: string): Promise<T> {
    return browser.evaluate<T>(`(async () => {
      const start = (url = 'ws://127.0.0.1:1', more) => exported.offline(exported.connect(url), { name: 'ada', onError() {}, ...more }).ready
      const ask = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)))
      const until = async (test) => { while (!(await test())) await new Promise((done) => setTimeout(done, 20)) }
      ${body}
    })()`)
  }

  beforeAll(async () => {
    script = await bundle('test/support/page.ts', { vitest: 'test/support/browser-expect.ts' })
    script += `;${await bundle('test/support/device-page.js')}`
    await once(site.listen(0, '127.0.0.1'), 'listening')
    port = (site.address() as AddressInfo).port
    browser = await startChromium()
  })

  afterAll(async () => {
    await browser.close()
    site.close()
  })

  describeTogether('a page without Web Locks', () => {
    beforeAll(() => openPage('pi.test'))

    it('has stores that keep the laws of all stores', async () => {
      const node = await startNode({ pages: ['*'] })
      // Laws of many keys run the same code as in Node.js. The first large law sends large frames.
      const laws = storeLaws(() => Promise.reject(new Error('not to be opened')))
      for (const { name } of [
        ...laws.filter(({ isLarge }) => !isLarge),
        ...laws.filter(({ isLarge }) => isLarge).slice(0, 1),
      ]) {
        await deleteAll(node)
        await expect(browser.evaluate(`runLaw(${JSON.stringify(name)}, '${node.url}')`), name).resolves.toBeUndefined()
      }
    })

    it('finds a new keeper for a device when the former one is gone', async () => {
      const node = await startNode({ pages: ['*'] })
      const found = await asDevice(`
        const [first, second] = [await start('${node.url}'), await start('${node.url}')]
        await first.set('shared', 1)
        await until(() => second.has('shared'))
        await second.sync()
        await second.close()
        await first.set('alone', 2)
        await first.sync()
        return typeof navigator.locks`)
      expect(found).toBe('undefined')
      expect(await node.getMany(['shared', 'alone'])).toEqual([1, 2])
    })
  })

  it('stores the write of each page load, although the page replaces Math.random and the time', async () => {
    const node = await startNode({ pages: ['*'] })
    const stubs = `
      Math.random = () => 0.5
      Date.now = () => 1_800_000_000_000
      performance.now = () => 0
      Object.defineProperty(performance, 'timeOrigin', { value: 0 })`
    for (const key of ['first', 'second']) {
      await browser.open(`http://localhost:${port}/`)
      await browser.evaluate(`${stubs};${script}`)
      await browser.evaluate(`exported.connect('${node.url}').put('${key}', 1)`)
    }
    expect(await node.getMany(['first', 'second'])).toEqual([1, 1])
  })

  describe('a device', () => {
    const onPage = (body: string): Promise<unknown> => openPage().then(() => asDevice(body))

    it('keeps a note whose transaction the page did not live to begin, and leaves nothing after a log-out', async () => {
      await onPage(`
        const notes = await start()
        IDBDatabase.prototype.transaction = () => ({ objectStore: () => ({ get: () => ({}) }) })
        notes.set('left', 'хлеб')`)
      const found = await onPage(`
        const notes = await start()
        const found = [[...notes], localStorage.length]
        notes.set('last', 1)
        await notes.wipe()
        return [...found, localStorage.length, await indexedDB.databases()]`)
      expect(found).toEqual([[['left', 'хлеб']], 0, 0, []])
    })

    it('lets the later edit win, and keeps one that loses to a delete across a page load', async () => {
      const node = await startNode()
      const url = JSON.stringify(node.url)
      for (const key of ['plan', 'list']) await node.put(key, 'first')
      await onPage(`
        const visit = async (name, url, work) => {
          const notes = await start(url, { name })
          await work(notes)
          await notes.close()
        }
        for (const name of ['phone', 'laptop']) await visit(name, ${url}, (notes) => notes.sync())
        for (const name of ['phone', 'laptop']) {
          await visit(name, undefined, (notes) =>
            Promise.all([notes.set('plan', name), name === 'phone' ? notes.delete('list') : notes.set('list', name)]))
          const lateMs = Date.now() + 1_200
          await until(() => Date.now() > lateMs)
        }
        for (const name of ['phone', 'laptop']) await visit(name, ${url}, (notes) => notes.sync())`)
      const kept = await onPage(`
        const kept = []
        const notes = await start(undefined, { name: 'laptop', onConflict: ({ key, mine }) => void kept.push([key, mine]) })
        await until(() => kept.length > 0)
        for (const mirror of [notes, await start(undefined, { name: 'phone' })]) await mirror.wipe()
        return kept`)
      expect(await node.get('plan')).toBe('laptop')
      expect(kept).toEqual([['list', 'laptop']])
    })

    it('saves everything again after the browser has removed its database, and makes room on a full disk', async () => {
      await onPage(`
        const notes = await start()
        await notes.set('before', 1)
        await ask(indexedDB.deleteDatabase((await indexedDB.databases())[0].name))
        const { put } = IDBObjectStore.prototype
        const { clear } = IDBObjectStore.prototype
        let isFull = false
        IDBObjectStore.prototype.put = function (...given) {
          if (isFull) throw new DOMException('Failed to write blobs (IOError)', 'DataError')
          return put.apply(this, given)
        }
        IDBObjectStore.prototype.clear = function () {
          isFull = false
          return clear.call(this)
        }
        await notes.set('after', 2)
        isFull = true
        await notes.set('full', 3)`)
      const found = await onPage(
        'const notes = await start(); const found = Object.fromEntries(notes); await notes.wipe(); return found',
      )
      expect(found).toEqual({ before: 1, after: 2, full: 3 })
    })

    it('holds no transaction while its page is in the back/forward cache, and saves when the page is back', async () => {
      const found = await onPage(`
        const notes = await start()
        const { transaction } = IDBDatabase.prototype
        const steps = []
        const tell = (type) => steps.push(type) && dispatchEvent(new PageTransitionEvent(type, { persisted: true }))
        IDBDatabase.prototype.transaction = function (...given) {
          const begun = transaction.apply(this, given)
          if (steps.push('begin') > 1) return begun
          begun.addEventListener('abort', () => steps.push('abort') && setTimeout(tell, 100, 'pageshow'))
          queueMicrotask(() => tell('pagehide'))
          return begun
        }
        await notes.set('a', 1)
        const found = [steps.slice(0, 5), notes.storageError ?? null, localStorage.length]
        await notes.wipe()
        return found`)
      expect(found).toEqual([['begin', 'pagehide', 'abort', 'pageshow', 'begin'], null, 0])
    })

    it('opens a store of format 1 whole', async () => {
      const lines = readFileSync(join(import.meta.dirname, '../offline/format-1/store'), 'utf8')
        .trim()
        .split('\n')
      const found = await onPage(`
        const revive = (_, value) => (value?.base64 ? Uint8Array.from(atob(value.base64), (unit) => unit.charCodeAt(0)) : value)
        const request = indexedDB.open('hearsay:["ada","Заметки/"]', 1)
        request.onupgradeneeded = () => {
          const [log, notes] = ['log', 'notes'].map((name) => request.result.createObjectStore(name, { autoIncrement: true }))
          const [changes] = ['changes', 'meta'].map((name) => request.result.createObjectStore(name))
          for (const text of ${JSON.stringify(lines)}) {
            const { kind, key, change, note, record, contact } = JSON.parse(text.slice(text.indexOf(' ')), revive)
            if (kind === 'record') log.add({ record, contact })
            if (kind === 'change') changes.put(change, key)
            if (kind === 'note') notes.add(note)
          }
        }
        ;(await ask(request)).close()
        const heard = []
        const notes = await start(undefined, { prefix: 'Заметки/', onConflict: ({ mine }) => void heard.push(mine) })
        await until(() => heard.length > 0)
        const found = [Object.fromEntries(notes), [...notes.unsent], heard]
        await notes.wipe()
        return found`)
      const values = { kept: 'old kept', edited: 'хлеб', both: 'theirs', new: { items: ['milk'] } }
      expect(found).toEqual([values, ['deleted', 'edited', 'new'], ['mine']])
    })
  })

  it('shows notes under any key on the example page, whose server answers any path', async () => {
    const node = await startNode()
    const example = join(import.meta.dirname, '../../scripts/examples/notes.js')
    const server = spawnProgram(process.execPath, [example, node.url], { env: { ...process.env, PORT: '0' } })
    for (const key of ['add', 'state']) await node.put(`notes/${key}`, key)
    const [url] = await server.until(/http\S+(?=\n)/)
    expect((await fetch(`${new URL(url).origin}//`)).status).toBe(404)
    await browser.open(url)
    const texts = '[...document.querySelectorAll("textarea")].map(({ value }) => value)'
    await eventually(() => browser.evaluate(`${texts}.length === 2`))
    expect(await browser.evaluate(texts)).toEqual(['add', 'state'])
    expect(await browser.evaluate('document.getElementById("state").textContent')).toContain('everything is sent')
  })

  it('moves all its calls to another node, and its watch misses no event', async () => {
    const [first, second, third] = await startCluster('abc')
    await openPage()
    // The page knows only the first address, and learns the others from that node.
    await browser.evaluate(`
        statuses = []
        kv = connect(${JSON.stringify(first.url)}, { onStatus: ({ status }) => statuses.push(status) })
        events = []
        lastCursor = ''
        watching = (async () => {
          for await (const event of kv.watch()) {
            events.push(event.type + (event.key ? ' ' + event.key : ''))
            lastCursor = event.cursor ?? lastCursor
            if (event.key === 'end') return
          }
        })()
        kv.put('before', 1).then(async () => { while (lastCursor === '') await kv.put('tick', 1) })`)
    await browser.evaluate('statuses.length = 0')
    await first.close()
    // Young nodes cannot tell whether a write under way at the loss was applied, so this one begins after it.
    while ((await browser.evaluate<number>('statuses.length')) === 0);
    const writing = browser.evaluate('kv.put("during", 2)')
    await second.put('elsewhere', 3)
    await writing
    expect(await browser.evaluate('kv.getMany(["before", "during"])')).toEqual([1, 2])
    await third.put('end', true)
    await browser.evaluate('watching')
    const events = await browser.evaluate<string[]>('events.filter((event) => event !== "put tick")')
    expect(events.toSorted()).toEqual(['put before', 'put during', 'put elsewhere', 'put end', 'ready'])
    await browser.evaluate('kv.close()')
  })

  it('takes its lease to another node', async () => {
    const [first, second] = await startCluster('ab')
    await second.setVoters(['b'])
    await openPage()
    await browser.evaluate(`
        kv = connect(${JSON.stringify([first.url, second.url])})
        kv.acquire('job', { leaseMs: 60_000 }).then((held) => void (lease = held))`)
    await first.close()
    await browser.evaluate('lease.save("moved").then(() => kv.close())')
    expect((await second.acquire('job', { timeout: 45_000 })).state).toBe('moved')
  })

  it('continues with new tokens, and stops when they are revoked', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    await openPage()
    const lives = [400, 800, 1_200, 60_000]
    const tokens = await Promise.all(lives.map((ttl) => node.token({ name: 'shop/ada', write: 'rooms/1/', ttl })))
    await browser.evaluate(`
        tokens = ${JSON.stringify(tokens)}
        last = tokens.at(-1)
        kv = connect(${JSON.stringify(node.url)}, { token: async () => tokens.shift() ?? last })
        events = []
        watching = (async () => {
          for await (const { type, key } of kv.watch('rooms/1/')) {
            events.push(type + (key ?? ''))
            if (key === 'rooms/1/end') return
          }
        })()
        kv.get('rooms/1/begin')`)
    let count = 0
    await eventually(async () => {
      await node.put(`rooms/1/${++count}`, count)
      return browser.evaluate('tokens.length === 0')
    })
    await node.put('rooms/1/end', 1)
    await browser.evaluate('watching')
    const events = await browser.evaluate<string[]>('events')
    expect(events.length).toEqual(count + 2)
    expect(new Set(events).size).toEqual(count + 2)
    await node.put('hearsay/revoked/shop', Date.now() / 1_000)
    const outcome = 'kv.put("rooms/1/x", 1).then(() => "written", ({ code }) => code)'
    while ((await browser.evaluate(outcome)) === 'written');
    expect(await browser.evaluate(outcome)).toBe('ERR_NOT_ALLOWED')
    await browser.evaluate('kv.close()')
  })

  it('keeps a page of a stranger out, also if the name of its host leads to the node', async () => {
    const node = await startNode()
    const rebound = node.url.replace('127.0.0.1', 'stranger.example')
    const outcome = (url: string): Promise<string> =>
      browser.evaluate(`(async () => {
        const kv = connect(${JSON.stringify(url)})
        const outcome = await kv.get('x').catch(({ code, message }) => code + ' ' + message)
        await kv.close()
        return outcome
      })()`)
    await node.put('x', 'private')
    await openPage('stranger.example')
    const refusal = expect.stringMatching(/^ERR_NOT_ALLOWED .*add http:\/\/stranger\.example:\d+ to .*HEARSAY_PAGES/)
    expect(await outcome(node.url)).toEqual(refusal)
    expect(await outcome(rebound)).toEqual(refusal)
    await openPage('127.0.0.1')
    expect(await outcome(node.url)).toBe('private')
  })
})
