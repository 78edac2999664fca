/** The limits of leases that `docs/leader-election.md` states, at a real node. */

import { expect, it } from 'vitest'
import { startClient, startVoter } from '../support/nodes.ts'

const INVALID = { code: 'ERR_INVALID_ARGUMENT' }

it('accepts names of 1 to 256 characters', async () => {
  const node = await startVoter()
  for (const name of ['', 'x'.repeat(257)]) await expect(node.acquire(name)).rejects.toMatchObject(INVALID)
  await expect(node.acquire('x'.repeat(256))).resolves.toHaveProperty('token')
})

it.each([1_999, 60_001])('refuses a lease time of %i ms', async (leaseMs) => {
  const node = await startVoter()
  await expect(node.acquire('job', { leaseMs })).rejects.toMatchObject(INVALID)
})

it('saves up to 4 KiB', async () => {
  const node = await startVoter()
  const lease = await node.acquire('job', { leaseMs: 60_000 })
  const quotesBytes = 2
  await lease.save('x'.repeat(4_096 - quotesBytes))
  await expect(lease.save('x'.repeat(4_097 - quotesBytes))).rejects.toMatchObject({ code: 'ERR_VALUE_TOO_LARGE' })
})

it('releases a lease at the end of its `await using` block', async () => {
  const node = await startVoter()
  const lease = await node.acquire('job', { leaseMs: 60_000 })
  {
    await using _ = lease
  }
  expect(lease.isHeld).toBe(false)
})

it('requires a token that may write the name of the lease', async () => {
  const node = await startVoter({ secret: 'S'.repeat(40) })
  const client = startClient(node.url, { token: await node.token({ name: 'ada', read: 'r/', write: 'w/' }) })
  await expect(client.acquire('r/job')).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  await expect(client.acquire('w/job')).resolves.toHaveProperty('token')
})
