/**
 * Scripts and programs that were written against the latest release keep working: nothing that it has is missing. At full depth,
 * this runs the bundled command, with a process for each call.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { folderOf, LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { commandOf, surfaceOf } from '../../scripts/surface/command-surface.ts'
import { guardedEntries, readManifest } from '../../scripts/surface/package-entries.ts'
import { exportsByEntry, readPublicTypes } from '../../scripts/surface/public-types.ts'
import { EXIT_OF_ERROR } from '../../src/cli/io/exit-codes.ts'
import { start } from '../cli/command.ts'
import { IS_FULL_DEPTH } from '../support/depth.ts'
import { ROOT } from '../support/doc-page.ts'
import { PROGRAM } from '../support/programs.ts'

interface Surface {
  readonly verbs: Record<string, { operands: unknown }>
}

let present: object

beforeAll(async () => {
  const ofCommand = await surfaceOf(IS_FULL_DEPTH ? commandOf(PROGRAM) : (argv, stdin) => start(argv, { stdin }))
  const { exports } = readPublicTypes(ROOT, guardedEntries(readManifest(ROOT)))
  present = { ...ofCommand, errors: EXIT_OF_ERROR, exports: exportsByEntry(exports) }
})

it('has all exports, verbs, flags, exit codes, JSON fields and HTTP routes of the latest release', () => {
  const released: Surface = JSON.parse(
    readFileSync(join(ROOT, folderOf(LATEST_RELEASE.commit), 'surface.json'), 'utf8'),
  )
  for (const verb of Object.values(released.verbs)) verb.operands = sameOrOptional(String(verb.operands))
  expect(present).toMatchObject(released)
})

/** A required operand may become optional or repeatable, since every released command line stays valid. */
function sameOrOptional(operands: string): unknown {
  const literals = operands.split(' ').map((word) => word.replace(/[[\].|]/g, '\\$&'))
  return expect.stringMatching(new RegExp(`^${literals.map((word) => `(${word}…?|\\[${word}\\])`).join(' ')}$`))
}
