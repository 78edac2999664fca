/**
 * Data folders that were lost, set back to an older copy, or copied to a second process: the other nodes lose nothing.
 */

import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { newFolder } from '../platform/folders.ts'
import { startClient } from '../support/nodes.ts'
import { KEYS, Served, servedTrio, statuses, until, untilEqual } from './served.ts'

const PATIENT = ['--join-timeout-ms', '60000']

/** All nodes have the same version of the key. */
async function versionsAgree(nodes: readonly Served[], key: string): Promise<void> {
  const entries = await Promise.all(nodes.map((node) => node.client.getEntry(key)))
  for (const entry of entries) expect(entry?.version).toEqual(entries[0]?.version)
}

function untilStable(nodes: readonly Served[]): Promise<void> {
  return until('all is stable', async () =>
    (await statuses(nodes)).every(({ stalenessMs }) => stalenessMs !== undefined),
  )
}

describe('a node', () => {
  it('with a wiped folder serves nothing until it has all entries again', async () => {
    const nodes = await servedTrio(PATIENT)
    const [n1, n2, n3] = nodes
    const former = (await n3.status()).origin
    await n3.end('SIGKILL')
    await rm(n3.dataDir, { recursive: true })
    await Promise.all([n1.refuse('n3'), n2.refuse('n3')])
    const { stdout } = n3.launch()
    const http = n3.url.replace('ws', 'http')
    await until('it says that it is not ready', async () => {
      const answer = await fetch(http).catch(() => undefined)
      return answer?.status === 503 && (await answer.text()).includes('the node is joining')
    })
    await expect(startClient(n3.url, { failFast: true, discover: false }).get('k1')).rejects.toMatchObject({
      code: 'ERR_NOT_READY',
    })
    expect(stdout.text).toBe('')
    await Promise.all([n1.refuse(), n2.refuse()])
    await stdout.until(/ws:/)
    expect(await n3.status()).toMatchObject({ keys: KEYS })
    await n3.client.put('after', 1)
    await untilEqual(nodes, KEYS + 1)
    expect((await n3.status()).origin).not.toBe(former)
    await untilStable(nodes)
  })
})

describe('a node', () => {
  it('with a folder that was set back to an older copy begins a new run, and loses nothing that other nodes have', async () => {
    const nodes = await servedTrio(PATIENT)
    const [n1, , n3] = nodes
    await n3.end('SIGTERM')
    const copy = join(newFolder(), 'copy')
    await cp(n3.dataDir, copy, { recursive: true })
    await n3.start()
    const later = await n3.client.put('k1', 'later')
    await n3.putAll('later', 100)
    await untilEqual(nodes, KEYS + 100)
    const lost = (await n3.status()).origin
    await n3.end('SIGKILL')
    await rm(n3.dataDir, { recursive: true })
    await cp(copy, n3.dataDir, { recursive: true })
    await n3.start()
    const again = await n3.client.put('k2', 'again')
    await untilEqual(nodes, KEYS + 100)
    const { origin } = await n3.status()
    expect(origin).not.toBe(lost)
    expect(again).not.toEqual(later)
    expect(await n1.client.get('k1')).toBe('later')
    expect(await n3.client.get('later99')).toBe(99)
    // Between two runs of one number, the random letters decide which one is later.
    await until('n3 is known by its present run', async () => (await runOf(n1, 'n3')) === (await n3.status()).origin)
    expect((await n3.status()).origin).not.toBe(lost)
    for (const key of ['k1', 'k2', 'later0']) await versionsAgree(nodes, key)
    await untilStable(nodes)
  })

  it('and a copy of it started beside it: one of them stops and reports why, and the cluster keeps running', async () => {
    const nodes = await servedTrio(PATIENT)
    const [n1, n2, n3] = nodes
    const copy = join(newFolder(), 'copy')
    // Without the lock file: on another machine its process would not exist.
    await cp(n3.dataDir, copy, { recursive: true, filter: (path) => !path.includes('LOCK') })
    const [port = 0] = await freePorts(1)
    const seeds = nodes.map(({ url }) => url)
    const twin = new Served({ name: 'n3', listen: `127.0.0.1:${port}`, dataDir: copy, seeds })
    const both = [n3.program, twin.launch()]
    const { program, code } = await Promise.race(
      both.map(async (program) => ({ program, code: (await program.ended).code })),
    )
    expect(code).not.toBe(0)
    expect(program.stderr.text).toContain('ERR_NAME_IN_USE')
    expect(program.stderr.text).toContain('another running node is called n3')
    const [kept] = [n3, twin].filter((node) => node.program !== program) as [Served]
    await n1.client.put('from n1', 1)
    await kept.client.put('from n3', 1)
    await untilEqual([n1, n2, kept], KEYS + 2)
    for (const key of ['k1', 'from n1', 'from n3']) await versionsAgree([n1, n2, kept], key)
    await untilStable([n1])
    expect(kept.program.child.exitCode).toBeNull()
  })

  it('and a copy that does not have it as a seed: one of them stops all the same', async () => {
    const nodes = await servedTrio(PATIENT)
    const [n1, n2, n3] = nodes
    await n3.end('SIGTERM')
    const [port = 0, twinPort = 0] = await freePorts(2)
    const copy = join(newFolder(), 'copy')
    await cp(n3.dataDir, copy, { recursive: true, filter: (path) => !path.includes('LOCK') })
    const both = [
      new Served({ name: 'n3', listen: `127.0.0.1:${port}`, dataDir: n3.dataDir, seeds: [n1.url] }).launch(),
      new Served({ name: 'n3', listen: `127.0.0.1:${twinPort}`, dataDir: copy, seeds: [n1.url] }).launch(),
    ]
    const ended = await Promise.race(both.map(async ({ ended, stderr }) => ({ code: (await ended).code, stderr })))
    expect(ended.code).not.toBe(0)
    expect(ended.stderr.text).toContain('ERR_NAME_IN_USE')
    await n1.client.put('from n1', 1)
    await untilEqual([n1, n2], KEYS + 1)
  })
})

async function runOf(node: Served, name: string): Promise<string | undefined> {
  const members = await node.client.admin.members()
  return members.find((member) => member.name === name)?.origin
}
