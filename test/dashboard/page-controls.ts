/** Operates the dashboard as a user does. */

import type { Chromium } from '../../scripts/support/chromium.ts'

interface PageControls {
  /** Clicks the button, link or label with this text. */
  click(text: string): Promise<void>
  /** Replaces the text of a field. */
  type(selector: string, text: string): Promise<void>
}

export function controlsOf(browser: () => Pick<Chromium, 'evaluate'>): PageControls {
  return {
    click: (text) =>
      browser().evaluate(
        `[...document.querySelectorAll('button, a, label')].find((one) => one.innerText.trim() === ${JSON.stringify(text)}).click()`,
      ),
    type: (selector, text) =>
      browser().evaluate(`{
        const field = document.querySelector(${JSON.stringify(selector)})
        field.value = ${JSON.stringify(text)}
        field.dispatchEvent(new Event('input', { bubbles: true }))
      }`),
  }
}
