/**
 * `hearsay log` on folders of real nodes: its output, the damage that it finds, and a node that starts after a repair.
 */

import { copyFileSync, readdirSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { inspectLog } from '../../src/node/log-tools.ts'
import { newFolder } from '../platform/folders.ts'
import { ends, prints, run, startNode } from './command.ts'
import { flipBit } from './damage.ts'

/** A checkpoint would save little on such values, so the log keeps all its segments. */
const LONG_VALUE_BYTES = 900

/** Makes a folder in which a node named `a` has written this many keys and stopped. */
async function writtenFolder(keys: number, valueBytes = 48): Promise<string> {
  const dataDir = join(newFolder(), 'data')
  const node = await startNode({ cluster: 'shop', dataDir, segmentBytesMax: 4_096, fsync: 'never' })
  for (let i = 0; i < keys; i++) await node.put(`key-${i}`, `value-${i}`.padEnd(valueBytes))
  await node.close()
  return dataDir
}

function segmentsIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => /^\d{8}\.log$/.test(name))
    .sort()
}

describe('hearsay log inspect', () => {
  it('shows the owner of the log, its contents and its live part', async () => {
    const folder = await writtenFolder(50, LONG_VALUE_BYTES)
    const { code, stdout } = await run(['log', 'inspect', folder])
    expect(code).toBe(0)
    expect(stdout).toMatch(/^owner +node a of cluster shop$/m)
    expect(stdout).toMatch(/^keys +50$/m)
    expect(stdout).toMatch(/^first version +\d{4}-\d\d-\d\d [\d:.]+ UTC by a\/1\//m)
    expect(stdout).toMatch(/^torn tail +none$/m)
    expect(stdout).toMatch(/^00000001\.log +[\d,]+ +\d+$/m)
    expect(stdout).toMatch(/^write +50$/m)
    const found = JSON.parse((await run(['log', 'inspect', folder, '--json'])).stdout)
    expect(found).toMatchObject({
      cluster: 'shop',
      name: 'a',
      keys: 50,
      damageCount: 0,
      kinds: { write: 50, origin: 1 },
    })
    expect(found.liveBytes).toBeGreaterThan(50 * 'key-10value-10'.length)
    expect(found.liveBytes + found.deadBytes).toBe(found.bytes)
    expect(found.first.time).toBeLessThan(found.last.time)
  })

  it('starts again if a checkpoint replaces the files that it reads', async () => {
    const folder = await writtenFolder(200, LONG_VALUE_BYTES)
    const backup = join(newFolder(), 'a.backup')
    await run(['backup', folder, backup])
    let isThere = false
    const onProgress = (bytes: number, bytesAll: number): void => {
      // This is the second pass over the log.
      if (isThere || bytes === 0 || bytes <= bytesAll / 2) return
      isThere = true
      copyFileSync(backup, join(folder, '00000001.checkpoint'))
      for (const name of segmentsIn(folder)) unlinkSync(join(folder, name))
    }
    const { files } = await inspectLog(folder, { onProgress })
    expect(isThere).toBe(true)
    expect(files.map(({ name }) => name)).toEqual(['00000001.checkpoint'])
  })

  it('reads a folder that a node uses, and changes nothing; a repair refuses it', async () => {
    const dataDir = join(newFolder(), 'data')
    const node = await startNode({ dataDir, cluster: 'shop' })
    await node.put('k', 'v')
    const before = readdirSync(dataDir)
    for (const what of ['inspect', 'verify']) expect(await run(['log', what, dataDir])).toMatchObject({ code: 0 })
    expect(await run(['log', 'repair', dataDir])).toEqual(
      ends(1, /ERR_FOLDER_IN_USE: .*\n {2}hint: stop the node that uses/),
    )
    expect(readdirSync(dataDir)).toEqual(before)
  })
})

describe('hearsay log verify', () => {
  it('reports an intact log in one line, and a repair does nothing to it', async () => {
    const folder = await writtenFolder(20)
    const before = readdirSync(folder)
    expect(await run(['log', 'verify', folder])).toEqual(
      prints(expect.stringMatching(/^intact: 1 segment, [\d,]+ bytes\n$/)),
    )
    expect(await run(['log', 'repair', folder])).toEqual(prints(expect.stringMatching(/^nothing to repair/)))
    expect(readdirSync(folder)).toEqual(before)
  })

  it('does not count an incomplete last write as damage', async () => {
    const folder = await writtenFolder(20)
    const bytes = readFileSync(join(folder, '00000001.log'))
    writeFileSync(join(folder, '00000001.log'), bytes.subarray(0, bytes.length - 3))
    const { code, stdout } = await run(['log', 'verify', folder])
    expect(code).toBe(0)
    expect(stdout).toMatch(/intact: .*; the last write is incomplete, \d+ bytes in 00000001\.log at offset \d+/)
  })

  it('names a file that the next start removes', async () => {
    const folder = await writtenFolder(20)
    writeFileSync(join(folder, '00000002.log'), '')
    const { code, stdout } = await run(['log', 'verify', folder])
    expect(code).toBe(0)
    expect(stdout).toEqual(
      expect.stringMatching(/^intact: .*; 00000002\.log, 0 bytes, is not used: the next start removes it\n$/),
    )
  })

  it('lists quarantined files, and shows which of them you can delete', async () => {
    const folder = await writtenFolder(20)
    writeFileSync(join(folder, 'set-aside-00000002.log-90'), 'x'.repeat(1_234))
    writeFileSync(join(folder, 'salvaged-00000002.log-90'), 'x')
    writeFileSync(join(folder, 'unread-00000001.log-90'), 'x')
    const { code, stdout } = await run(['log', 'verify', folder])
    expect(code).toBe(0)
    expect(stdout.split('\n').slice(1)).toEqual([
      'salvaged-00000002.log-90, 1 byte: all of its records are back in the log; you can delete the file',
      'set-aside-00000002.log-90, 1,234 bytes: quarantined; a node will put its intact records back into the log',
      'unread-00000001.log-90, 1 byte: its intact records are back in the log; keep the file if entries are missing',
      '',
    ])
    for (const what of ['verify', 'inspect']) {
      expect(JSON.parse((await run(['log', what, folder, '--json'])).stdout).aside).toEqual([
        { name: 'salvaged-00000002.log-90', bytes: 1, takenBack: true, unread: false },
        { name: 'set-aside-00000002.log-90', bytes: 1_234, takenBack: false, unread: false },
        { name: 'unread-00000001.log-90', bytes: 1, takenBack: true, unread: true },
      ])
    }
    expect((await run(['log', 'inspect', folder])).stdout).toMatch(/^set-aside-\S+ +1,234 +quarantined; .*$/m)
  })

  it('lists each damaged range, and exits with 1', async () => {
    const folder = await writtenFolder(200, LONG_VALUE_BYTES)
    expect(segmentsIn(folder).length).toBeGreaterThan(2)
    flipBit(join(folder, '00000001.log'), 500)
    flipBit(join(folder, '00000002.log'), 700)
    const { code, stdout } = await run(['log', 'verify', folder])
    expect(code).toBe(1)
    expect(stdout).toMatch(/^00000001\.log at offset \d+, \d+ bytes: not a record\n00000002\.log at offset \d+, .*\n$/)
    const found = JSON.parse((await run(['log', 'verify', folder, '--json'])).stdout)
    expect(found).toMatchObject({ whole: false, damageCount: 2, damage: [{ file: '00000001.log' }, {}] })
  })

  it('refuses a path without a log', async () => {
    const folder = newFolder()
    expect(await run(['log', 'verify', folder])).toEqual(ends(2, 'holds no log'))
  })
})

describe('hearsay log repair', () => {
  it('quarantines damage, deletes nothing, and leaves a log from which a node starts', async () => {
    const folder = await writtenFolder(200, LONG_VALUE_BYTES)
    const before = segmentsIn(folder).reduce((sum, name) => sum + readFileSync(join(folder, name)).length, 0)
    flipBit(join(folder, '00000002.log'), 900)
    const { code, stdout } = await run(['log', 'repair', folder])
    expect(code).toBe(0)
    expect(stdout).toMatch(
      /^quarantined 00000002\.log from offset \d+ on as set-aside-00000002\.log-\d+: .* with \d+ valid records?$/m,
    )
    expect(stdout).toMatch(/^quarantined 00000003\.log as set-aside-00000003\.log-0: /m)
    expect(await run(['log', 'verify', folder])).toMatchObject({ code: 0 })
    const after = readdirSync(folder).filter((name) => name.includes('.log'))
    expect(after.reduce((sum, name) => sum + readFileSync(join(folder, name)).length, 0)).toBe(before)
    const node = await startNode({ dataDir: folder, cluster: 'shop' })
    // The node has no other members to ask, so it salvages the intact records at once. Only the damaged entry is lost.
    await expect.poll(() => node.status().keys).toBe(199)
    expect(await node.get('key-199')).toBe('value-199'.padEnd(LONG_VALUE_BYTES))
  })

  it('reports how many entries a node will salvage if the valid prefix is empty', async () => {
    const folder = await writtenFolder(20)
    // This byte is in the header.
    flipBit(join(folder, '00000001.log'), 16)
    expect(await run(['log', 'repair', folder])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('no log is left: a node that starts here salvages 20 entries'),
    })
    for (const what of ['verify', 'inspect', 'repair']) {
      expect(await run(['log', what, folder])).toEqual(ends(2, '20 quarantined entries'))
    }
    const node = await startNode({ dataDir: folder, cluster: 'shop' })
    await expect.poll(() => node.status().keys).toBe(20)
  })

  it('refuses files that are not a hearsay log', async () => {
    const folder = newFolder()
    writeFileSync(join(folder, '00000001.log'), 'GET / HTTP/1.1\n'.repeat(100))
    expect(await run(['log', 'repair', folder])).toEqual(ends(1, 'ERR_LOG_FOREIGN'))
    expect(readdirSync(folder)).toEqual(['00000001.log'])
  })
})
