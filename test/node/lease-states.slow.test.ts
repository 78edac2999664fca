/** Programs and the command list and delete the saved states of leases, and operators learn who fills the voters. */

import { describe, expect, it } from 'vitest'
import type { Elections } from '../../src/client/leases/lease.ts'
import { ends, run } from '../cli/command.ts'
import { startClient, startVoter } from '../support/nodes.ts'

const LEASE = { leaseMs: 60_000 } as const
const SECRET = 's'.repeat(32)

async function saveAll(store: Elections, names: readonly string[], value: unknown = 1): Promise<void> {
  for (let at = 0; at < names.length; at += 200)
    await Promise.all(names.slice(at, at + 200).map((name) => store.lead(name, (lease) => lease.save(value), LEASE)))
}

function namesBelow(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${String(at).padStart(5, '0')}`)
}

describe.each([
  ['a node', (): Promise<Elections> => startVoter()],
  ['a client', async (): Promise<Elections> => startClient((await startVoter()).url)],
])('%s', (_, start) => {
  it('lists the states below a prefix, with their sizes', async () => {
    const store = await start()
    await saveAll(store, ['a/2', 'a/1', 'b/1'], 'four')
    await store.lead('a/lock', async () => {})
    expect(await store.leaseStates({ prefix: 'a/' })).toEqual([
      { name: 'a/1', bytes: 6 },
      { name: 'a/2', bytes: 6 },
    ])
  })

  it('lists the states behind a page of deleted ones', async () => {
    const store = await start()
    const names = namesBelow('job/', 1_100)
    await saveAll(store, names)
    for (let at = 0; at < 600; at += 200)
      await Promise.all(names.slice(at, at + 200).map((name) => store.deleteLeaseState(name)))
    expect((await store.leaseStates()).map(({ name }) => name)).toEqual(names.slice(600))
  })

  it('finds no state after a delete', async () => {
    const store = await start()
    await saveAll(store, ['job'])
    await store.deleteLeaseState('job')
    expect((await store.acquire('job', LEASE)).state).toBeUndefined()
  })

  it('says whether a delete has found a state', async () => {
    const store = await start()
    await saveAll(store, ['job'])
    expect(await store.deleteLeaseState('job')).toBe(true)
    expect(await store.deleteLeaseState('job')).toBe(false)
  })

  it('does not delete the state of a holder', async () => {
    const store = await start()
    await (await store.acquire('job', LEASE)).save(1)
    await expect(store.deleteLeaseState('job', { timeout: 1_000 })).rejects.toMatchObject({ retryable: true })
    expect(await store.leaseStates()).toHaveLength(1)
  })

  it('refuses to delete the configuration of the voters', async () => {
    const store = await start()
    await expect(store.deleteLeaseState('hearsay/voters')).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
  })
})

describe('the access token of a tenant', () => {
  async function tenant(): Promise<Elections> {
    const node = await startVoter({ secret: SECRET })
    await saveAll(node, ['own/job', 'other/job'])
    const token = await startClient(node.url, { secret: SECRET }).token({
      name: 'tenant',
      write: ['own/'],
      ttl: 600_000,
    })
    return startClient(node.url, { token })
  }

  it('lists its own states', async () => {
    expect(await (await tenant()).leaseStates({ prefix: 'own/' })).toHaveLength(1)
  })

  it('does not list all states', async () => {
    await expect((await tenant()).leaseStates()).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('does not delete the state of another tenant', async () => {
    await expect((await tenant()).deleteLeaseState('other/job')).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })
})

it('refuses the save beyond 10,000 states, tells the operator why, and accepts it after a delete', async () => {
  const node = await startVoter()
  await saveAll(node, namesBelow('tenant-7/', 10_000))
  const client = startClient(node.url)
  const lease = await client.acquire('migration', LEASE)
  const refusal = { code: 'ERR_LEASE_STATES_FULL', retryable: false, maybeApplied: false }
  await expect(lease.save(1)).rejects.toMatchObject(refusal)
  const finding = /^fail .*10,000 of 10,000 saved states.*"tenant-7\/"/m
  expect((await run(['doctor', '--url', node.url])).stdout).toMatch(finding)
  expect((await run(['status', '--url', node.url])).stdout).toMatch(/^leases .*10,000 of 10,000 saved states/m)
  await client.deleteLeaseState('tenant-7/00000')
  await lease.save(1)
})

describe('hearsay lease-states', () => {
  async function withStates() {
    const node = await startVoter()
    await saveAll(node, ['a/1', 'a/2', 'b/1'])
    const left = async (): Promise<string[]> => (await node.leaseStates()).map(({ name }) => name)
    return { node, left, states: (...words: string[]) => run(['lease-states', ...words, '--url', node.url]) }
  }

  it('lists the states', async () => {
    const { states } = await withStates()
    expect((await states('--prefix', 'b/', '--json')).stdout).toBe('{"name":"b/1","bytes":1}\n')
  })

  it('names the prefix below which it finds no state', async () => {
    const { states } = await withStates()
    expect((await states('--prefix', 'zz')).stderr).toContain('no lease below "zz"')
  })

  it('points to --prefix if no name has a state', async () => {
    const { states } = await withStates()
    expect((await states('del', 'a/')).stderr).toContain('use --prefix')
  })

  it('deletes no state when it asks for a purge', async () => {
    const { states, left } = await withStates()
    expect(await states('purge')).toMatchObject({ code: 0 })
    expect(await left()).toHaveLength(3)
  })

  it('deletes states by name', async () => {
    const { states, left } = await withStates()
    expect(await states('del', 'a/1', 'unknown')).toMatchObject({ code: 0, stdout: 'deleted 1 saved state\n' })
    expect(await left()).toEqual(['a/2', 'b/1'])
  })

  it('deletes the states below a prefix, except for those in use', async () => {
    const { node, states, left } = await withStates()
    await node.acquire('a/1', LEASE)
    const { code, stderr } = await states('del', '--prefix', 'a/', '--yes')
    expect({ code, stderr }).toEqual({ code: 4, stderr: expect.stringContaining('a/1 was not deleted') })
    expect(await left()).toEqual(['a/1', 'b/1'])
  })

  it('deletes no prefix without a confirmation', async () => {
    const { states, left } = await withStates()
    await states('del', '--prefix', 'a/')
    expect(await left()).toHaveLength(3)
  })

  it('refuses an empty prefix', async () => {
    const { states } = await withStates()
    expect(await states('del', '--prefix', '', '--yes')).toEqual(ends(2, '--prefix is empty'))
  })
})
