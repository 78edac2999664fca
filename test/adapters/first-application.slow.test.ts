/** Runs the unmodified code of the page "Your first application", on free ports. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'rolldown'
import { describe, expect, it, onTestFinished } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { HAS_CHROMIUM, startChromium } from '../support/browser.ts'
import { DocPage, ROOT } from '../support/doc-page.ts'
import { startClient, until } from '../support/nodes.ts'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import { IS_WINDOWS } from '../support/system.ts'

const PAGE = new DocPage('docs/first-application.md')
// The folder is inside the package, so that the code can import `hearsay`.
const FOLDER = join(ROOT, '.hearsay', 'first-application')
const SECRET = 'S'.repeat(40)

async function startApplication() {
  const [http = 0, port = 0] = await freePorts(2)
  const codeOf = (language: string): string =>
    PAGE.blocks(language)
      .join('')
      .replaceAll(':7070', `:${port}`)
      .replaceAll(/\b3000\b/g, `${http}`)
  rmSync(FOLDER, { recursive: true, force: true })
  mkdirSync(join(FOLDER, 'public'), { recursive: true })
  onTestFinished(() => rmSync(FOLDER, { recursive: true }))
  const files = { secret: SECRET, 'server.mjs': codeOf('javascript'), 'list.jsx': codeOf('jsx') }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(FOLDER, name), text, { mode: 0o600 })
  const env = { ...process.env, COOKIE_SECRET: 'c' }
  const program = spawnProgram(process.execPath, ['server.mjs'], { cwd: FOLDER, env, mergesOutput: true })
  await program.until(new RegExp(`^http://127.0.0.1:${http}`, 'm'))
  return { program, url: `http://127.0.0.1:${http}`, nodeUrl: `ws://127.0.0.1:${port}` }
}

describe('the first application', () => {
  it('has logins, a flag, a limit, a job, a narrow token and a clean shutdown', async () => {
    const { program, url, nodeUrl } = await startApplication()
    const post = (path: string, cookie = ''): Promise<Response> =>
      fetch(url + path, {
        method: 'POST',
        headers: { cookie, 'content-type': 'application/json' },
        body: '{"text":"hi"}',
      })
    const login = await post('/login/ada')
    const cookie = login.headers.get('set-cookie')?.split(';')[0] ?? ''
    expect(await login.text()).toBe('Hello, ada\n')
    expect(login.headers.get('x-ratelimit-remaining')).toBe('99')
    await program.until(/0 notes/)
    expect((await post('/notes')).status).toBe(401)
    expect((await post('/notes', cookie)).status).toBe(201)

    const token = await (await fetch(`${url}/token`, { headers: { cookie } })).text()
    const [browser, operator] = [startClient(nodeUrl, { token }), startClient(nodeUrl, { secret: SECRET })]
    expect([...(await browser.mirror('notes/').ready).values()]).toEqual(['ada: hi'])
    await expect(browser.count('session/')).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    await operator.put('flags/friendly', true)
    await until('the flag shows', async () => (await (await post('/login/eve')).text()) === 'Nice to see you, eve\n')

    expect((await post('/logout', cookie)).status).toBe(204)
    expect((await post('/notes', cookie)).status).toBe(401)
    // On Windows a signal from another process kills at once.
    if (IS_WINDOWS) return
    program.child.kill('SIGTERM')
    expect((await program.ended).code).toBe(0)
  })

  it('opens its dashboard with the token that the page creates', async () => {
    const { nodeUrl } = await startApplication()
    const words = /^npx hearsay (token .*)$/m.exec(PAGE.text)?.[1]?.split(' ') ?? []
    const command = spawnProgram(process.execPath, [PROGRAM, ...words], { cwd: FOLDER })
    const [, token] = await command.until(/^(\S+)\n/)
    const headers = { authorization: `Bearer ${token}` }
    expect((await fetch(`${nodeUrl.replace('ws', 'http')}/nodes`, { headers })).status).toBe(200)
  })

  it('is bundled with --minify, without which esbuild includes the development build of React and warns', () => {
    expect(PAGE.text).toMatch(/^npx esbuild .* --minify /m)
  })

  it.runIf(HAS_CHROMIUM)('lists a new note in a browser', async () => {
    const { url } = await startApplication()
    // Preact has the same calls, and is at hand.
    const alias = { 'react-dom/client': 'preact/compat/client', react: 'preact/compat' }
    const output = { dir: join(FOLDER, 'public') }
    await build({ input: join(FOLDER, 'list.jsx'), platform: 'browser', resolve: { alias }, output })
    writeFileSync(join(FOLDER, 'public/index.html'), PAGE.blocks('html').join(''))
    const page = await startChromium()
    onTestFinished(() => page.close())
    await page.open(url)
    await until('the form shows', () => page.evaluate('document.forms.length === 1'))
    expect(await page.evaluate('document.title')).toBe('Team notes')
    expect(await page.evaluate('document.forms[0].text.placeholder')).not.toBe('')
    await page.evaluate(`{ document.forms[0].text.value = 'hi'; document.querySelector('button').click() }`)
    await until('the note shows', () => page.evaluate(`document.querySelector('li')?.textContent === 'ada: hi'`))
  })
})
