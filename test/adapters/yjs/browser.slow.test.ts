/** The Yjs provider under real editors in Chromium, with key presses, cursors, a reload and a closed page. */

import { createServer } from 'node:http'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Chromium } from '../../../scripts/support/chromium.ts'
import { HAS_CHROMIUM, startChromium, untilShown } from '../../support/browser.ts'
import { bundle } from '../../support/bundle.ts'
import { eventually, listen } from '../../support/nodes.ts'
import { NO_NODE, open, startStore } from './editors.ts'

if (!HAS_CHROMIUM) process.stderr.write('No Chromium here (or CHROMIUM_PATH): the Yjs provider is not tried in one.\n')

describe.runIf(HAS_CHROMIUM)('in Chromium', () => {
  let browser: Chromium
  let script: string

  beforeAll(async () => {
    // Only the development build of React runs effects twice under StrictMode.
    const bundled = bundle('test/adapters/yjs/page.js', {}, { 'process.env.NODE_ENV': '"development"' })
    browser = await startChromium()
    script = await bundled
  })
  afterAll(() => browser.close())

  /** Returns the address of a new site, which has an IndexedDB of its own. */
  async function startSite(): Promise<string> {
    const site = createServer((_, response) => response.setHeader('content-type', 'text/html').end('<body></body>'))
    return `http://${await listen(site)}/`
  }

  async function openPage(site: string): Promise<void> {
    await browser.open(site)
    await browser.evaluate(script)
  }

  async function type(name: string, letters: string): Promise<void> {
    await browser.evaluate(`document.querySelector('#${name} [contenteditable]').focus()`)
    for (const text of letters) await browser.call('Input.dispatchKeyEvent', { type: 'keyDown', key: text, text })
  }

  it('shares the text of Lexical under StrictMode, and shows it after a reload without a node', async () => {
    const { url } = await startStore()
    const site = await startSite()
    await openPage(site)
    await browser.evaluate(`exported.showLexical('ada', '${url}', { isFirst: true, isDevice: true })`)
    await untilShown(browser, '#ada p', /^P$/, 'tagName')
    await type('ada', 'hello')
    await browser.evaluate(`exported.showLexical('bob', '${url}')`)
    await untilShown(browser, '#bob', /^hello$/, 'textContent')
    await eventually(() => browser.evaluate('!exported.providers.ada.hasUnsavedChanges'))
    expect(browser.complaints.filter((complaint) => /exceptionDetails|hearsay/.test(complaint))).toEqual([])

    await openPage(site)
    await browser.evaluate(`exported.showLexical('ada', '${NO_NODE}', { isDevice: true })`)
    await untilShown(browser, '#ada', /^hello$/, 'textContent')
  })

  it('shows the cursor of CodeMirror to a newcomer, and leaves the last letter and no cursor when the page closes', async () => {
    const { url, store } = await startStore()
    await openPage(await startSite())
    await browser.evaluate(`exported.showCodeMirror('ada', '${url}')`)
    await type('ada', 'hi')
    await browser.evaluate(`exported.showCodeMirror('bob', '${url}')`)
    await untilShown(browser, '#bob .cm-ySelectionInfo', /^ada$/, 'textContent')

    const reader = await open(store)
    const states = reader.provider.awareness.getStates()
    await eventually(() => states.size === 3)
    await browser.evaluate(
      `addEventListener('beforeunload', () => exported.providers.ada.doc.getText().insert(2, '!'))`,
    )
    await browser.open('about:blank')
    await reader.shows('hi!')
    await eventually(() => states.size === 1)
  })
})
