/** Leases between this version and the latest release. */

import { expect, it } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, QUIET, startClient, startNode, startVoter } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const LEASE = { leaseMs: 60_000 } as const
/** Succeeds only if the former holder has released its `LEASE`. */
const BEFORE_ITS_END = { ...LEASE, timeout: 45_000 } as const

const released = useRelease(LATEST_RELEASE)

/** A released node that is the only voter, and two nodes of this version. */
async function mixedCluster() {
  const old = await released().createNode({ ...QUIET, name: 'old', voters: ['old'] })
  atEnd(() => old.close())
  const first = await startNode({ name: 'first', seeds: [old.url] })
  const second = await startNode({ name: 'second', seeds: [old.url] })
  return { old, first, second }
}

it('resumes a lease that a released voter has granted', async () => {
  const { old, first, second } = await mixedCluster()
  const lease = await startClient([first.url, second.url], { discover: false }).acquire('job', LEASE)
  await lease.save(1)
  await first.close()
  await lease.save(2)
  await lease.release()
  expect((await old.acquire('job', BEFORE_ITS_END)).state).toBe(2)
})

it('resumes a lease at a released node', async () => {
  const { old, first } = await mixedCluster()
  const lease = await startClient([first.url, old.url], { discover: false }).acquire('job', LEASE)
  await first.close()
  await lease.save('resumed')
  await lease.release()
  expect((await old.acquire('job', BEFORE_ITS_END)).state).toBe('resumed')
})

it('saves, releases and tries a lock at a released node', async () => {
  const { old } = await mixedCluster()
  const client = startClient(old.url, { discover: false })
  const lease = await client.acquire('job', LEASE)
  await lease.save('old')
  const tried = (): Promise<unknown> => client.acquire('job', { ...LEASE, timeout: 0 }).catch(({ code }) => code)
  await eventually(async () => (await tried()) === 'ERR_LEASE_HELD')
  await lease.release()
  expect((await old.acquire('job', BEFORE_ITS_END)).state).toBe('old')
})

it('serves a released client, which saves and releases', async () => {
  const node = await startVoter()
  const client = released().connect(node.url)
  atEnd(() => client.close())
  await client.lead('job', (lease) => lease.save('old'), LEASE)
  expect((await node.acquire('job', BEFORE_ITS_END)).state).toBe('old')
})

it.each(['old', 'first'] as const)('keeps a state beside a released voter, if asked to delete it at %s', async (at) => {
  const nodes = await mixedCluster()
  const client = startClient(nodes[at].url, { discover: false })
  await client.lead('job', (lease) => lease.save('kept'), LEASE)
  await expect(client.deleteLeaseState('job')).rejects.toMatchObject({ code: 'ERR_PROTOCOL', maybeApplied: false })
  expect((await nodes.old.acquire('job', BEFORE_ITS_END)).state).toBe('kept')
})

it.each(['old', 'first'] as const)('asks to upgrade a released voter, if asked to list states at %s', async (at) => {
  const client = startClient((await mixedCluster())[at].url, { discover: false })
  await expect(client.leaseStates()).rejects.toMatchObject({
    code: 'ERR_PROTOCOL',
    message: expect.stringContaining('upgrade'),
  })
})

it('shows a released client no state after a delete', async () => {
  const node = await startVoter()
  await node.lead('job', (lease) => lease.save(1), LEASE)
  await node.deleteLeaseState('job')
  const client = released().connect(node.url)
  atEnd(() => client.close())
  expect((await client.acquire('job', LEASE)).state).toBeUndefined()
})
