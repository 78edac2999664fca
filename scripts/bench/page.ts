/**
 * Measures the dashboard of a node: how soon a browser shows it, and what an open page costs the program that the node is
 * in. The baseline is an empty node, or the same node without an open page.
 */

import { Chromium, findChromium } from '../support/chromium.ts'
import { RemoteModule } from '../support/remote-module.ts'
import type * as HistoryMemory from './history-memory.ts'
import type { BenchOptions } from './options.ts'
import { type ChildNode, childNode } from './remote-node.ts'
import { type Bench, duel, figuresOf, type Row } from './rounds.ts'

const HISTORY_MEMORY = new URL('./history-memory.js', import.meta.url)
const FIRST_PAINT_MS_MAX = 1_000
/** Parts of the page, and what a reader waits for there. */
const PARTS = [
  ['picture of the cluster', '#/cluster', '.picture svg .node'],
  ['list of keys', '#/keys', '.items a'],
] as const
/** A node keeps its latest events, and the samples of 15 minutes. */
const EVENTS = 1_000
const SAMPLES = 180

export const page: Bench = {
  name: 'page',
  about: 'time to show the dashboard, and puts a second while it is open; baseline: an empty node, or no page',
  async run(options, scope) {
    const [full, empty] = [childNode(scope, 'full'), childNode(scope, 'empty')]
    const history = new RemoteModule<typeof HistoryMemory>(scope, 'history', HISTORY_MEMORY)
    const memoryOf = async (what: string, events: number, samples: number): Promise<Row> => {
      return { what, unit: 'kB', ours: [(await history.ask('historyBytes', events, samples)) / 1_000], bare: [] }
    }
    const memory = [await memoryOf(`${EVENTS} events`, EVENTS, 0), await memoryOf(`${SAMPLES} samples`, 0, SAMPLES)]
    const file = findChromium()
    if (file === undefined)
      return memory.map((row) => ({ ...row, note: 'SKIPPED the page: chromium is not installed' }))
    const urls = [await dashboardOf(full, options.keys), await dashboardOf(empty, 1)] as const
    const browser = scope.keep(await Chromium.start(file, 1_000, 800))
    return [
      ...(await showTimes(browser, urls, options)),
      ...(await putRates(browser, full, urls[0], options)),
      ...memory,
    ]
  },
}

/** Opens and fills the node. Returns the URL of its dashboard. */
async function dashboardOf(node: ChildNode, keys: number): Promise<string> {
  const { url } = await node.ask('open', 'page')
  await node.ask('putBatches', keys)
  return url.replace('ws:', 'http:')
}

interface Shown {
  readonly paintMs: number
  readonly partMs: number
}

async function showTimes(
  browser: Chromium,
  [full, empty]: readonly [string, string],
  { rounds, budgetMs }: BenchOptions,
): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (const [what, hash, selector] of PARTS) {
    const show = (url: string) => (): Promise<Shown> => timeOf(browser, url + hash, selector)
    const turns = await duel({ rounds, budgetMs, warmUp: true, ours: show(full), bare: show(empty) })
    const goal = { atMost: FIRST_PAINT_MS_MAX }
    rows.push({ what: `${what}, first paint`, unit: 'ms', ...figuresOf(turns, ({ paintMs }) => paintMs), goal })
    rows.push({ what, unit: 'ms', ...figuresOf(turns, ({ partMs }) => partMs) })
  }
  return rows
}

/** Times since the browser began to load the page. */
async function timeOf(browser: Chromium, url: string, selector: string): Promise<Shown> {
  await browser.open('about:blank')
  await browser.open(url)
  return browser.evaluate(`new Promise((resolve) => {
    const look = () => {
      const [paint] = performance.getEntriesByName('first-contentful-paint')
      if (paint === undefined || document.querySelector(${JSON.stringify(selector)}) === null) requestAnimationFrame(look)
      else resolve({ paintMs: paint.startTime, partMs: performance.now() })
    }
    look()
  })`)
}

async function putRates(
  browser: Chromium,
  node: ChildNode,
  url: string,
  { rounds, budgetMs, roundMs }: BenchOptions,
): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (const hash of ['#/cluster', '#/changes']) {
    const rate = (open: string) => async (): Promise<number> => {
      await browser.open('about:blank')
      await browser.open(open)
      return node.ask('putRate', roundMs)
    }
    const turns = await duel({ rounds, budgetMs, warmUp: true, ours: rate(url + hash), bare: rate('about:blank') })
    rows.push({ what: `puts while ${hash} is open`, unit: 'puts/s', ...turns })
  }
  return rows
}
