/** Scans that fit into one page succeed even if their client has no snapshots left. */

import { expect, it } from 'vitest'
import { SESSION_SCANS_MAX } from '../../../src/server/session-scans.ts'
import { startClient, startNode } from '../../support/nodes.ts'

it('a client runs more short scans at once than it has snapshots', async () => {
  const client = startClient((await startNode()).url)
  for (const key of 'abc') await client.put(key, 1)
  const scans = Array.from({ length: 2 * SESSION_SCANS_MAX }, () => client.keys({ limit: 2 }).toArray())
  expect(await Promise.all(scans)).toEqual(scans.map(() => ['a', 'b']))
})

it('a scan of several pages is refused without a snapshot', async () => {
  const client = startClient((await startNode()).url)
  for (const key of 'abc') await client.put(key, 'x'.repeat(300_000))
  for (let scans = 0; scans < SESSION_SCANS_MAX; scans++) await client.scan().next()
  await expect(client.scan({ limit: 2 }).next()).rejects.toMatchObject({ code: 'ERR_OVERLOADED' })
})
