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
