/** A full store as programs, HTTP clients and operators see it. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Logger } from '../../src/core/ports.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { run } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { FILLER, fill, SMALL } from '../support/full-store.ts'
import { eventually, startClient, startNode } from '../support/nodes.ts'

const REFUSAL = {
  code: 'ERR_MEMORY_FULL',
  message: expect.stringMatching(/^the memory limit of this node/),
  retryable: true,
  maybeApplied: false,
}

async function startFull(): Promise<HearsayNode> {
  const node = await startNode(SMALL)
  await fill(node)
  return node
}

function request(node: HearsayNode, path: string, init?: RequestInit): Promise<Response> {
  return fetch(node.url.replace('ws:', 'http:') + path, init)
}

describe('a full store', () => {
  it.each(['embedded', 'remote'])('refuses a put of an %s program until keys are deleted', async (kind) => {
    const node = await startNode(SMALL)
    const store = kind === 'embedded' ? node : startClient(node.url)
    expect(await fill(store)).toMatchObject(REFUSAL)
    expect(await store.has(`${FILLER}0`)).toBe(true)
    await store.deletePrefix(FILLER)
    await store.put('new', 1)
  })

  it('names the member with the smallest limit', async () => {
    const small = await startNode({ ...SMALL, name: 'small' })
    const large = await startNode({ seeds: [small.url] })
    await eventually(() => large.status().memory?.limitedBy === 'small')
    expect((await fill(large)).message).toMatch(/^the memory limit of the member small /)
  })

  it('answers a PUT with 507, and still a GET and a DELETE', async () => {
    const node = await startFull()
    const refused = await request(node, '/kv/new', { method: 'PUT', body: '1' })
    expect(refused.status).toBe(507)
    expect(await refused.json()).toEqual({ error: REFUSAL })
    expect((await request(node, `/kv/${FILLER}0`)).status).toBe(200)
    expect((await request(node, `/kv/${FILLER}0`, { method: 'DELETE' })).status).toBe(204)
  })
})

describe('the command line at a full store', () => {
  it('fails a put with exit code 1, the reason and a hint', async () => {
    const { code, stderr } = await run(['put', 'new', '1', '--url', (await startFull()).url])
    expect(code).toBe(1)
    expect(stderr).toEqual(expect.stringMatching(/ERR_MEMORY_FULL: the memory limit.*hint: delete keys/s))
  })

  it('fails an import, and reports the line at which to resume', async () => {
    const node = await startNode({ memoryBytesMax: 1_000_000 })
    const records = Array.from({ length: 150 }, (_, at) => JSON.stringify({ key: `k${at}`, value: 'x'.repeat(10_000) }))
    const stdin = records.join('\n')
    const { code, stderr } = await run(['import', '--url', node.url], { stdin })
    const [, line = ''] = /ERR_MEMORY_FULL.*continue with --from-line (\d+)/s.exec(stderr) ?? []
    expect(code).toBe(1)
    expect(Number(line) - 1).toEqual(await node.count())
    await node.deletePrefix('k')
    expect((await run(['import', '--from-line', line, '--url', node.url], { stdin })).code).toBe(0)
  })

  it('shows the limit and the refusals in the status', async () => {
    const { stdout } = await run(['status', '--url', (await startFull()).url])
    expect(stdout).toMatch(/^state +the memory limit is reached/m)
    expect(stdout).toMatch(/^memory +2\d\d KiB of 256 KiB \(10\d %\), the limit of this node; `hearsay memory`/m)
    expect(stdout).toMatch(/^refused +1 write /m)
  })

  it('advises forgetting a stopped member whose limit is reached', async () => {
    const large = await startNode()
    const small = await startNode({ ...SMALL, name: 'small', seeds: [large.url], dataDir: newFolder() })
    await eventually(() => large.status().memory?.limitedBy === 'small')
    await small.close()
    await fill(large)
    const { stdout } = await run(['doctor', '--url', large.url])
    expect(stdout.replace(/\s+/g, ' ')).toContain('small is down, but its limit still applies')
  })

  it('fails the check of the doctor', async () => {
    const { code, stdout } = await run(['doctor', '--url', (await startFull()).url])
    expect(code).toBe(1)
    expect(stdout).toEqual(expect.stringMatching(/^fail +memory +writes that add data are refused at a/m))
  })
})

describe('the memory by prefix', () => {
  async function startWithKeys(options = {}): Promise<HearsayNode> {
    const node = await startNode(options)
    await node.put('pages/a', 'x'.repeat(5_000))
    await node.map('users:1').set('name', 'x'.repeat(2_000))
    await node.put('single', 1)
    return node
  }

  it('is the same in the process, at a client and over HTTP', async () => {
    const node = await startWithKeys()
    const report = await node.memoryByPrefix({ limit: 2 })
    expect(report.largest.map(({ prefix }) => prefix)).toEqual(['pages/', 'users:'])
    expect(await startClient(node.url).admin.memoryByPrefix({ limit: 2 })).toEqual(report)
    expect(await (await request(node, '/memory?limit=2')).json()).toEqual(report)
  })

  it('is a table on the command line', async () => {
    const { stdout } = await run(['memory', '--limit', '2', '--url', (await startWithKeys()).url])
    expect(stdout.split('\n').map((line) => line.split(/ {2,}/).slice(0, 2).join(' '))).toEqual([
      'PREFIX KEYS',
      'pages/ 1',
      'users: 1',
      '(1 more) 1',
      '(total) 3',
      '',
    ])
  })

  it('needs the right to read the keys', async () => {
    const { stdout: secret } = await run(['secret'])
    const node = await startWithKeys({ secret: secret.trim() })
    const token = await node.token({ name: 'reader', read: ['pages/'] })
    const { admin } = startClient(node.url, { token })
    const headers = { authorization: `Bearer ${token}` }
    expect((await admin.memoryByPrefix({ prefix: 'pages/' })).keys).toBe(1)
    await expect(admin.memoryByPrefix()).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    expect((await request(node, '/memory', { headers })).status).toBe(403)
  })

  it('rejects a wrong limit', async () => {
    const node = await startNode()
    await expect(node.memoryByPrefix({ limit: 0 })).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    expect((await request(node, '/memory?limit=many')).status).toBe(400)
  })
})

describe('a starting node', () => {
  async function logOf(memoryBytesMax: number): Promise<string> {
    const lines: string[] = []
    const log: Logger['info'] = (fields, text) => void lines.push(`${text} ${JSON.stringify(fields)}`)
    await startNode({ memoryBytesMax, logger: { debug() {}, info: log, warn: log, error: log } })
    return lines.join('\n')
  }

  it('is refused with both figures if its limit is below the data, and does not stay a member', async () => {
    const member = await startNode()
    await member.put('page', 'x'.repeat(102_400))
    const start = startNode({ name: 'tiny', seeds: [member.url], memoryBytesMax: 512 })
    await expect(start).rejects.toThrow(/is 512 bytes, but the data of the cluster takes 100 KiB/)
    await eventually(() => member.members().length === 1)
  })

  it('stops with the memory that it needs if its log outgrows the container, and loses nothing', async () => {
    const dataDir = newFolder()
    const large = await startNode({ dataDir, fsync: 'never' })
    for (let page = 0; page < 32; page++) await large.put(`pages/${page}`, 'x'.repeat(1_000_000))
    await large.close()
    const container = vi.spyOn(process, 'constrainedMemory').mockReturnValue(32 * 2 ** 20)
    onTestFinished(() => container.mockRestore())
    await expect(startNode({ dataDir })).rejects.toThrow(/the 32 MiB .* up to 30.5 MiB, so give the node \d+ MiB/)
    container.mockRestore()
    expect(await (await startNode({ dataDir })).count()).toBe(32)
  })

  it('stops likewise if the records after damage in its log outgrow the container', async () => {
    const dataDir = newFolder()
    const large = await startNode({ dataDir })
    for (let page = 0; page < 32; page++) await large.put(`pages/${page}`, 'x'.repeat(1_000_000))
    await large.close()
    const segment = join(dataDir, '00000001.log')
    writeFileSync(segment, readFileSync(segment).fill(7, 500_000, 500_100))
    const container = vi.spyOn(process, 'constrainedMemory').mockReturnValue(32 * 2 ** 20)
    onTestFinished(() => container.mockRestore())
    await expect(startNode({ dataDir })).rejects.toThrow(/up to 59.\d MiB, so give the node \d+ MiB/)
    container.mockRestore()
    expect(await (await startNode({ dataDir })).count()).toBe(31)
  })

  it('logs its memory limit', async () => {
    expect(await logOf(2 ** 20)).toContain('"memoryLimit":"1 MiB"')
  })

  it('warns of a limit above the memory of the machine', async () => {
    expect(await logOf(2 ** 50)).toContain('The memory limit exceeds')
  })
})
