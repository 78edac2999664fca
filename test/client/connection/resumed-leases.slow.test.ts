/** Real clients keep their leases at real nodes. `test/sim/program/kept-leases.slow.test.ts` has more faults. */

import { join } from 'node:path'
import { expect, it } from 'vitest'
import { scratchFolder } from '../../support/cleanup.ts'
import { eventually, startClient, startNode, startVoter } from '../../support/nodes.ts'

/** No pause of a busy machine ends this lease. */
const LEASE = { leaseMs: 60_000 } as const

it('keeps a lease, and repeats a save, when its only node restarts', async () => {
  const dataDir = join(scratchFolder(), 'data')
  const node = await startVoter({ dataDir, trustDisk: true })
  const lease = await startClient(node.url).acquire('job', LEASE)
  await node.close()
  const saved = lease.save('meanwhile')
  const next = await startNode({ dataDir, trustDisk: true, listen: new URL(node.url).host })
  await saved
  expect(next.status().leaseTokens).toMatchObject([{ name: 'job', token: lease.token }])
  await lease.release()
  expect((await next.acquire('job', { timeout: 30_000 })).state).toBe('meanwhile')
})

it('keeps a lease while its access tokens expire', async () => {
  const node = await startVoter({ secret: 'S'.repeat(40) })
  let tokens = 0
  const token = (): Promise<string> => node.token({ name: 'ada', write: 'job', ttl: ++tokens < 3 ? 2_000 : 600_000 })
  const lease = await startClient(node.url, { token }).acquire('job', LEASE)
  await eventually(() => tokens === 3)
  await expect(lease.save('still mine')).resolves.toBeUndefined()
})
