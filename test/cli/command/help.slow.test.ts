/**
 * Help is generated from the definitions that drive parsing. It lists every verb and the actual defaults, and its
 * examples parse.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parseCommandLine } from '../../../src/cli/command/command-line.ts'
import { resolveFlags } from '../../../src/cli/command/flags.ts'
import { splitLine } from '../../../src/cli/terminal/shell-words.ts'
import { loadVerbsFor } from '../../../src/cli/verbs.ts'
import { TIMEOUT_MS_DEFAULT } from '../../../src/client/calls/call-options.ts'
import { NODE_SETTINGS } from '../../../src/node/node-options.ts'
import { flagName } from '../../../src/node/setting-names.ts'
import { ROOT } from '../../support/doc-page.ts'
import { run, VERBS } from '../command.ts'

/** Returns help without line breaks. */
async function helpOf(...argv: string[]): Promise<string> {
  const { code, stdout } = await run([...argv, '--help'])
  expect(code).toBe(0)
  return stdout.replace(/\s+/g, ' ')
}

describe('help', () => {
  it('lists each verb', async () => {
    const help = await helpOf()
    for (const { name, summary } of VERBS) expect(help).toContain(` ${name} ${summary}`)
  })

  it('groups the verbs by task, beginning with those for trying hearsay', async () => {
    expect(await helpOf()).toMatch(/store\. Try hearsay: demo .* sim .* Read and write keys: get /)
  })

  it.each([40, 80])('fits the list of verbs into %d columns', async (columns) => {
    const line = await parseCommandLine(VERBS, ['--help'], columns)
    const lines = line.kind === 'text' ? line.text.split('\n') : expect.unreachable()
    expect(lines.filter(({ length }) => length > columns)).toEqual([])
  })

  it('loads a verb by its name', async () => {
    for (const { name } of VERBS) expect(await loadVerbsFor([name, '--help'], {})).toMatchObject([{ name }])
    // Only the flags of all verbs show whether a variable is mistyped.
    expect(await loadVerbsFor(['get', 'k'], { HEARSAY_URLS: 'a:7070' })).toHaveLength(VERBS.length)
  })

  it('has examples of each verb that parse, each on one line that users can copy', async () => {
    for (const verb of VERBS) {
      const { stdout } = await run([verb.name, '--help'])
      expect(verb.examples.length, verb.name).toBeGreaterThan(0)
      for (const [command] of verb.examples) {
        expect(stdout).toContain(`\n  ${command}`)
        const own = command.split(' | ').find((part) => part.startsWith(`hearsay ${verb.name}`))
        if (own === undefined) continue
        const line = await parseCommandLine(VERBS, splitLine(own.replace(/ > .*/, '')).words.slice(1))
        expect(line, command).toMatchObject({ kind: 'run', verb })
        if (line.kind === 'run') resolveFlags(verb.flags, line.given, {})
      }
    }
  })

  it('shows the settings of a node with their defaults', async () => {
    const help = await helpOf('serve')
    const flags = help.slice(help.indexOf('Flags:')).split(' --')
    for (const [name, { default: value, describe }] of Object.entries(NODE_SETTINGS)) {
      const flag = flags.find((words) => words.startsWith(`${flagName(name)} `))
      expect(flag, name).toContain(` ${describe}`)
      const shown = /\[default: ([^\]]*)\]/.exec(flag ?? '')?.[1]
      const hasDefault = value !== undefined && value !== false && !Array.isArray(value)
      expect(shown, name).toBe(hasDefault ? String(value) : undefined)
    }
  })

  it('shows the defaults of the library', async () => {
    const serve = VERBS.find(({ name }) => name === 'serve')
    const { json, inMemory, ...settings } = resolveFlags(serve?.flags ?? {}, {}, {})
    expect(settings).toEqual(Object.fromEntries(Object.entries(NODE_SETTINGS).map(([name, s]) => [name, s.default])))
    expect(await helpOf('get')).toContain(`[default: ${TIMEOUT_MS_DEFAULT}]`)
  })

  it('appears for a verb with --help before or after it, and with help', async () => {
    const texts = await Promise.all(
      [
        ['ls', '--help'],
        ['--help', 'ls'],
        ['help', 'ls'],
        ['ls', 'x', '--help'],
      ].map((a) => run(a)),
    )
    expect(new Set(texts.map(({ stdout }) => stdout)).size).toBe(1)
    expect(texts[0]?.stdout).toMatch(/^hearsay ls \[PREFIX\]/)
  })

  it.each([40, 80])('fits a terminal of %d columns, except for the examples', async (columns) => {
    const line = await parseCommandLine(VERBS, ['serve', '--help'], columns)
    const [beforeExamples = ''] = line.kind === 'text' ? line.text.split('Examples:') : []
    expect(beforeExamples).toContain('--data-dir')
    expect(beforeExamples.split('\n').filter(({ length }) => length > columns)).toEqual([])
  })

  it.each([40, 63, 64])('splits no flag name in a terminal of %d columns', async (columns) => {
    const line = await parseCommandLine(VERBS, ['serve', '--help'], columns)
    const words = line.kind === 'text' ? line.text.split(/\s+/) : []
    for (const name of Object.keys(NODE_SETTINGS)) expect(words).toContain(`--${flagName(name)}`)
  })

  it('names the flags that have no variable', async () => {
    expect(await helpOf('token')).toContain('There is no variable for --name, --read, --write, --status, --admin.')
  })

  it('has the whole text of each verb, argument and flag', async () => {
    for (const { name, summary, details = '', operands, flags } of VERBS) {
      const help = await helpOf(name)
      const texts = [summary, details, ...[...operands, ...Object.values(flags)].map(({ describe }) => describe)]
      for (const text of texts) expect(help, name).toContain(text.replace(/\s+/g, ' '))
    }
  })

  it('fits the width of the terminal', async () => {
    const { stdout } = await run(['serve', '--help'], { terminal: true })
    expect(Math.max(...stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(100)
  })

  it('appears on standard error without a verb, with the exit code for wrong usage', async () => {
    const { code, stdout, stderr } = await run([])
    expect(code).toBe(2)
    expect(stdout).toBe('')
    expect(stderr).toContain('Try hearsay:')
  })

  it('shows the version with --version', async () => {
    expect(await run(['--version'])).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\.\d+\.\d+\S*\n$/) })
    // Two commits of one version differ. Sources without a clone have no commit.
    if (existsSync(join(ROOT, '.git')))
      expect((await run(['--version'])).stdout).toMatch(/^\d+\.\d+\.\d+\+[0-9a-f]{8,}(-dirty)?\n$/)
    for (const word of ['-v', '-V', 'version']) expect(await run([word])).toEqual(await run(['--version']))
    expect((await run(['get', '--version'])).stdout).toBe((await run(['--version'])).stdout)
  })
})
