/**
 * Every guarantee of `docs/guarantees.md` must lead to a check that exists, and every exemption of the simulator to its
 * place in the manual. `src/INVARIANTS.md` has a table for each.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { CHECKS as KINDS } from '../sim/history/checks.ts'
import { EXEMPTIONS, STATED_EXCEPTIONS } from '../sim/oracle/exemptions.ts'
import { GUARANTEED } from '../sim/program/user-verdicts.ts'
import { rules } from '../sim/run/run.ts'
import { named } from './readme-setup.ts'
import { anchorOf, DocPage, ROOT } from './support/doc-page.ts'

interface Guarantee {
  readonly heading: string
  readonly invariants: readonly string[]
}

const SECTIONS = new DocPage('docs/guarantees.md').sections()
const INVARIANTS = new DocPage('src/INVARIANTS.md')
const ROWS = INVARIANTS.table('| topic | guarantee | checked by |')
const CHECKS = checksOf(ROWS)
const SECTION_OF_GUARANTEES = 'What hearsay guarantees'
const SECTIONS_WITHOUT_GUARANTEES = ['Assumptions', 'What hearsay does not guarantee', 'How the guarantees are checked']
const GUARANTEES = (SECTIONS.get(SECTION_OF_GUARANTEES) ?? '').split(/^- /m).slice(1).map(parseGuarantee)

const isTestFile = (check: string): boolean => check.startsWith('`test/')

describe('the page of guarantees', () => {
  it('has all guarantees in one section', () => {
    const others = [...SECTIONS.keys()].filter((heading) => heading !== SECTION_OF_GUARANTEES)
    expect(others).toEqual(SECTIONS_WITHOUT_GUARANTEES)
    expect(GUARANTEES).not.toEqual([])
  })

  it.each(GUARANTEES)('names invariants for $heading that the table of checks has too', ({ heading, invariants }) => {
    expect(invariants).not.toEqual([])
    expect(checksOf(rowsOf(heading))).toEqual(expect.arrayContaining([...invariants]))
  })

  it("names exactly the invariants that can fail the run of a user's program", () => {
    expect(GUARANTEED).toEqual(new Set(GUARANTEES.flatMap(({ invariants }) => invariants)))
  })

  it('states the assumptions that the page on broken assumptions explains', () => {
    const stated = named(SECTIONS.get('Assumptions') ?? '', /\(assumptions\.md#([a-z-]+)\)/g)
    const explained = [...new DocPage('docs/assumptions.md').sections().keys()].map(anchorOf)
    expect(stated).toEqual(explained)
  })

  it.each(Object.entries(STATED_EXCEPTIONS))('states the exemption %s, which strict plans allow', (_, words) => {
    expect([...SECTIONS.values()].join(' ').replace(/\s+/g, ' ')).toContain(words)
  })
})

describe('the table of checks', () => {
  it('names only invariants that the simulator checks', () => {
    const ids = rules().map(({ id }) => id)
    expect(CHECKS.filter((check) => !isTestFile(check) && !ids.includes(check))).toEqual([])
  })

  it('names only test files that exist', () => {
    const paths = CHECKS.filter(isTestFile).map((check) => check.replaceAll('`', ''))
    expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([])
  })
})

describe('the tables of kinds', () => {
  const checksOfKind = (kind: string): string[] => Object.keys(KINDS).filter((check) => KINDS[check]?.kind === kind)
  const [data, guarantees] = INVARIANTS.table('| kind | effect | checks |').map(([, , ids = '']) => ids.split(', '))

  it('give every invariant of the simulator a kind', () => {
    const invariants = Object.keys(KINDS).filter((check) => !check.includes(' '))
    expect(invariants).toEqual(rules().map(({ id }) => id))
  })

  it('list the checks of final data', () => {
    expect(data).toEqual(checksOfKind('data'))
  })

  it('list the other checks that fail a run', () => {
    expect(guarantees).toEqual(checksOfKind('guarantee'))
  })

  it('explain each counted check once', () => {
    const rows = INVARIANTS.table('| counted check | finding | what still fails a run |')
    const listed = rows.flatMap(([checks = '']) => named(checks, /`(.+?)`/g))
    expect(listed.toSorted()).toEqual(checksOfKind('counted').toSorted())
  })
})

describe('the tables of exemptions', () => {
  const ofData = INVARIANTS.table('| exemptions | granted only if | manual | prevention | test |')

  it('list each exemption of the simulator once', () => {
    const others = INVARIANTS.table('| place in the manual | exemptions |')
    const cells = [...ofData.map(([exemptions = '']) => exemptions), ...others.map(([, exemptions = '']) => exemptions)]
    const listed = cells.flatMap((cell) => named(cell, /`(\w+)`/g))
    expect(listed.toSorted()).toEqual(Object.keys(EXEMPTIONS).toSorted())
  })

  it('name only tests of final data that exist', () => {
    const paths = ofData.flatMap(([, , , , test = '']) => named(test, /`(test\/.+?)`/g))
    expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([])
  })
})

function parseGuarantee(item: string): Guarantee {
  const [heading = ''] = named(item, /\*\*(.+?)\.\*\*/g)
  return { heading, invariants: named(item, /\b(I\d+)\b/g) }
}

/** Returns the row that links to this guarantee, and the rows without a topic that follow it. */
function rowsOf(heading: string): typeof ROWS {
  const start = ROWS.findIndex(([topic = '']) => topic.endsWith(`guarantees.md#${anchorOf(heading)})`))
  if (start < 0) return []
  const end = ROWS.findIndex(([topic], at) => at > start && topic !== '')
  return ROWS.slice(start, end < 0 ? undefined : end)
}

function checksOf(rows: typeof ROWS): readonly string[] {
  return rows.flatMap(([, , checks = '']) => checks.split(', '))
}
