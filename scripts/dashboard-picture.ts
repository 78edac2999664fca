/**
 * Takes the screenshots of `docs/dashboard.md` in Chromium: the diagram of a partitioned cluster with writes on both
 * sides, and its charts after the partition has healed.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { commandPath } from '../src/local/spawn-node.ts'
import { Chromium, findChromium } from './support/chromium.ts'
import { freePorts } from './support/free-ports.ts'
import { Scope } from './support/scope.ts'
import { Subprocess } from './support/subprocess.ts'
import { until } from './support/until.ts'

const PICTURES = join(import.meta.dirname, '../../docs/pictures')
const BEFORE = ['ada', 'grace', 'edsger'].map((name, at) => `put user/${name} 1 n${at + 1}`)
const CUT = ['partition n1,n2,n4 | n3,n5', 'put stock/tea 12 n1', 'put stock/milk 3 n2', 'put stock/eggs 6 n3']
const WAIT_MS = 30_000
/** For the first answers of the nodes, and for the motion after them. */
const PAGE_MS = 3_000
const LOAD_SECONDS = 45
const WIDTH = 1_100
const MARGIN = 12
const STOP_WAIT_MS = 15_000

const chromium = findChromium()
if (chromium === undefined) throw new Error('Chromium was not found: install it, or set CHROMIUM_PATH')
const scope = new Scope()
const folder = scope.folder('picture')
const [port] = await freePorts(1)
const flags = ['--nodes', '5', '--port', String(port), '--dir', join(folder, 'nodes')]
const demo = scope.keep(new Subprocess(process.execPath, [commandPath(), 'demo', ...flags]))
const [, url = ''] = await demo.until(/Dashboard: (\S+)/)
const report = async (): Promise<string> => (await fetch(new URL('nodes', url))).text()
demo.write(`${BEFORE.join('\n')}\n`)
await until('all nodes know that no other node lacks a write', WAIT_MS, async () => {
  const text = await report()
  return text.includes(`"keys":${BEFORE.length}`) && !/"lagEntries":[^0]/.test(text)
})
demo.write(`${CUT.join('\n')}\n`)
await until('the sides count each other as dead', WAIT_MS, async () => (await report()).includes('"status":"dead"'))
const browser = scope.keep(
  await Chromium.start(chromium, WIDTH, 800, '--disable-background-networking', '--disable-component-update'),
)
await capture('dashboard.png', 'header', '.picture')
demo.write('heal\n')
for (let second = 0; second < LOAD_SECONDS; second++) {
  for (let node = 1; node <= 1 + (second % 5); node++)
    demo.write(`put order/${second} ${node} n${node}\nget user/ada n${node}\n`)
  await sleep(1_000)
}
await capture('dashboard-metrics.png', 'section:has(.charts)', '.charts')
await demo.stop(STOP_WAIT_MS)
await scope[Symbol.asyncDispose]()

/** Saves the page from the top of the element `first` to the bottom of the element `last`. */
async function capture(name: string, first: string, last: string): Promise<void> {
  await browser.open(url)
  await until('the page has loaded', WAIT_MS, () => browser.evaluate(`document.querySelector('${last}') !== null`))
  await sleep(PAGE_MS)
  const edgeOf = (selector: string, edge: 'top' | 'bottom'): Promise<number> =>
    browser.evaluate(`document.querySelector('${selector}').getBoundingClientRect().${edge}`)
  const y = Math.max(0, (await edgeOf(first, 'top')) - MARGIN)
  const height = (await edgeOf(last, 'bottom')) + MARGIN - y
  const clip = { x: 0, y, width: WIDTH, height, scale: 1 }
  const { data } = (await browser.call('Page.captureScreenshot', { clip, captureBeyondViewport: true })) as {
    data: string
  }
  writeFileSync(join(PICTURES, name), data, 'base64')
  process.stdout.write(`${join(PICTURES, name)}\n`)
  await browser.open('about:blank')
}
