/**
 * Gives a cluster of the latest release its first secret, and then another one, while clients write, read and watch. Its nodes
 * become nodes of this version and get the secret file, one after the other. All further steps change that file only.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { drawSecret, readSecrets } from '../../src/access/secret.ts'
import type { Client } from '../../src/client/index.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { startReleaseCluster } from './release-cluster.ts'

/** A node has read its changed file by then. */
const READ_MS = 30_000

export async function secrets(say: Say, scope: Scope, { seconds = 50 }: { seconds?: number }): Promise<void> {
  const [first, second] = [drawSecret(), drawSecret()]
  const secret = `${first} ${second} none`
  const { cluster, loads, closeOldClient } = await startReleaseCluster(scope, { secret })
  const files = cluster.urls.map((_, at) => join(cluster.folder, `secret-${at + 1}`))
  const pauseMs = (1_000 * seconds) / (files.length + 1)
  const end = async (at: 0 | 1, client: string): Promise<void> => {
    await loads[at].stop()
    say(`client of ${client}:`)
    await loads[at].judge((line) => say(`  ${line}`))
    const { failed } = loads[at]
    if (failed > 0) throw new Error(`${failed} calls failed`)
  }
  for (const [at, file] of files.entries()) {
    await sleep(pauseMs)
    writeFileSync(file, `${first}\nnone\n`)
    await cluster.restart(at, { env: { HEARSAY_SECRET_FILE: file } })
  }
  await sleep(pauseMs)
  await end(0, 'the release, until the secret stands alone')
  await closeOldClient()
  for (const step of [first, `${first} ${second}`, `${second} ${first}`, second])
    for (const [at, file] of files.entries()) {
      writeFileSync(file, step)
      await cluster.withClient(at, (client) => hasRead(client, step), secret)
    }
  await end(1, 'this version')
  const differing = await cluster.keysThatDiffer(second)
  say(`keys that differ between the nodes: ${differing}`)
  if (differing > 0) throw new Error(`${differing} keys differ`)
}

/** Resolves when the node accepts these secrets and no others. */
async function hasRead({ admin }: Client<string>, step: string): Promise<void> {
  const ids = readSecrets(step, 'step').all.map(({ id }) => id)
  await until('the node has read its secret file', READ_MS, async () => {
    const { access, secretIds } = await admin.status()
    return access === 'secret' && secretIds.join() === ids.join()
  })
}
