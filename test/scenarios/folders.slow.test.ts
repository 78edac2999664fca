/**
 * Data folders that were lost, set back to an older copy, or copied to a second process: the other nodes lose nothing.
 */

import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Client } from '../../src/client/index.ts'
import { newFolder } from '../platform/folders.ts'
import { startClient, until } from '../support/nodes.ts'
import { spawnHearsay, urlOf } from '../support/programs.ts'
import { filledCluster, KEYS, putAll, statuses, untilEqual } from './filled-cluster.ts'

const PATIENT = { joinTimeoutMs: 60_000 }

function serveAsN3(dataDir: string, seeds: readonly string[]) {
  return spawnHearsay([
    'serve',
    '--name',
    'n3',
    '--listen',
    '127.0.0.1:0',
    '--data-dir',
    dataDir,
    '--seeds',
    seeds.join(),
  ])
}

/** All nodes have the same version of the key. */
async function versionsAgree(nodes: readonly Client[], key: string): Promise<void> {
  const entries = await Promise.all(nodes.map((node) => node.getEntry(key)))
  for (const entry of entries) expect(entry?.version).toEqual(entries[0]?.version)
}

function untilStable(nodes: readonly Client[]): Promise<void> {
  return until('all is stable', async () =>
    (await statuses(nodes)).every(({ stalenessMs }) => stalenessMs !== undefined),
  )
}

describe('a node', () => {
  it('with a wiped folder serves nothing until it has all entries again', async () => {
    const { cluster, nodes, n1, n2, n3, dataDir } = await filledCluster(PATIENT)
    const [, , url = ''] = cluster.urls
    const former = (await n3.admin.status()).origin
    await cluster.crash('n3')
    await rm(dataDir, { recursive: true })
    await Promise.all([n1.admin.fault(['n3']), n2.admin.fault(['n3'])])
    const logged = cluster.log('n3').length
    const starting = cluster.start('n3')
    const http = url.replace('ws', 'http')
    await until('it says that it is not ready', async () => {
      const answer = await fetch(http).catch(() => undefined)
      return answer?.status === 503 && (await answer.text()).includes('the node is joining')
    })
    await expect(startClient(url, { failFast: true, discover: false }).get('k1')).rejects.toMatchObject({
      code: 'ERR_NOT_READY',
    })
    expect(cluster.log('n3').slice(logged)).not.toMatch(/The node (is ready|serves)/)
    await Promise.all([n1.admin.fault([]), n2.admin.fault([])])
    await starting
    expect(await n3.admin.status()).toMatchObject({ keys: KEYS })
    await n3.put('after', 1)
    await untilEqual(nodes, KEYS + 1)
    expect((await n3.admin.status()).origin).not.toBe(former)
    await untilStable(nodes)
  })

  it('with a folder that was set back to an older copy begins a new run, and loses nothing that other nodes have', async () => {
    const { cluster, nodes, n1, n3, dataDir } = await filledCluster(PATIENT)
    await cluster.stop('n3')
    const copy = join(newFolder(), 'copy')
    await cp(dataDir, copy, { recursive: true })
    await cluster.start('n3')
    const later = await n3.put('k1', 'later')
    await putAll(n3, 'later', 100)
    await untilEqual(nodes, KEYS + 100)
    const lost = (await n3.admin.status()).origin
    await cluster.crash('n3')
    await rm(dataDir, { recursive: true })
    await cp(copy, dataDir, { recursive: true })
    await cluster.start('n3')
    const again = await n3.put('k2', 'again')
    await untilEqual(nodes, KEYS + 100)
    const { origin } = await n3.admin.status()
    expect(origin).not.toBe(lost)
    expect(again).not.toEqual(later)
    expect(await n1.get('k1')).toBe('later')
    expect(await n3.get('later99')).toBe(99)
    // Between two runs of one number, the random letters decide which one is later.
    await until(
      'n3 is known by its present run',
      async () => (await runOf(n1, 'n3')) === (await n3.admin.status()).origin,
    )
    expect((await n3.admin.status()).origin).not.toBe(lost)
    for (const key of ['k1', 'k2', 'later0']) await versionsAgree(nodes, key)
    await untilStable(nodes)
  })

  it('and a copy of it started beside it: one of them stops and reports why, and the cluster keeps running', async () => {
    const { cluster, n1, n2, dataDir } = await filledCluster(PATIENT)
    const copy = join(newFolder(), 'copy')
    await cluster.stop('n3')
    const original = serveAsN3(dataDir, cluster.urls)
    const originalUrl = await urlOf(original)
    // Without the lock file: on another machine its process would not exist.
    await cp(dataDir, copy, { recursive: true, filter: (path) => !path.includes('LOCK') })
    const twin = serveAsN3(copy, [...cluster.urls, originalUrl])
    const both = [original, twin]
    const { program, code } = await Promise.race(
      both.map(async (program) => ({ program, code: (await program.ended).code })),
    )
    expect(code).not.toBe(0)
    expect(program.stderr.text).toContain('ERR_NAME_IN_USE')
    expect(program.stderr.text).toContain('another running node is called n3')
    const survivor = program === twin ? original : twin
    const kept = startClient(await urlOf(survivor), { discover: false })
    await n1.put('from n1', 1)
    await kept.put('from n3', 1)
    await untilEqual([n1, n2, kept], KEYS + 2)
    for (const key of ['k1', 'from n1', 'from n3']) await versionsAgree([n1, n2, kept], key)
    await untilStable([n1])
    expect(survivor.child.exitCode).toBeNull()
  })

  it('and a copy that does not have it as a seed: one of them stops all the same', async () => {
    const { cluster, n1, n2, dataDir } = await filledCluster(PATIENT)
    await cluster.stop('n3')
    const copy = join(newFolder(), 'copy')
    await cp(dataDir, copy, { recursive: true, filter: (path) => !path.includes('LOCK') })
    const both = [dataDir, copy].map((folder) => serveAsN3(folder, cluster.urls.slice(0, 1)))
    const ended = await Promise.race(both.map(async ({ ended, stderr }) => ({ code: (await ended).code, stderr })))
    expect(ended.code).not.toBe(0)
    expect(ended.stderr.text).toContain('ERR_NAME_IN_USE')
    await n1.put('from n1', 1)
    await untilEqual([n1, n2], KEYS + 1)
  })
})

async function runOf(node: Client, name: string): Promise<string | undefined> {
  const members = await node.admin.members()
  return members.find((member) => member.name === name)?.origin
}
