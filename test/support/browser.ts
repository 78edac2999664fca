/** Starts a minimal Chromium for tests, and waits for content in its page. */

import { Chromium, findChromium } from '../../scripts/support/chromium.ts'
import { PATIENCE_MS } from './patience.ts'

const file = findChromium()
export const HAS_CHROMIUM: boolean = file !== undefined

/** Disables the address bar's hidden pages and the separate process per page, which cost a third of the test time. */
const FLAGS = [
  '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess,BackForwardCache,RenderDocument',
  '--disable-site-isolation-trials',
  '--disable-extensions',
  '--disable-background-networking',
]

/** The browser resolves every host name to 127.0.0.1. */
export function startChromium(): Promise<Chromium> {
  return Chromium.start(file ?? '', 1_000, 800, ...FLAGS, '--host-resolver-rules=MAP * 127.0.0.1')
}

/** Resolves with the text of an element, or with another property, once it matches. */
export function untilShown(
  browser: Chromium,
  selector: string,
  pattern: RegExp,
  property = 'innerText',
): Promise<string> {
  return browser.evaluate(`new Promise((resolve, reject) => {
    const endMs = performance.now() + ${PATIENCE_MS}
    const look = () => {
      const text = document.querySelector(${JSON.stringify(selector)})?.${property} ?? ''
      if (${pattern}.test(text)) resolve(text)
      else if (performance.now() < endMs) setTimeout(look, 20)
      else reject(new Error(${JSON.stringify(`no ${pattern} in ${selector}: `)} + document.body.innerText))
    }
    look()
  })`)
}
