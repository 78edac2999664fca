/** Nodes and clients of the latest release share a cluster with those of this version. `npm run proof -- upgrade` runs longer. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { type Client, connect, type Store } from '../../src/client/index.ts'
import { createNode, type HearsayNode } from '../../src/index.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET, startClient, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const released = useRelease(LATEST_RELEASE)
let nodes: HearsayNode[]
let clients: Client[]

// A node of each version, and a client of the other version at each of them.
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

it('reads and resets a count that has more digits than a double', async () => {
  const [old, present] = nodes as [HearsayNode, HearsayNode]
  const map = present.map('long')
  for (const history of [1 / 3, 1000]) {
    await map.add('sum', history, { ack: 'all' })
    await old.delete('long', { ack: 'all' })
    expect(await map.add('sum', 1 / 7, { ack: 'all' })).toBe(1 / 7)
    expect(await old.map('long').get('sum')).toBeCloseTo(1 / 7, 12)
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

it('stays whole while it gets a secret, and then refuses a released client that lacks it', async () => {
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

describe('a client with the secret', () => {
  const secret = 'S'.repeat(40)
  const NOT_ALLOWED = { code: 'ERR_NOT_ALLOWED' }

  async function startPair() {
    const old = await released().createNode({ ...QUIET, name: 'old', cluster: 'prod', secret })
    atEnd(() => old.close())
    const present = await startNode({ name: 'present', cluster: 'prod', seeds: [old.url], secret })
    return { old, present, token: await present.token({ name: 'job', write: 'jobs/' }) }
  }

  it('and a token refuses a released node, which would ignore the token', async () => {
    const { old, token } = await startPair()
    const call = startClient(old.url, { secret, token }).put('orders/1', 1)
    await expect(call).rejects.toMatchObject({ ...NOT_ALLOWED, message: expect.stringContaining('ignores a token') })
    expect(await old.has('orders/1')).toBe(false)
  })

  it('and a token moves on to an upgraded node', async () => {
    const { old, present, token } = await startPair()
    const kv = startClient([old.url, present.url], { secret, token })
    await kv.put('jobs/1', 1)
    expect(kv.node).toBe('present')
  })

  it('and a token is limited by an upgraded node, even if the client is a released one', async () => {
    const { present, token } = await startPair()
    const kv = released().connect(present.url, { secret, token, discover: false })
    atEnd(() => kv.close())
    await kv.put('jobs/1', 1)
    await expect(kv.put('orders/1', 1)).rejects.toMatchObject(NOT_ALLOWED)
  })

  it('keeps all rights across versions, although a wss:// address makes it sign a token for the wrong cluster', async () => {
    const { old, present } = await startPair()
    const urlsOf = ({ url }: HearsayNode): string[] => [url, url.replace('ws:', 'wss:')]
    const kv = released().connect(urlsOf(present), { secret, discover: false })
    atEnd(() => kv.close())
    for (const client of [kv, startClient(urlsOf(old), { secret, discover: false })])
      await expect(client.token({ name: 'anybody', admin: true, ttl: 86_400_000 })).resolves.toMatch(/^eyJ/)
  })
})
