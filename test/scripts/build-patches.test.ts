/** An update of a package must not silently disable a patch of the build. */

import { readFileSync } from 'node:fs'
import { build, type Plugin } from 'rolldown'
import { expect, it } from 'vitest'
import { patch, replaceOnce, substitute } from '../../scripts/build/patches.ts'

const ENTRY: Plugin = {
  name: 'entry',
  resolveId: (id) => (id === 'entry' ? id : null),
  load: (id) => (id === 'entry' ? "import { EOL } from 'node:os'\nconsole.log('before', EOL)" : null),
}

async function bundled(...plugins: Plugin[]): Promise<string> {
  const { output } = await build({ input: 'entry', platform: 'node', write: false, plugins: [ENTRY, ...plugins] })
  return output[0].code
}

const matching = (): Plugin => patch({ name: 'matching', find: 'before', replace: () => 'after' })

it('applies patches and substitutes', async () => {
  const code = await bundled(matching(), substitute('node:os', "export const EOL = 'substituted'"))
  expect(code).toContain('after')
  expect(code).toContain('substituted')
})

it.each([
  ['its text is gone', patch({ name: 'stale', find: 'absent', replace: () => '' })],
  ['its file is gone', patch({ name: 'stale', find: 'log', replace: () => 'warn', appliesTo: () => false })],
  ['its module is not imported', substitute('stale', '')],
])('fails if one of several patches matches nothing because %s', async (_, stale) => {
  await expect(bundled(matching(), stale)).rejects.toThrow('stale matches nothing')
})

it('fails if a page lacks its placeholder', () => {
  expect(() => replaceOnce('<p>', '<style>', '')).toThrow('matches nothing')
})

it('has no patch that bypasses the check', () => {
  expect(readFileSync('scripts/build/program-bundle.ts', 'utf8')).not.toMatch(/code\s*\.replace/)
})
