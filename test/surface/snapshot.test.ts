/** The committed snapshot equals the public surface of the build, so every change to that surface is visible in review. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { SNAPSHOT_FOLDER, takeSnapshot } from '../../scripts/surface/snapshot.ts'
import { ROOT } from '../support/doc-page.ts'

const HOW_TO_UPDATE = `The public surface has changed. If that is intended, run "npm run surface" and commit ${SNAPSHOT_FOLDER}`
const FOLDER = join(ROOT, SNAPSHOT_FOLDER)
const COMMITTED = readdirSync(FOLDER).sort()

let snapshot: ReadonlyMap<string, string>

beforeAll(async () => {
  snapshot = await takeSnapshot(ROOT)
})

it('has a file for each part of the public surface', () => {
  expect([...snapshot.keys()].sort(), HOW_TO_UPDATE).toEqual(COMMITTED)
})

it.each(COMMITTED)('%s matches the build', (name) => {
  // Git on Windows may check text out with other line ends.
  const committed = readFileSync(join(FOLDER, name), 'utf8').replaceAll('\r\n', '\n')
  expect(snapshot.get(name), HOW_TO_UPDATE).toBe(committed)
})
