/** An embedded node that `createNode` returns before it serves, and a restored one without seeds. */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { freeAddresses } from '../../scripts/support/free-ports.ts'
import { restoreFolder } from '../../src/node/backup-tools.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { eventually, startCluster, startNode } from '../support/nodes.ts'

describe('a node whose seed is not running yet', () => {
  async function waiting() {
    const [seed = ''] = await freeAddresses(1)
    return { seed, node: await startNode({ name: 'b', seeds: [seed], joinTimeoutMs: 20 }) }
  }

  it.each<[string, (node: HearsayNode) => unknown]>([
    ['get', (node) => node.get('k')],
    ['getSync', (node) => node.getSync('k')],
    ['getMany', (node) => node.getMany(['k'])],
    ['has', (node) => node.has('k')],
    ['scan', (node) => Array.fromAsync(node.scan())],
    ['count', (node) => node.count()],
    ['put', (node) => node.put('k', 1)],
    ['a lock that is needed soon', (node) => node.acquire('job', { timeout: 20 })],
  ])('refuses %s, and says how many seeds it reaches', async (_, call) => {
    const { node } = await waiting()
    const message = expect.stringContaining('reaches 0 of 1 seed')
    await expect(async () => call(node)).rejects.toMatchObject({ code: 'ERR_NOT_READY', message })
  })

  it('fills a mirror once it has joined', async () => {
    const { seed, node } = await waiting()
    const dataDir = scratchFolder()
    const first = await startNode({ dataDir })
    await first.put('k', 1)
    await first.close()
    const mirror = node.mirror()
    await startNode({ dataDir, listen: seed })
    await mirror.ready
    expect(mirror.get('k')).toBe(1)
  })

  it('lets a candidate wait until it has joined', async () => {
    const { seed, node } = await waiting()
    const errors: unknown[] = []
    node.acquire('job', { timeout: 60_000 }).catch((error) => errors.push(error))
    await startNode({ listen: seed })
    await eventually(() => node.status().state === 'running')
    expect(errors).toEqual([])
  })

  it('ends a waiting mirror when it closes', async () => {
    const { node } = await waiting()
    const { ready } = node.mirror()
    const ended = expect(ready).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await node.close()
    await ended
  })

  it('serves when `createNode` has resolved for the node that founds the cluster', async () => {
    const seeds = await freeAddresses(2)
    const b = await startNode({ name: 'b', listen: seeds[0], seeds, joinTimeoutMs: 500 })
    await startNode({ name: 'a', listen: seeds[1], seeds })
    expect(b.status().state).toBe('running')
  })
})

describe('a restored member', () => {
  async function restored() {
    const [a] = await startCluster('ab')
    await a.put('k', 1)
    const folder = scratchFolder()
    await writeFile(join(folder, 'backup'), a.backup())
    await restoreFolder(join(folder, 'backup'), join(folder, 'data'), { name: 'drill' })
    return { a, drill: { name: 'drill', dataDir: join(folder, 'data') } }
  }

  it('does not start without seeds, and offers both ways out', async () => {
    const { drill } = await restored()
    const message = expect.stringMatching(/--cluster.*--seeds/)
    await expect(startNode(drill)).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT', message })
  })

  it('knows no address of the live cluster', async () => {
    const { drill } = await restored()
    const node = await startNode({ ...drill, seeds: await freeAddresses(1), joinTimeoutMs: 20 })
    expect(node.members().find(({ name }) => name === 'b')).toMatchObject({ address: '', linked: false })
  })

  it('joins the cluster that its seeds lead to', async () => {
    const { a, drill } = await restored()
    await a.put('later', 2)
    const node = await startNode({ ...drill, seeds: [a.url] })
    expect(await node.get('later')).toBe(2)
  })
})
