/** An operator's everyday jobs in the dashboard: it changes only what they edit, and shows only what they may see now. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Chromium } from '../../scripts/support/chromium.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import type { Store, TokenOptions } from '../../src/client/store/store.ts'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'
import { HAS_CHROMIUM, startChromium, untilShown } from '../support/browser.ts'
import { eventually, QUIET, startClient, startNode } from '../support/nodes.ts'
import { controlsOf } from './page-controls.ts'

const HOUR_MS = 3_600_000
/** A kept expiry moves by the time that the write is in flight, which is long on a busy machine. */
const IN_FLIGHT_MS_MAX = 5_000
const OPTIONS = { ...QUIET, secret: 'S'.repeat(40), faults: true } as const
const ADMIN = { name: 'ada', admin: true }
const encode = (text: string): Uint8Array => new TextEncoder().encode(text)

describe.runIf(HAS_CHROMIUM)('the dashboard', () => {
  let browser: Chromium
  let a: HearsayNode
  let b: HearsayNode
  let raw: Store<Uint8Array>

  const { click, type } = controlsOf(() => browser)
  const until = (selector: string, pattern: RegExp): Promise<string> => untilShown(browser, selector, pattern)
  const go = (hash: string): Promise<void> => browser.evaluate(`location.hash = ${JSON.stringify(hash)}`)
  /** Includes hidden tabs, the text of fields, and the address. */
  const everything = (): Promise<string> =>
    browser.evaluate(
      `page.innerHTML + [...document.querySelectorAll('input, textarea')].map((one) => one.value) + location.hash`,
    )
  const expiryOf = async (key: string): Promise<number | undefined> => (await raw.getEntry(key))?.expiresAt
  const textOf = async (key: string): Promise<string> => new TextDecoder().decode(await raw.get(key))

  async function signIn(rights: TokenOptions, node = a): Promise<void> {
    await until('.sign-in', /Token/)
    await type('#token', await node.token(rights))
    await click('Sign in')
    await until('header', new RegExp(`Signed in as ${rights.name}`))
  }

  async function open(rights: TokenOptions, hash = '', node = a): Promise<void> {
    // Signing out also discards drafts, about which the browser would ask.
    await browser.evaluate("document.querySelector('.identity button')?.click()")
    await eventually(() => browser.evaluate("document.querySelector('.identity') === null"))
    await browser.open(`${node.url.replace('ws:', 'http:')}/?${Math.random()}${hash}`)
    await signIn(rights, node)
  }

  async function openKey(key: string): Promise<void> {
    await open(ADMIN, `#/keys?in=&key=${key}`)
    await until('.facts', /Written/)
  }

  async function save(button = 'Save'): Promise<void> {
    await click(button)
    await until('.editor form', /Saved/)
  }

  /** Sets the browser's clock ahead. */
  const shiftClock = (ms: number): Promise<void> =>
    browser.evaluate(`{ const { now } = Date; Date.now = () => now() + ${ms} }`)

  beforeAll(async () => {
    a = await createNode({ name: 'a', ...OPTIONS })
    b = await createNode({ name: 'b', seeds: [a.url], ...OPTIONS })
    raw = a.sub('', bytes)
    await a.batch(['secrets/db', 'users/ada', 'flags/dark'].map((key) => ({ type: 'put', key, value: 'first' })))
    browser = await startChromium()
  })

  afterAll(async () => {
    await browser.close()
    for (const node of [a, b]) await node.close()
  })

  describe('a sign-in', () => {
    async function seeSecrets(node: HearsayNode): Promise<void> {
      await open(ADMIN, '#/changes', node)
      await until('main', /None detected/)
      await eventually(async () => {
        await node.put('secrets/db', 'hunter2')
        return (await everything()).includes('hunter2')
      })
      await go('#/keys?in=secrets/&key=secrets/db')
      await until('.facts', /Written/)
      await until('.items', /db/)
      await click('Compare nodes')
      await until('.comparison', /hunter2/)
      await type('#value', 'hunter3')
      await until('.editor', /Discard/)
    }

    it('leaves nothing to the next token', async () => {
      await seeSecrets(a)
      await click('Sign out')
      await signIn({ name: 'bob', read: 'users/' })
      await until('.items', /ada/)
      await click('Changes')
      await until('main', /None detected/)
      expect(await everything()).not.toMatch(/secrets|hunter/)
      await click('Sign out')
      await go('#/keys?in=&key=secrets/db')
      await signIn(ADMIN)
      await until('.facts', /Written/)
      expect(await everything()).not.toContain('hunter3')
    })

    it('ends when its token expires, although no node is reachable', async () => {
      const lone = await startNode(OPTIONS)
      await seeSecrets(lone)
      await lone.close()
      await until('main', /No connection/)
      await shiftClock(HOUR_MS)
      await until('.sign-in', /has expired/)
      expect(await everything()).not.toMatch(/secrets|hunter/)
      expect(await browser.evaluate('sessionStorage.length')).toBe(0)
    })

    it('is not revived by the Back button', async () => {
      const page = await fetch(a.url.replace('ws:', 'http:'), { headers: { accept: 'text/html' } })
      expect(page.headers.get('cache-control')).toBe('no-store')
      await openKey('secrets/db')
      await browser.evaluate("dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))")
      await until('.sign-in', /Token/)
      expect(await browser.evaluate('sessionStorage.length')).toBe(0)
    })

    it('outlasts a wrong clock while its node accepts the token', async () => {
      await openKey('users/ada')
      await shiftClock(2 * HOUR_MS)
      await a.put('users/later', 1)
      await browser.evaluate('new Promise((resolve) => setTimeout(resolve, 1_000))')
      await go('#/keys?in=users/')
      await until('.items', /later/)
    })

    it('ends when its token is revoked', async () => {
      await open({ name: 'eve', read: 'users/' })
      await until('.items', /ada/)
      await a.put('hearsay/revoked/eve', 'always')
      await until('.sign-in', /is revoked/)
    })
  })

  describe('an edit', () => {
    it.each(['value', 'counter'])(
      'keeps the expiry of a %s, even if the clock of the browser is wrong',
      async (key) => {
        if (key === 'counter') await a.counter(key).add(5, { ttl: HOUR_MS })
        else await a.put(key, 5, { ttl: HOUR_MS })
        const expiresAt = (await expiryOf(key)) ?? 0
        await open(ADMIN)
        await click('Sign out')
        await shiftClock(5 * HOUR_MS)
        await go(`#/keys?in=&key=${key}`)
        await signIn(ADMIN)
        await until('.facts', /in (59|60) min|in 1.0 h/)
        await type('#value', '7')
        await save()
        expect(await textOf(key)).toBe('7')
        expect(Math.abs(((await expiryOf(key)) ?? 0) - expiresAt)).toBeLessThan(IN_FLIGHT_MS_MAX)
      },
    )

    it('changes only the expiry, also of a long value and a large set', async () => {
      const { time } = await a.put('long', 'x'.repeat(500_000))
      await a.set('crowd').add(...Array.from({ length: 300 }, (_, at) => `m${at}`))
      for (const key of ['long', 'crowd']) {
        await openKey(key)
        await type('#ttl', '7d')
        await save()
        await until('.facts', /in 7 days/)
        await type('#ttl', 'never')
        await save()
        expect(await expiryOf(key)).toBeUndefined()
      }
      expect((await a.getEntry('long'))?.version.time).toBe(time)
      expect(await a.set('crowd').size()).toBe(300)
    })

    it('is the same in each view', async () => {
      await a.put('conf', { on: true })
      await openKey('conf')
      for (const form of ['Bytes', 'JSON', 'Save']) await click(form)
      await until('.editor form', /no change to save/)
      await type('#value', '{ "on": false }')
      for (const form of ['Bytes', 'Text', 'JSON']) await click(form)
      await save()
      expect(await textOf('conf')).toBe('{"on":false}')
    })

    it('keeps line ends and binary data', async () => {
      await raw.put('lines', encode('one\r\ntwo\r\n'))
      await openKey('lines')
      await type('#value', 'one\n2\n')
      await save()
      expect(await textOf('lines')).toBe('one\r\n2\r\n')
      await raw.put('binary', Uint8Array.of(255, 0, 13))
      await openKey('binary')
      await click('Text')
      await type('#value', 'ff 01 0d')
      await save()
      expect((await raw.get('binary'))?.toHex()).toBe('ff010d')
    })

    it('conflicts with a touch, whose expiry an overwrite keeps', async () => {
      await a.put('renewed', 1, { ttl: HOUR_MS })
      await openKey('renewed')
      await type('#value', '2')
      await a.touch('renewed', { ttl: 5 * HOUR_MS })
      await click('Save')
      await until('[role=alert]', /changed the expiry.*in 5.0 h/s)
      expect(await textOf('renewed')).toBe('1')
      await eventually(() => browser.evaluate("document.querySelector('.editor .main').ariaDisabled !== 'true'"))
      await save('Overwrite it with my text')
      expect(await textOf('renewed')).toBe('2')
      await until('.facts', /in 5.0 h/)
    })
  })

  describe('what it shows', () => {
    it('follows a touch, and Undo restores the renewed expiry', async () => {
      await a.put('session', 1, { ttl: HOUR_MS })
      await openKey('session')
      await a.touch('session', { ttl: 5 * HOUR_MS })
      await until('.facts', /in 5.0 h/)
      await click('Delete')
      await until('.undo', /was deleted/)
      await click('Undo')
      await until('.undo', /was restored/)
      await until('.facts', /in 5.0 h/)
    })

    it('follows changes in a list and in a search', async () => {
      await a.put('live/one', 1)
      await open(ADMIN, '#/keys?in=live/')
      await until('.items', /one/)
      await a.put('live/two', 2)
      await until('.list', /2 keys at a.*two/s)
      await type('#search', 'o')
      await click('Find')
      await until('.found', /2 found/)
      await a.delete('live/one')
      await until('.found', /1 found/)
    })

    it('is marked as old without a connection', async () => {
      const lone = await startNode(OPTIONS)
      await lone.put('k', 1)
      await open(ADMIN, '#/keys?in=&key=k', lone)
      await until('.facts', /Written/)
      await until('.items', /k/)
      await lone.close()
      await until('.list', /Shown as of/)
      await until('.editor', /Shown as of/)
    })

    it('compares large integers and long values exactly, and follows the heal', async () => {
      const { admin } = startClient(a.url, { secret: OPTIONS.secret })
      const valueWith = (id: string): Uint8Array => encode(`{"text":"${'x'.repeat(300)}","id":${id}}`)
      await admin.fault(['b'])
      await eventually(() => [a, b].every((node) => node.status().links === 0))
      await raw.put('split', valueWith('9007199254740993'))
      await b.sub('', bytes).put('split', valueWith('9007199254740992'))
      await openKey('split')
      await click('Compare nodes')
      await until('.comparison', /9007199254740993.*9007199254740992.*differs from a/s)
      await admin.fault([])
      await until('.comparison', /^(?!.*differs).*Written/s)
    })
  })

  describe('a limited token', () => {
    it('lands on its keys, and gets no controls that it may not use', async () => {
      await open({ name: 'bob', read: 'users/' })
      await until('.items', /ada/)
      await click('ada')
      expect(await until('.editor', /does not allow changing/)).not.toMatch(/Save|Delete|Compare/)
      expect(await until('header', /Keys/)).not.toContain('Cluster')
      await go('#/keys?in=secrets/&key=secrets/db')
      await until('main', /not allow reading this folder.*not allow reading this key/s)
    })

    it('chooses among its prefixes, and saves where it may write', async () => {
      await open({ name: 'bob', read: 'users/', write: 'flags/', status: true })
      await until('[aria-current=page]', /Keys/)
      await until('.items', /^flags\/\s+users\/$/)
      await type('#search', 'a')
      await click('Find')
      await until('.found', /flags\/dark\s+users\/ada/)
      await click('flags/dark')
      await until('.facts', /Written/)
      await type('#value', 'true')
      await save()
      expect(a.getSync('flags/dark')).toBe(true)
    })

    it('creates the only key that it may write', async () => {
      await open({ name: 'bob', write: 'only/one' })
      await until('.list', /Open or create/)
      await type('#new-key', 'one')
      await click('Open')
      await until('.editor h2', /^only\/one$/)
    })

    it('sees its own changes, and is told nothing about other keys', async () => {
      await open({ name: 'bob', read: ['users/', 'flags/'] }, '#/changes')
      await until('main', /begin with flags\/ and users\/.*None detected/s)
      await eventually(async () => {
        await a.put('users/ada', 'seen')
        return (await everything()).includes('"seen"')
      })
      await type('#prefix', 'secrets/')
      await click('Filter')
      expect(await until('main', /does not allow reading/)).not.toMatch(/None detected|No changes/)
    })
  })

  it('shows a folder behind 4,000 keys, continues a search, and creates a key from the top', async () => {
    const keys = [...Array.from({ length: 4_000 }, (_, at) => `many/k${1_000 + at}`), 'many/zoo/cat']
    await a.batch(keys.map((key) => ({ type: 'put', key, value: 1 })))
    await open(ADMIN, '#/keys?in=many/')
    await until('.items', /^zoo\/\s+k1000/)
    expect(await until('main', /Next page/)).not.toMatch(/more folders/)
    expect(await browser.evaluate("document.querySelector('#new-key').getBoundingClientRect().top")).toBeLessThan(300)
    await type('#search', 'k')
    await click('Find')
    await until('.found', /200 found.*k1199\s+Find more/s)
    await click('Find more')
    await until('.found', /page 2.*\s+many\/k1200/)
    await type('#new-key', 'new')
    await click('Open')
    await until('.editor', /no value/)
    await type('#value', 'word')
    await save()
    expect(a.getSync('many/new')).toBe('word')
  })

  it('says that it has not searched a huge folder to its end, and finds the hidden folder by its name', async () => {
    const node = await startNode(OPTIONS)
    for (let first = 0; first < 110_000; first += 10_000)
      await node.batch(Array.from({ length: 10_000 }, (_, at) => ({ type: 'put', key: `k${first + at}`, value: 1 })))
    await node.put('zoo/cat', 1)
    await open(ADMIN, '#/keys', node)
    await until('main', /may have more folders/)
    await type('#search', 'zoo')
    await click('Find')
    await until('.found', /zoo\/cat/)
  })
})
