/** Nodes and clients of a release share a cluster with those of this version. `npm run proof -- upgrade` runs longer. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Build, FIRST_RELEASE, RELEASES, releasesWith } from '../../scripts/proof/release.ts'
import { type Client, connect, type Store } from '../../src/client/index.ts'
import { createNode, type HearsayNode } from '../../src/index.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET, startClient, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

let nodes: HearsayNode[]
let clients: Client[]

/** Runs a node of each version during a `describe` block, and a client of the other version at each of them. */
function useMixedCluster(released: () => Build): void {
  beforeAll(async () => {
    const old = await released().createNode({ ...QUIET, name: 'old' })
    const present = await createNode({ ...QUIET, name: 'present', seeds: [old.url] })
    nodes = [old, present]
    clients = [released().connect(present.url, { discover: false }), connect(old.url, { discover: false })]
  })
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()))
    await Promise.all(nodes.map((node) => node.close()))
  })
}

describe.each(RELEASES)('a cluster with a node of $commit', (release) => {
  const released = useRelease(release)
  useMixedCluster(released)

  it('replicates with a node that offers compression', async () => {
    const hub = await released().createNode({ ...QUIET, name: 'hub' })
    atEnd(() => hub.close())
    const shop = await startNode({ name: 'shop', seeds: [hub.url], compression: true })
    const value = 'text '.repeat(10_000)
    expect(await hub.get('up', { after: await shop.put('up', value) })).toBe(value)
    expect(await shop.get('down', { after: await hub.put('down', value) })).toBe(value)
  })

  it('brings each write to all nodes and clients, of either version', async () => {
    const stores: readonly Store[] = [...nodes, ...clients]
    for (const [at, writer] of stores.entries()) {
      const key = `by/${at}`
      const put = await writer.put(key, { at }, { ack: 'all', ttl: 60_000 })
      expect(put.acks).toBe(2)
      const entries = await Promise.all(stores.map((store) => store.getEntry(key, { after: put })))
      expect(entries.map((entry) => entry?.value)).toEqual(stores.map(() => ({ at })))
      expect(new Set(entries.map((entry) => entry?.expiresAt)).size).toBe(1)
      const deleted = await writer.delete(key, { ifVersion: put })
      expect(await Promise.all(stores.map((store) => store.get(key, { after: deleted })))).toEqual(
        stores.map(() => undefined),
      )
    }
  })

  it('continues a watch of either version at a node of the other', async () => {
    const [old, present] = nodes as [HearsayNode, HearsayNode]
    for (const [first, second] of [
      [old, present],
      [present, old],
    ] as const) {
      const key = `watched/${first.name}`
      const watch = first.watch({ key })
      expect((await watch.next()).value).toMatchObject({ type: 'ready' })
      const { cursor } = watch
      await watch.return()
      const put = await first.put(key, 1)
      await second.get(key, { after: put })
      const next = second.watch({ key, from: cursor })
      expect((await next.next()).value).toMatchObject({ type: 'put', key, value: 1 })
      await next.return()
    }
  })
})

describe('a cluster with a node of the first release', () => {
  const released = useRelease(FIRST_RELEASE)
  useMixedCluster(released)

  it('stays whole while it gets a secret, and then refuses clients of the release', async () => {
    const secret = 'S'.repeat(40)
    const old = await released().createNode({ ...QUIET, name: 'old' })
    atEnd(() => old.close())
    const changing = await startNode({ name: 'changing', seeds: [old.url], secret: `${secret} none` })
    const closed = await startNode({ name: 'closed', seeds: [changing.url], secret })
    const program = released().connect(closed.url)
    atEnd(() => program.close())
    const after = await old.put('k', 1)
    expect(await Promise.all([changing, closed].map((node) => node.get('k', { after })))).toEqual([1, 1])
    await expect(program.get('k')).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('disconnects that node instead of relaying the counter of a member that has never met it', async () => {
    const relay = await startNode({ name: 'relay' })
    const author = await startNode({ name: 'author', seeds: [relay.url], faults: true })
    const client = connect(author.url, { discover: false })
    atEnd(() => client.close())
    await client.admin.fault(['old'])
    const old = await released().createNode({ ...QUIET, name: 'old', seeds: [relay.url] })
    atEnd(() => old.close())
    await old.get('k', { after: await relay.put('k', 1) })
    await author.counter('hits').add(1)
    await expect.poll(async () => (await relay.status()).counters.linksRefused).toBeGreaterThan(0)
    const keys: string[] = []
    for await (const { key } of old.scan()) keys.push(key)
    expect(keys).toEqual(['k'])
  })

  it('has no leases at a node of the release, and says so without breaking the link', async () => {
    const [, client] = clients as [Client, Client]
    const refusal = { code: 'ERR_UNREACHABLE', message: expect.stringContaining('older version') }
    await expect(client.admin.setVoters(['old'])).rejects.toMatchObject(refusal)
    // A call that gives up before the node has answered cannot know its version, so it is repeated.
    await expect.poll(() => client.acquire('job', { timeout: 500 }).catch((error) => error)).toMatchObject(refusal)
    expect(client.status).toBe('open')
    await client.put('after', 1)
  })

  it('refuses agreed calls at a node of the release, and writes nothing', async () => {
    const [, client] = clients as [Client, Client]
    const refusal = { code: 'ERR_UNREACHABLE', maybeApplied: false, message: expect.stringContaining('not know agree') }
    await expect(client.put('agreed', 1, { agree: true })).rejects.toMatchObject(refusal)
    await expect(client.update('agreed', () => 1)).rejects.toMatchObject(refusal)
    await expect(client.get('agreed', { agree: true })).rejects.toMatchObject(refusal)
    expect(await client.has('agreed')).toBe(false)
  })

  it('fails a watch and a mirror of elements at a node of the release', async () => {
    const [, client] = clients as [Client, Client]
    const refusal = { code: 'ERR_UNREACHABLE', message: expect.stringContaining('does not know elements') }
    await expect(client.set('s').watch().next()).rejects.toMatchObject(refusal)
    await expect(client.map('m').mirror().ready).rejects.toMatchObject(refusal)
  })
})

const WITHOUT_BATCH_ADD = releasesWith('merged values').filter(
  ({ features }) => !features.includes('increments in batches'),
)

describe.each(WITHOUT_BATCH_ADD)('a batch with an increment, beside a node of $commit', (release) => {
  useMixedCluster(useRelease(release))

  it('replicates to that node, which refuses all of the next one after a failover', async () => {
    const [old, present] = nodes as [HearsayNode, HearsayNode]
    const kv = startClient(present.url)
    const sell = (key: string) =>
      kv.batch(
        [
          { type: 'put', key, value: 1 },
          { type: 'add', key: 'stock', by: -1 },
        ],
        { ack: 2 },
      )
    await sell('first')
    await present.close()
    await expect(sell('second')).rejects.toMatchObject({
      code: 'ERR_UNREACHABLE',
      message: expect.stringContaining('does not know an add in a batch'),
      cause: 'batchAdd',
      maybeApplied: false,
    })
    expect(await old.getMany(['first', 'second', 'stock'])).toEqual([1, undefined, -1])
  })
})
