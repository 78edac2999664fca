/**
 * Tests the README of the simulator: its snippets run, its sample output and flags are current, and its table lists all
 * files.
 */

import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { format } from 'node:util'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { sim } from '../../src/cli/verbs/sim.ts'
import { run } from '../cli/command.ts'
import { depth } from '../support/depth.ts'

const ROOT = join(import.meta.dirname, '../..')
const README = readFileSync(join(ROOT, 'sim/README.md'), 'utf8')

function blocks(language: string): string[] {
  return [...README.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, 'gm'))].map(
    ([, block = '']) => block,
  )
}

/** Masks all numbers, since they change with the code. */
function masked(text: string): string {
  return text
    .trimEnd()
    .replace(/trace [0-9a-f]{16}/, 'trace #')
    .replace(/ *\d+(\.\d+)?/g, ' #')
}

describe('the README of the simulator', () => {
  it.each(blocks('js'))('has a snippet that prints the stated output: %#', async (snippet) => {
    // The file must be inside the repository to find `hearsay/sim`, as it would in a user's project.
    mkdirSync(join(ROOT, '.hearsay'), { recursive: true })
    const folder = mkdtempSync(join(ROOT, '.hearsay/sim-readme-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'snippet.mjs')
    const seeds = [1, 2, 3].slice(0, depth(1, 3))
    writeFileSync(file, snippet.replace('[1, 2, 3]', `[${seeds}]`))
    const stdout = vi.spyOn(console, 'log').mockReturnValue()
    const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    onTestFinished(() => void vi.restoreAllMocks())
    await import(file)
    // A line within the loop over seeds is printed once per seed.
    const said = [...snippet.matchAll(/\/\/ prints (.*)$/gm)].flatMap(([, line = '']) =>
      line.includes('SEED') ? seeds.map((seed) => line.replace('SEED', `${seed}`)) : [line],
    )
    expect(stdout.mock.calls.map((words) => format(...words))).toEqual(said)
    expect(stderr.mock.calls).toEqual([])
  })

  it('shows the current output of a failing run', async () => {
    const [, command = '', expected = ''] =
      /^\$ hearsay (sim replay .*)\n([\s\S]*)/.exec(
        blocks('console').find((block) => block.includes('is broken')) ?? '',
      ) ?? []
    const { code, stdout } = await run(command.split(' '))
    expect(code).toBe(1)
    expect(masked(stdout).split('\n').sort()).toEqual(masked(expected).split('\n').sort())
  })

  it('mentions only existing flags', () => {
    const flags = new Set([...README.matchAll(/ --([a-z]+)/g)].map(([, name = '']) => name))
    const known = [...Object.keys(sim.flags), 'help', 'words', 'update', 'times', 'brisk', 'every']
    expect([...flags].filter((flag) => !known.includes(flag))).toEqual([])
  })

  it('lists all files and folders', () => {
    const table = README.slice(README.indexOf('## What is where'))
    const there = readdirSync(join(ROOT, 'sim'), { withFileTypes: true })
      .map((file) => (file.isDirectory() ? `${file.name}/` : file.name))
      .filter((name) => /\.ts$|\/$/.test(name))
    const named = [...table.matchAll(/`([a-z-]+(?:\.ts|\/))`/g)].map(([, name]) => name)
    expect(named.sort()).toEqual(there.sort())
  })
})
