/** The guide to frameworks quotes the example applications, which `npm run frameworks` runs. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { DocPage, ROOT } from '../support/doc-page.ts'

it('shows only setups that an example application contains', () => {
  const sources = readdirSync(join(ROOT, 'scripts/frameworks/apps'), { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => readFileSync(join(file.parentPath, file.name), 'utf8'))
  const guide = new DocPage('docs/frameworks.md')
  const aboutTests = guide.sections().get('Tests') ?? ''
  const blocks = [...guide.blocks('javascript'), ...guide.blocks('typescript')]
  const setups = blocks.filter((block) => !aboutTests.includes(block))
  expect(setups.length).toBeGreaterThan(8)
  expect(setups.filter((block) => !sources.some((source) => source.includes(block)))).toEqual([])
})
