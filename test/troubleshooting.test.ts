/** Each alert and each problem that `hearsay doctor` reports must lead to its entry in `docs/troubleshooting.md`. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { linkTo, SYMPTOMS } from '../src/diagnosis/symptoms.ts'
import { run } from './cli/command.ts'
import { newFolder } from './platform/folders.ts'
import { anchorOf, DocPage } from './support/doc-page.ts'

const PAGE = new DocPage('docs/troubleshooting.md')
/** The link to an entry → its text. */
const ENTRIES = new Map(
  PAGE.text
    .split(/^### /m)
    .slice(1)
    .map((text) => [`${PAGE.path}#${anchorOf(text.slice(0, text.indexOf('\n')))}`, text]),
)
const ALERTS = new DocPage('docs/monitoring/alerts.yml').text
  .split('- alert: ')
  .slice(1)
  .map((rule) => ({ name: rule.slice(0, rule.indexOf('\n')), link: /runbook: '(.*)'/.exec(rule)?.[1] ?? '' }))

it('gives the cause and the remedy in each entry', () => {
  const incomplete = [...ENTRIES].filter(([, text]) => !/\*\*Cause\.\*\*.*\*\*What to do\.\*\*/s.test(text))
  expect(incomplete.map(([link]) => link)).toEqual([])
})

describe.each(ALERTS)('the alert $name', ({ name, link }) => {
  it('leads to an entry that names it', () => {
    expect(ENTRIES.get(link)).toContain(`\`${name}\``)
  })

  it('has the same link in the page on monitoring', () => {
    expect(new DocPage('docs/monitoring.md').text).toContain(`[\`${name}\`](${link.replace('docs/', '')})`)
  })
})

describe('hearsay doctor', () => {
  // The compiler ensures that each warning and failure names one of these symptoms.
  it('has an entry for each symptom', () => {
    expect(SYMPTOMS.map(linkTo).filter((link) => !ENTRIES.has(link))).toEqual([])
  })

  it('prints the link below the advice, and adds it to JSON', async () => {
    const file = join(newFolder(), 'file')
    writeFileSync(file, '')
    const doctor = ['doctor', '--listen', '127.0.0.1:0', '--data-dir', file, '--timeout', '100']
    const help = 'docs/troubleshooting.md#the-data-folder-cannot-be-used'
    expect((await run(doctor)).stdout).toMatch(new RegExp(`is not a folder\\n +→ .*\\n +see ${help}\\n`))
    const { findings } = JSON.parse((await run([...doctor, '--json'])).stdout)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'folder', verdict: 'fail', help }))
  })
})
