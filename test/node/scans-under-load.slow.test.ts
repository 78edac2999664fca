/** Every interface reads past any number of tombstones in steps, and many scans run side by side. */

import { describe, expect, it } from 'vitest'
import { PAGE_SKIPS_MAX } from '../../src/core/store/scan-snapshots.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { SEARCH_TURNS_MAX } from '../../src/server/session-scans.ts'
import { askOf } from '../http/http-routes-setup.ts'
import { redis } from '../resp/redis-socket.ts'
import { eventually, startClient, startNode, startRedisNode } from '../support/nodes.ts'

const LIVE = ['k/a', 'k/m', 'k/z']

/** A member is down, so the node keeps long runs of tombstones around the live keys. */
async function withTombstones(): Promise<HearsayNode & { readonly redisUrl: string }> {
  const node = await startRedisNode({ name: 'a', faults: true })
  const absent = await startNode({ name: 'b', seeds: [node.url] })
  await eventually(() => node.members().length === 2)
  await startClient(node.url, { discover: false }).admin.fault([absent.name])
  const runs = ['k/0', 'k/~', ...Array.from({ length: SEARCH_TURNS_MAX + 1 }, (_, run) => `k/b${run}/`), 'k/n', 'k/o']
  for (const run of runs)
    await node.batch(Array.from({ length: PAGE_SKIPS_MAX }, (_, at) => ({ type: 'del', key: run + at })))
  for (const key of LIVE) await node.put(key, 1)
  return node
}

describe('among long runs of tombstones', () => {
  it('every interface finds all keys', async () => {
    const node = await withTombstones()
    const client = startClient(node.url, { discover: false })
    const port = redis(node.redisUrl)
    const listed = await (await askOf(node)('kv/?prefix=k/')).text()
    const found = {
      embedded: await node.keys('k/').toArray(),
      client: await client.keys('k/').toArray(),
      reverse: (await client.keys({ prefix: 'k/', reverse: true }).toArray()).reverse(),
      withoutSnapshot: (await Array.fromAsync(client.admin.scanEntries({ prefix: 'k/' }))).flat().map(({ key }) => key),
      mirror: [...(await client.mirror('k/').ready).keys()],
      http: listed.match(/k\/\w/g),
      redisKeys: await port.keys('k/*'),
      redisScan: (await port.scanStream({ match: 'k/*' }).toArray()).flat(),
    }
    expect(found).toEqual(Object.fromEntries(Object.keys(found).map((name) => [name, LIVE])))
  })
})

it('400 scans that are open at once all reach their end', async () => {
  const node = await startNode()
  await node.batch(Array.from({ length: 300 }, (_, at) => ({ type: 'put', key: `k${at}`, value: at })))
  const scans = Array.from({ length: 400 }, () => node.keys())
  for (const scan of scans) await scan.next()
  const counts = await Promise.all(scans.map(async (scan) => (await scan.toArray()).length))
  expect(new Set(counts)).toEqual(new Set([299]))
})
