/** The snippets and pictures of the manual match real runs. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Subprocess } from '../scripts/support/subprocess.ts'
import { createNode, type HearsayNode } from '../src/node/create-node.ts'
import { run } from './cli/command.ts'
import { FOR_USERS, HOW_IT_WORKS, named } from './readme-setup.ts'
import { ROOT } from './support/doc-page.ts'

// The folder is inside the package, so that snippets can import `hearsay`.
const FOLDER = join(ROOT, '.hearsay', 'readme')

describe('the pages for users', () => {
  let node: HearsayNode<unknown>

  beforeAll(async () => {
    rmSync(FOLDER, { recursive: true, force: true })
    mkdirSync(FOLDER, { recursive: true })
    node = await createNode({ name: 'readme', listen: '127.0.0.1:0', logLevel: 'silent' })
  })

  afterAll(async () => {
    await node.close()
    rmSync(FOLDER, { recursive: true })
  })

  it('have snippets that print the shown output', async () => {
    const snippets = FOR_USERS.flatMap((page) => page.blocks('js').map((text) => ({ path: page.path, text })))
    expect(snippets.length).toBeGreaterThan(3)
    // One process runs them one after the other, since the start takes most of the time.
    const lines = snippets.map(({ path, text }, at) => {
      const here = text.replaceAll('ws://127.0.0.1:7070', node.url).replaceAll("'127.0.0.1:7080'", "'127.0.0.1:0'")
      writeFileSync(join(FOLDER, `snippet-${at}.mjs`), here)
      return `console.log(${JSON.stringify(path)})\nawait import('./snippet-${at}.mjs')\n`
    })
    writeFileSync(join(FOLDER, 'snippets.mjs'), lines.join(''))
    const program = new Subprocess(process.execPath, ['snippets.mjs'], { cwd: FOLDER })
    const { code } = await program.ended
    const expected = snippets.flatMap(({ path, text }) => [path, ...named(text, /\/\/ prints (.*)$/gm)])
    const complaints = program.stderr.text.split('\n').filter((line) => line !== '' && !line.includes('Z INFO '))
    expect({ printed: program.stdout.text.trimEnd().split('\n'), complaints, code }).toEqual({
      printed: expected,
      complaints: [],
      code: 0,
    })
  })

  it('have pictures of runs that can be replayed', async () => {
    const plans = [...HOW_IT_WORKS.text.matchAll(/sim -- replay (\S+) --report (\S+)/g)]
    expect(plans.length).toBeGreaterThan(1)
    for (const [, plan = '', report = ''] of plans) {
      const { code } = await run(['sim', 'replay', join(ROOT, plan), '--report', join(FOLDER, report)])
      expect(code).toBe(0)
    }
  })
})
