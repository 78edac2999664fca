/** The last table of `docs/guarantees.md` must lead from every guarantee to a check that exists. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { rules } from '../sim/run/run.ts'
import { anchorOf, DocPage, ROOT } from './support/doc-page.ts'

const PAGE = new DocPage('docs/guarantees.md')
const ROWS = PAGE.table('| topic | guarantee | checked by |')
const CHECKS = ROWS.flatMap(([, , checks = '']) => checks.split(', '))
const SECTIONS_WITHOUT_GUARANTEES = ['What hearsay does not guarantee', 'How the guarantees are checked']

const isTestFile = (check: string): boolean => check.startsWith('`test/')

describe('the table of checks', () => {
  it('has a row for each section that states guarantees', () => {
    const topics = ROWS.map(([topic]) => topic).join('\n')
    const unchecked = [...PAGE.sections().keys()].filter((heading) => !topics.includes(`(#${anchorOf(heading)})`))
    expect(unchecked).toEqual(SECTIONS_WITHOUT_GUARANTEES)
  })

  it('names only invariants that the simulator checks', () => {
    const ids = rules().map(({ id }) => id)
    expect(CHECKS.filter((check) => !isTestFile(check) && !ids.includes(check))).toEqual([])
  })

  it('names only test files that exist', () => {
    const paths = CHECKS.filter(isTestFile).map((check) => check.replaceAll('`', ''))
    expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([])
  })
})
