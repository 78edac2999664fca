/** `hearsay backup` of running nodes and of folders, `hearsay restore`, and nodes that start from restored folders. */

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { restoreFolder } from '../../src/node/backup-tools.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { openFolder } from '../../src/platform/disk.ts'
import { newFolder } from '../platform/folders.ts'
import { startCluster } from '../support/nodes.ts'
import { itNeeds } from '../support/system.ts'
import { ends, run, start, startNode } from './command.ts'
import { flipBit } from './damage.ts'

const KEYS = 200

async function filled(options: Parameters<typeof startNode>[0] = {}): Promise<HearsayNode<unknown>> {
  const node = await startNode({ cluster: 'shop', ...options })
  await node.batch(Array.from({ length: KEYS }, (_, i) => ({ type: 'put', key: `key-${i}`, value: i })))
  await node.put('soon', 'gone', { ttl: 3_600_000 })
  await node.delete('key-0')
  for (const key of ['soon', 'key-1', 'key-1']) await node.touch(key, { ttl: 7_200_000 })
  return node
}

/** Returns the folder of a filled node that has stopped. */
async function stoppedFolder(): Promise<string> {
  const dataDir = newFolder()
  await (await filled({ dataDir })).close()
  return dataDir
}

/** `source`: the address or the folder of a node; by default a filled node. */
async function backupFile(source?: string): Promise<string> {
  const file = join(newFolder(), 'a.backup')
  expect(await run(['backup', source ?? (await filled()).url, file])).toMatchObject({ code: 0 })
  return file
}

async function restored(file: string, ...flags: readonly string[]): Promise<string> {
  const folder = join(newFolder(), 'restored')
  const { code, stderr } = await run(['restore', file, folder, ...flags])
  expect(code).toBe(0)
  expect(stderr).toMatch(/^$|will join the live cluster/)
  return folder
}

describe('hearsay backup', () => {
  it('contains the data of a running node, and a node can start from it', async () => {
    const node = await filled()
    const file = join(newFolder(), 'a.backup')
    const { code, stdout } = await run(['backup', node.url, file])
    expect(code).toBe(0)
    expect(stdout).toEqual(expect.stringMatching(/^backed up ws:.* \(200 keys\) to .*a\.backup: [\d,]+ bytes\n$/))
    expect(await run(['log', 'verify', file])).toMatchObject({ code: 0, stdout: expect.stringMatching(/^intact: /) })
    const before = node.status()
    const expiresAt = (await node.getEntry('soon'))?.expiresAt
    expect(expiresAt).toBeGreaterThan(0)
    await node.close()
    const again = await startNode({ cluster: 'shop', dataDir: await restored(file) })
    expect(again.status()).toMatchObject({ keys: before.keys, fingerprint: before.fingerprint })
    expect(await again.get('key-0')).toBeUndefined()
    expect((await again.getEntry('soon'))?.expiresAt).toBe(expiresAt)
    await again.put('more', 1)
  })

  it('contains every write acknowledged before it, while other writes continue', async () => {
    const node = await filled()
    let isOver = false
    let written = 0
    const writing = (async () => {
      for (; !isOver; written++) await node.put(`late-${written % 50}`, written)
    })()
    const sure = await node.put('sure', 1)
    const copy = await startNode({ cluster: 'shop', dataDir: await restored(await backupFile(node.url)) })
    expect(await copy.getEntry('sure')).toMatchObject({ version: { time: sure.time } })
    expect(copy.status().keys).toBeGreaterThanOrEqual(KEYS)
    isOver = true
    await writing
    expect(written).toBeGreaterThan(0)
  })

  it('works from the folder of a stopped node, and refuses the folder of a running one', async () => {
    const dataDir = join(newFolder(), 'data')
    const node = await filled({ dataDir, segmentBytesMax: 4_096 })
    const file = join(newFolder(), 'a.backup')
    const used = await run(['backup', dataDir, file])
    expect(used).toEqual(ends(1, /ERR_FOLDER_IN_USE: .*\n {2}hint: .*`hearsay backup ws:/))
    expect(existsSync(file)).toBe(false)
    const { fingerprint } = node.status()
    await node.close()
    const names = readdirSync(dataDir)
    expect(JSON.parse((await run(['backup', dataDir, file, '--json'])).stdout)).toMatchObject({ keys: KEYS })
    expect(readdirSync(dataDir)).toEqual(names)
    const again = await startNode({ cluster: 'shop', dataDir: await restored(file) })
    expect(again.status().fingerprint).toBe(fingerprint)
  })

  it('contains no overwritten or deleted values', async () => {
    const dataDir = join(newFolder(), 'data')
    const node = await startNode({ cluster: 'shop', dataDir })
    for (const key of ['a', 'b', 'c']) await node.put(key, `secret of ${key}`)
    await node.put('a', 'new')
    await node.delete('b')
    await node.close()
    const file = await backupFile(dataDir)
    const bytes = readFileSync(file)
    expect(['a', 'b', 'c'].map((key) => bytes.includes(`secret of ${key}`))).toEqual([false, false, true])
    const again = await startNode({ cluster: 'shop', dataDir: await restored(file) })
    expect(await again.getMany(['a', 'b', 'c'])).toEqual(['new', undefined, 'secret of c'])
  })

  it('is not needed to restore the folder of a stopped node under another name', async () => {
    const dataDir = join(newFolder(), 'data')
    const node = await filled({ dataDir })
    const { keys } = node.status()
    expect((await run(['restore', dataDir, join(newFolder(), 'x')])).stderr).toContain('ERR_FOLDER_IN_USE')
    await node.close()
    const copy = { cluster: 'shop', dataDir: await restored(dataDir, '--name', 'b') }
    await expect(startNode({ ...copy, name: 'a' })).rejects.toMatchObject({ code: 'ERR_LOG_FOREIGN' })
    const again = await startNode({ ...copy, name: 'b' })
    expect(again.status()).toMatchObject({ name: 'b', keys, origin: expect.stringMatching(/^b\/1\//) })
    await again.put('key-1', 'newer')
    expect(await again.get('key-1')).toBe('newer')
  })

  it('works from a restored folder that no node has used yet', async () => {
    const node = await filled()
    const file = await backupFile(node.url)
    const second = await backupFile(await restored(file))
    const again = await startNode({
      name: 'b',
      cluster: 'other',
      dataDir: await restored(second, '--name', 'b', '--cluster', 'other'),
    })
    expect(again.status()).toMatchObject({ keys: node.status().keys })
  })

  it('preserves a cluster name that contains quotes from a settings file', async () => {
    const { url } = await startNode({ cluster: '"prod"' })
    const file = await backupFile(url)
    const restore = await run(['restore', file, newFolder()], { env: { HEARSAY_CLUSTER: '"prod"' } })
    expect(restore.stdout).toContain('of cluster "prod" to')
  })

  it('replaces an existing file only with --force, by one that only its owner can read, and leaves no part file', async () => {
    const node = await filled()
    const folder = newFolder()
    const file = join(folder, 'a.backup')
    writeFileSync(file, 'mine', { mode: 0o644 })
    expect(await run(['backup', node.url, file])).toEqual(ends(2, '--force'))
    expect(readFileSync(file, 'utf8')).toBe('mine')
    const nowhere = await run(['backup', 'ws://127.0.0.1:1', join(folder, 'b.backup'), '--timeout', '500'])
    expect(nowhere.code).toBe(3)
    expect(await run(['backup', '127.0.0.1:7070', join(folder, 'b.backup')])).toMatchObject({ code: 2 })
    expect(readdirSync(folder)).toEqual(['a.backup'])
    writeFileSync(`${file}.part`, '', { mode: 0o644 })
    expect(await run(['backup', node.url, file, '--force'])).toMatchObject({ code: 0 })
    if (process.platform !== 'win32') expect(statSync(file).mode & 0o777).toBe(0o600)
  })

  it.each(['-', '/dev/stdout'])('writes the bytes to %s and messages to standard error', async (target) => {
    const dataDir = await stoppedFolder()
    const program = start(['backup', dataDir, target])
    expect(await program.ended).toEqual(ends(0, /^backed up .* to standard output: [\d,]+ bytes\n$/))
    const file = join(newFolder(), 'a.backup')
    writeFileSync(file, program.stdout.bytes)
    const again = await startNode({ cluster: 'shop', dataDir: await restored(file) })
    expect(again.status().keys).toBe(KEYS)
  })

  it('fails if the reader closes the output, and refuses to write to a terminal', async () => {
    const node = await filled()
    const outputFails = Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })
    expect(await run(['backup', node.url, '-'], { outputFails })).toMatchObject({
      code: 1,
      stderr: 'hearsay: ERR_DISK_FAILED: cannot write: write EPIPE\n',
    })
    const shown = await run(['backup', node.url, '-'], { terminal: true })
    expect(shown.code).toBe(2)
    expect(shown.stdout).toBe('')
  })

  it('shows its progress on a terminal', async () => {
    const dataDir = await stoppedFolder()
    const file = join(newFolder(), 'a.backup')
    const made = await run(['backup', dataDir, file], { terminal: true })
    const back = await run(['restore', file, join(newFolder(), 'x')], { terminal: true })
    const seen = await run(['log', 'verify', dataDir], { terminal: true })
    for (const { code, stderr } of [made, back, seen]) {
      expect(code).toBe(0)
      expect(stderr).toEqual(expect.stringMatching(/read \d+ % of [\d,]+ bytes/))
    }
  })

  it('refuses a damaged log', async () => {
    const dataDir = await stoppedFolder()
    flipBit(join(dataDir, '00000001.log'), 300)
    expect(await run(['backup', dataDir, join(newFolder(), 'x')])).toEqual(ends(1, 'ERR_LOG_DAMAGED'))
  })

  it('reports quarantined entries that it does not contain', async () => {
    const dataDir = join(newFolder(), 'data')
    const options = { dataDir, cluster: 'shop', joinTimeoutMs: 100 }
    const node = await startNode(options)
    const other = await startNode({ name: 'b', cluster: 'shop', seeds: [node.url], dataDir: newFolder() })
    await expect.poll(() => node.members().length).toBe(2)
    await other.close()
    for (let i = 0; i < 50; i++) await node.put(`key-${i}`, i)
    await node.close()
    flipBit(join(dataDir, '00000001.log'), 'key-20')
    await run(['log', 'repair', dataDir])
    const missing = async (source: string): Promise<void> => {
      const file = join(newFolder(), 'a.backup')
      expect(await run(['backup', source, file])).toEqual(
        ends(0, /^hearsay: 29 entries .* are not in this backup\. .*\n$/m),
      )
      const { stdout } = await run(['backup', source, file, '--force', '--json'])
      expect(JSON.parse(stdout)).toMatchObject({ missing: 29 })
    }
    await missing(dataDir)
    // The other node may have seen deletes of the quarantined entries, and it is away.
    const again = await startNode(options)
    await missing(again.url)
    const exported = await run(['export', '--url', again.url])
    expect(exported.stderr).toContain('has not yet restored 29 entries')
  })
})

describe('hearsay restore', () => {
  it('warns exactly if the node has other members', async () => {
    const warningOf = async (file: string, ...flags: readonly string[]): Promise<string> =>
      (await run(['restore', file, join(newFolder(), 'new'), ...flags])).stderr
    const [a] = await startCluster('ab')
    const file = await backupFile(a.url)
    expect(await warningOf(file)).toMatch(/belongs to the cluster \S+ \(b\).*--seeds.* deletes .*--cluster/)
    expect(await warningOf(file, '--name', 'copy')).toContain('belongs to the cluster')
    expect(await warningOf(file, '--cluster', 'old')).toBe('')
    expect(await warningOf(await backupFile(), '--name', 'copy')).toBe('')
  })

  it('makes a new folder, and refuses a folder with other files', async () => {
    const file = await backupFile()
    const folder = newFolder()
    writeFileSync(join(folder, 'mine'), '')
    expect(await run(['restore', file, folder])).toEqual(ends(2, 'not empty'))
    expect(readdirSync(folder)).toEqual(['mine'])
    const result = await run(['restore', file, join(folder, 'a', 'b')])
    expect(result.stdout).toMatch(/^restored node a of cluster shop to .*: \d+ keys?, [\d,]+ bytes\n$/)
    expect(await run(['log', 'verify', join(folder, 'a', 'b')])).toMatchObject({ code: 0 })
  })

  it('leaves nothing behind after a stop signal, and works when repeated', async () => {
    const file = await backupFile()
    const top = newFolder()
    const folder = join(top, 'a', 'b')
    expect(await run(['restore', file, folder], { stopped: 'SIGINT' })).toEqual({ code: 130, stdout: '', stderr: '' })
    const stopping = new AbortController()
    // Restoring reads the file twice, and copies it the second time.
    const onProgress = (bytes: number, bytesAll: number): void => {
      if (bytes > bytesAll / 2) stopping.abort()
    }
    await expect(restoreFolder(file, folder, { signal: stopping.signal, onProgress })).rejects.toThrow()
    expect(stopping.signal.aborted).toBe(true)
    expect(readdirSync(top)).toEqual([])
    mkdirSync(folder, { recursive: true })
    expect(await run(['restore', file, folder], { stopped: 'SIGTERM' })).toMatchObject({ code: 143 })
    expect(readdirSync(folder)).toEqual([])
    expect(await run(['restore', file, folder])).toMatchObject({ code: 0 })
    expect(readdirSync(folder)).toEqual(['00000001.checkpoint'])
  })

  itNeeds('linux')('closes the backup when it is stopped', async () => {
    const file = await backupFile()
    const stopping = new AbortController()
    const onProgress = (bytes: number, bytesAll: number): void => {
      if (bytes > bytesAll / 2) stopping.abort()
    }
    await expect(restoreFolder(file, newFolder(), { signal: stopping.signal, onProgress })).rejects.toThrow()
    const descriptors = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`)
    const targets = await Promise.allSettled(descriptors.map((path) => readlink(path)))
    expect(targets).not.toContainEqual({ status: 'fulfilled', value: file })
  })

  it('accepts a folder with leftovers of a killed restore, and refuses one in use', async () => {
    const file = await backupFile()
    const folder = newFolder()
    const dead = { token: '0'.repeat(32), pid: 2 ** 30, bootId: '', startTime: '' }
    writeFileSync(join(folder, 'LOCK'), JSON.stringify(dead))
    writeFileSync(join(folder, 'checkpoint.tmp'), Buffer.alloc(readFileSync(file).length + 1_000, 1))
    expect(await run(['restore', file, folder])).toMatchObject({ code: 0, stderr: '' })
    expect(readdirSync(folder)).toEqual(['00000001.checkpoint'])
    expect(await run(['log', 'verify', folder])).toMatchObject({ code: 0 })
    const used = newFolder()
    const disk = await openFolder(used)
    const names = readdirSync(used)
    expect(await run(['restore', file, used])).toEqual(ends(1, /^hearsay: ERR_FOLDER_IN_USE: .*\n$/))
    expect(readdirSync(used)).toEqual(names)
    await new Promise<void>((resolve) => disk.close(() => resolve()))
    writeFileSync(join(used, 'file'), '')
    expect((await run(['restore', file, join(used, 'file')])).stderr).toMatch(
      /ERR_INVALID_ARGUMENT: .*file is not a folder\n/,
    )
  })

  it('refuses the name of another member, and invalid names', async () => {
    const [a] = await startCluster('ab')
    const file = await backupFile(a.url)
    for (const name of ['b', 'no name']) {
      const folder = join(newFolder(), 'x')
      expect(await run(['restore', file, folder, '--name', name])).toMatchObject({ code: 2 })
      expect(existsSync(folder) ? readdirSync(folder) : []).toEqual([])
    }
  })

  it('refuses a damaged file, a truncated file, and a file that is not a backup', async () => {
    const file = await backupFile()
    const bytes = readFileSync(file)
    const copy = join(newFolder(), 'x.backup')
    const folder = join(newFolder(), 'x')
    flipBit(file, 1_000)
    for (const [made, code] of [
      [readFileSync(file), 'ERR_LOG_DAMAGED'],
      [bytes.subarray(0, bytes.length - 40), 'ERR_LOG_DAMAGED'],
      [bytes.subarray(0, 2_000), 'ERR_LOG_DAMAGED'],
      [Buffer.from('{"key":1}\n'), 'ERR_LOG_FOREIGN'],
    ] as const) {
      writeFileSync(copy, made)
      // There is no hint line, because `hearsay log repair` is for folders.
      const { stderr } = await run(['restore', copy, folder])
      expect(stderr.replace(copy, 'COPY')).toMatch(new RegExp(`^hearsay: ${code}: COPY at offset .*\\n$`))
      expect(existsSync(folder)).toBe(false)
    }
  })
})

describe('the summary of a restore', () => {
  it.each(['backup', 'folder'])('counts each merged value of a %s as one key', async (source) => {
    const dataDir = newFolder()
    const node = await startNode({ dataDir })
    await node.put('plain', 'x'.repeat(100))
    await node.counter('visits').add(1)
    await node.ranking('scores').add('ada', 3)
    for (const name of ['a', 'b', 'c']) await node.map('cart').set(name, name.repeat(100))
    for (const name of ['a', 'b', 'c']) await node.set('tags').add(name)
    await node.set('emptied').add('a')
    await node.set('emptied').delete('a')
    await node.map('deleted').set('a', 1)
    await node.delete('deleted')
    await node.counter('reset').add(1)
    await node.delete('reset')
    await Promise.all(Array.from({ length: 300 }, (_, at) => node.set('hidden').add(`${at}`)))
    await node.delete('hidden')
    const file = await backupFile(node.url)
    await node.close()
    const { stdout } = await run(['restore', source === 'backup' ? file : dataDir, join(newFolder(), 'new'), '--json'])
    expect(JSON.parse(stdout).keys).toBe(5)
  })

  it('agrees with `status` while a deleted counter awaits garbage collection', async () => {
    const node = await startNode({ dataDir: newFolder() })
    await node.counter('deleted').add(1)
    await node.delete('deleted')
    const restored = await run(['restore', await backupFile(node.url), join(newFolder(), 'new'), '--json'])
    const status = await run(['status', '--json', '--url', node.url])
    expect(JSON.parse(restored.stdout)).toHaveProperty('keys', JSON.parse(status.stdout).keys)
  })
})
