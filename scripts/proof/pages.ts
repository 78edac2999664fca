/**
 * A page without a connection writes a note, and goes away in the same turn: by a reload, by a change of page, or because its tab
 * closes. In the end a new page must find all notes. The pages drive themselves, so a browser only needs to open an address.
 */

import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pageScript } from '../build/page-bundle.ts'
import { findChromium } from '../support/chromium.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { Subprocess } from '../support/subprocess.ts'

const ROOT = join(import.meta.dirname, '../../..')
const WAYS = ['reload', 'change of page', 'closed tab']
/** A browser that has not loaded a page for this long has stopped, ms. */
const STILL_MS = 60_000

/** The address names the way and the round. Nothing answers at the address of the node. */
const PAGE = `<!doctype html><title>Notes</title><link rel="icon" href="data:,"><script src="/device.js"></script><script type="module">
const query = new URLSearchParams(location.search)
const [way, rounds, round] = [query.get('way'), Number(query.get('rounds')), Number(query.get('round'))]
const address = (next, role = '') => '/?' + new URLSearchParams({ way, rounds, round: next, role })
if (way === 'closed tab' && round < rounds && query.get('role') !== 'tab') {
  for (let i = 0; i < rounds; i++) {
    const tab = open(address(i, 'tab'))
    while (!tab.closed) await new Promise((done) => setTimeout(done, 5))
  }
  location.replace(address(rounds))
} else {
  const notes = await device.offline(device.connect('ws://' + location.host), { name: way }).ready
  if (round === rounds) location.replace(await (await fetch('/found/' + notes.size)).text())
  else {
    if (way === 'reload') history.replaceState(null, '', address(round + 1))
    notes.set('note ' + round, 'x'.repeat(200))
    if (way === 'reload') location.reload()
    else if (way === 'closed tab') close()
    else location.href = address(round + 1)
  }
}
</script>`

const FIREFOX_SETTINGS = {
  'dom.disable_open_during_load': false,
  'dom.popup_maximum': -1,
  'network.proxy.type': 1,
  'network.proxy.http': '127.0.0.1',
  'network.proxy.ssl': '127.0.0.1',
}

/** The command lines of the installed browsers, but for the address. */
function browsers(folder: string, port: number): Readonly<Record<string, readonly string[] | undefined>> {
  const found = (...files: readonly (string | undefined)[]): string | undefined =>
    files.find((file) => file && existsSync(file))
  const chromium = findChromium()
  const firefox = found('/usr/bin/firefox-esr', '/usr/bin/firefox')
  const webkit = found(...['4.1', '4.0'].map((one) => `/usr/lib/x86_64-linux-gnu/webkit2gtk-${one}/MiniBrowser`))
  // Firefox asks its makers' servers for many things. As its proxy, the site refuses that.
  const settings = { ...FIREFOX_SETTINGS, 'network.proxy.http_port': port, 'network.proxy.ssl_port': port }
  writeFileSync(
    join(folder, 'user.js'),
    Object.entries(settings)
      .map((pair) => `user_pref(${JSON.stringify(pair).slice(1, -1)});\n`)
      .join(''),
  )
  const quiet = [
    '--headless=new',
    '--disable-gpu',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
  ]
  const asRoot = process.getuid?.() === 0 ? ['--no-sandbox'] : []
  return {
    Chromium: chromium
      ? [chromium, ...quiet, ...asRoot, '--disable-popup-blocking', `--user-data-dir=${folder}/chromium`]
      : undefined,
    Firefox: firefox ? [firefox, '--headless', '--no-remote', '--profile', folder] : undefined,
    WebKitGTK: webkit ? ['xvfb-run', '-a', webkit, '--javascript-can-open-windows-automatically=true'] : undefined,
  }
}

/** `BROWSER` in the environment picks one of the browsers by its name. */
export async function pages(say: Say, scope: Scope, { rounds = 1_000 }: { rounds?: number }): Promise<void> {
  const script = await pageScript(ROOT, 'test/support/device-page.js', 'device')
  const addressOf = (way: string | undefined): string =>
    way ? `/?${new URLSearchParams({ way, rounds: `${rounds}`, round: '0' })}` : 'about:blank'
  let found: number[] = []
  let askedMs = 0
  const site = createServer(({ url = '' }, response) => {
    if (url.startsWith('/?')) askedMs = performance.now()
    if (url === '/device.js') response.setHeader('cache-control', 'max-age=3600').end(script)
    else if (url.startsWith('/found/')) response.end(addressOf(WAYS[found.push(Number(url.slice('/found/'.length)))]))
    else response.writeHead(url.startsWith('/?') ? 200 : 404, { 'content-type': 'text/html' }).end(PAGE)
  })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  const { port } = site.address() as AddressInfo
  scope.defer(() => site.close().closeAllConnections())
  const folder = scope.folder('pages')
  for (const [name, [file, ...flags] = []] of Object.entries(browsers(folder, port))) {
    if (name !== (process.env.BROWSER ?? name)) continue
    if (file === undefined) {
      say(`${name}: not installed`)
      continue
    }
    found = []
    askedMs = performance.now()
    const env = { ...process.env, HOME: folder }
    const address = `http://127.0.0.1:${port}${addressOf(WAYS[0])}`
    await using _browser = scope.keep(
      new Subprocess(file, [...flags, address], { stdio: 'ignore', detached: true, env }),
    )
    while (found.length < WAYS.length && performance.now() < askedMs + STILL_MS) await sleep(200)
    say(`${name}: lost of ${rounds} notes: ${found.map((count, i) => `${WAYS[i]} ${rounds - count}`).join(', ')}`)
    if (found.length < WAYS.length) throw new Error(`${name} has stopped`)
    if (found.some((count) => count !== rounds)) throw new Error(`${name} has lost notes`)
  }
}
