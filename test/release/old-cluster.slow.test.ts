/** Nodes of the latest release and of this version share a cluster whose lists of runs are long enough to be abridged. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type Build, CURRENT, LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { Scope } from '../../scripts/support/scope.ts'
import { BackupEncoder } from '../../src/storage/checkpoint/backup-encoder.ts'
import { eventually, QUIET } from '../support/nodes.ts'
import { logWithPastRuns } from '../support/past-runs.ts'
import { useRelease } from './unpacked-release.ts'

const PAST_RUNS = 1_000
const HUB = { name: 'hub', cluster: 'aged' }
const current = (): Build => CURRENT

function agedFolder(scope: Scope): string {
  const encoder = new BackupEncoder(HUB, 7)
  for (const record of logWithPastRuns(PAST_RUNS)) encoder.add(record)
  encoder.end()
  const folder = scope.folder('hub')
  writeFileSync(join(folder, '00000001.checkpoint'), encoder.take(Number.POSITIVE_INFINITY))
  return folder
}

const released = useRelease(LATEST_RELEASE)

it.each([
  ['the release', released, current],
  ['this version', current, released],
])('nodes of the other version join, hand over and catch up at a hub of %s', async (_, ofHub, ofOthers) => {
  await using scope = new Scope()
  const hub = scope.keep(await ofHub().createNode({ ...QUIET, ...HUB, dataDir: agedFolder(scope) }))
  const start = async (name: string, dataDir?: string) =>
    scope.keep(await ofOthers().createNode({ ...QUIET, ...HUB, name, dataDir, seeds: [hub.url] }))
  await hub.put('offer', 'ends')

  const shopFolder = scope.folder('shop')
  const shop = await start('shop', shopFolder)
  expect(await shop.get('offer')).toBe('ends')
  expect(shop.status().pastRuns).toBeGreaterThanOrEqual(PAST_RUNS)
  await shop.close()

  const pod = await start('pod')
  await pod.delete('offer')
  await pod.put('price', 5)
  await pod.close()
  expect(await hub.get('price')).toBe(5)

  const restarted = await start('shop', shopFolder)
  await eventually(() => restarted.getSync('price') === 5)
  expect(await restarted.get('offer')).toBeUndefined()
})
