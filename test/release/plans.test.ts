/** Plans that a release's simulator has written, for example into a user's regression test, stay valid. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folderOf, RELEASES } from '../../scripts/proof/release.ts'
import { parsePlan } from '../../sim/plan/plan-text.ts'
import { ROOT } from '../support/doc-page.ts'

const FILES = RELEASES.map(({ commit }) => join(ROOT, folderOf(commit), 'plans.jsonl')).filter(existsSync)

it('reads every fault, operation and setting in the plans of the releases', () => {
  const texts = FILES.flatMap((file) => readFileSync(file, 'utf8').trim().split('\n'))
  expect(texts.length).toBeGreaterThan(0)
  for (const text of texts) expect(parsePlan(text)).toMatchObject(JSON.parse(text))
})
