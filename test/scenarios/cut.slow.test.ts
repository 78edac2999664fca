/**
 * A reader of the dashboard cuts the cluster of the demo in Chromium, writes on both sides, heals it, and finds the lost
 * update in the timeline: with the mouse. The keyboard alone then reaches the same controls.
 */

import { expect, it, onTestFinished } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { newFolder } from '../platform/folders.ts'
import { HAS_CHROMIUM, startChromium, untilShown } from '../support/browser.ts'
import { eventually } from '../support/nodes.ts'
import { spawnHearsay } from '../support/programs.ts'

const WHOLE = /^n1, n2 and n3 are connected/
/** Keys from one place of the page to the next. */
const TABS_MAX = 60
const SHIFT = 8

it.runIf(HAS_CHROMIUM)('cuts and heals the network, and tells what was lost', async () => {
  const [port] = await freePorts(1)
  const demo = spawnHearsay(['demo', '--port', String(port), '--dir', newFolder()])
  const browser = await startChromium()
  onTestFinished(() => browser.close())
  const [, url = ''] = await demo.until(/Dashboard: (\S+)/)

  const until = untilShown.bind(undefined, browser)
  const [headline, answer, openKey] = ['.headline', '.picture [role=status]', '.editor']
  const node = (name: string): string => `[role=option][aria-label^="${name}:"]`
  const disc = (name: string): string => `document.querySelector('${node(name)} .disc')`
  const labelled = (text: string): string =>
    `[...document.querySelectorAll('button, .timeline a')].find((one) => one.textContent === '${text}')`

  const spotOf = (element: string): Promise<{ x: number; y: number }> =>
    browser.evaluate(`(() => {
      const element = ${element}
      element.scrollIntoView({ block: 'center' })
      const { x, y, width, height } = element.getBoundingClientRect()
      return { x: x + width / 2, y: y + height / 2 }
    })()`)
  const mouse = (type: string, x: number, y: number): Promise<object> =>
    browser.call('Input.dispatchMouseEvent', { type, x, y, button: 'left', buttons: 1, clickCount: 1 })
  const click = async (element: string): Promise<void> => {
    await eventually(() => browser.evaluate(`${element} !== undefined`))
    const { x, y } = await spotOf(element)
    await mouse('mousePressed', x, y)
    await mouse('mouseReleased', x, y)
  }

  const press = async (key: string, modifiers = 0): Promise<void> => {
    const text = { Enter: '\r', ' ': ' ' }[key]
    await browser.call('Input.dispatchKeyEvent', { type: 'keyDown', key, code: key, text, modifiers })
    await browser.call('Input.dispatchKeyEvent', { type: 'keyUp', key, code: key, modifiers })
  }
  const focused = `(document.activeElement.closest('.timeline') ? 'timeline ' : '') +
    (document.activeElement.ariaLabel ?? document.activeElement.textContent)`
  /** Moves the focus on, or back with `SHIFT`. */
  const tabTo = async (pattern: RegExp, modifiers = 0): Promise<void> => {
    for (let tab = 0; tab < TABS_MAX; tab++) {
      await press('Tab', modifiers)
      if (pattern.test(await browser.evaluate(focused))) return
    }
    throw new Error(`Tab leads to no ${pattern}`)
  }

  const features = [{ name: 'prefers-reduced-motion', value: 'reduce' }]
  await browser.call('Emulation.setEmulatedMedia', { features })
  await browser.open(url)
  await until(headline, WHOLE)
  // An announcement that comes or goes would move the target of a click.
  await browser.evaluate(`document.querySelector('${headline}').style.cssText = 'height: 8rem; overflow: hidden'`)

  // A line between n3, at the lower left, and the others.
  const [top, left] = [await spotOf(disc('n1')), await spotOf(disc('n3'))]
  const above = (await spotOf(disc('n1'))).y
  await mouse('mousePressed', left.x - 20, above)
  await mouse('mouseMoved', left.x + 50, above + 50)
  await mouse('mouseMoved', top.x, above + 170)
  await mouse('mouseReleased', top.x, above + 170)
  await until(headline, /^Network partition\s+n3 has been cut off from n1 and n2 .*\s+What to do: .*\s*$/)
  await click(disc('n3'))
  await click(labelled('Write n3'))
  await until(answer, /^n3 stored "from n3" as hello/)
  await until(node('n3'), /1 key,/, 'ariaLabel')
  await until(node('n1'), /0 keys,/, 'ariaLabel')
  await click(disc('n3'))
  await click(labelled('Isolate '))
  await until(answer, /^Select a node first/)
  await click(disc('n1'))
  await click(labelled('Write n1'))
  await until(answer, /^n1 stored "from n1" as hello/)
  await browser.evaluate("location.hash = '#/keys'")
  await until('.divergence', /keys of n1, which cannot reach n3.*may differ/)
  await browser.evaluate("location.hash = '#/keys?in=&key=hello'")
  await until('#value', /from n1/, 'value')
  await browser.evaluate(`{
    const select = document.querySelector('header select')
    select.selectedIndex = 2
    select.dispatchEvent(new Event('change'))
  }`)
  await until('.list', /1 key at n3/)
  await until('#value', /from n3/, 'value')
  await browser.evaluate("location.hash = '#/cluster'")
  await until('[aria-current=page]', /Cluster/)
  await click(labelled('Heal the network'))
  await until(headline, WHOLE)
  await until('.timeline', /1 lost update\.\s+hello: lost "from n3" \(n3\), kept "from n1" \(n1\)/)
  await click(labelled('hello'))
  await until(openKey, /Written[\s\S]* at n1/)

  await browser.open(url)
  await until(headline, WHOLE)
  await tabTo(/^n1:/)
  await press('ArrowRight')
  await press(' ')
  await tabTo(/^Write n2/)
  await press('Enter')
  await until(answer, /^n2 stored/)
  await tabTo(/^Isolate n2/, SHIFT)
  await press('Enter')
  await until(answer, /^Cut: n1,n3 \| n2/)
  await tabTo(/^Heal/)
  await press('Enter')
  await until(answer, /is whole again/)
  await press('Enter')
  await until(answer, /is not cut/)
  await until(headline, WHOLE)
  await until('.timeline', /hello: lost/)
  await tabTo(/^timeline hello/)
  await press('Enter')
  await until(openKey, /Written[\s\S]* at n2/)
  await browser.evaluate("location.hash = '#/cluster'")
  await until('[aria-current=page]', /Cluster/)
  await click(disc('n2'))
  await click(disc('n3'))
  await click(labelled('Pause n3'))
  await until(answer, /^n3 is suspended/)
  // The message goes by itself, because n3 resumes.
  await until(answer, /^Drag a line/)
  expect(browser.complaints).toEqual([])
})
