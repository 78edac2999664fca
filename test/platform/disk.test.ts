/**
 * A real folder passes the common suite of all disks. Only its owner can read it, and errors of the system keep their
 * codes.
 */

import fs, {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { DiskFile } from '../../src/core/ports.ts'
import { openFolder } from '../../src/platform/disk.ts'
import { call, diskSuite, listNames, openFile } from '../support/disk-suite.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'
import { newFolder } from './folders.ts'

describe.each([false, true])('if each write is synced: %s', (syncsEach) => {
  diskSuite(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
    return {
      open: () => openFolder(folder, () => syncsEach),
      remove: async () => rmSync(folder, { recursive: true, force: true }),
    }
  })
})

/** Number of sync calls to the system while `use` runs. */
async function syncsOf(use: () => Promise<void>): Promise<number> {
  const { fdatasync } = fs
  let count = 0
  fs.fdatasync = Object.assign((fd: number, done: fs.NoParamCallback) => {
    count++
    fdatasync(fd, done)
  }, fdatasync)
  syncBuiltinESMExports()
  await use()
  fs.fdatasync = fdatasync
  syncBuiltinESMExports()
  return count
}

/** Reads the flags of the open file from the kernel: each write is synced before it returns. */
function areWritesSynced(path: string): boolean {
  const fd = fs.readdirSync('/proc/self/fd').find((name) => {
    const link = `/proc/self/fd/${name}`
    return existsSync(link) && fs.readlinkSync(link) === path
  })
  const flags = /flags:\s*(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'))?.[1] ?? ''
  return (Number.parseInt(flags, 8) & fs.constants.O_DSYNC) !== 0
}

describe('the disk of a real folder', () => {
  itNeeds('modes')('creates the folder for its owner only', async () => {
    const folder = join(newFolder(), 'a', 'b')
    const disk = await openFolder(folder)
    expect(statSync(folder).mode & 0o777).toBe(0o700)
    await call((done) => disk.close(done))
  })

  itNeeds('promptDeletion')('reports within a second that a file in use was deleted', async () => {
    const folder = newFolder()
    const disk = await openFolder(folder)
    const file = await openFile(disk, 'log', true)
    unlinkSync(join(folder, 'log'))
    const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 1_100)
    onTestFinished(() => void now.mockRestore())
    await expect(call((done) => file.sync(done))).rejects.toMatchObject({ code: 'ENOENT' })
    await call((done) => file.close(done))
    await call((done) => disk.close(done))
  })

  itNeeds('promptDeletion')(
    'does not report a file as deleted when only another hard link to it is removed',
    async () => {
      const folder = newFolder()
      const disk = await openFolder(folder)
      writeFileSync(join(folder, 'log'), '')
      fs.linkSync(join(folder, 'log'), join(folder, 'kept'))
      const file = await openFile(disk, 'log', false)
      unlinkSync(join(folder, 'kept'))
      const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 1_100)
      onTestFinished(() => void now.mockRestore())
      await call((done) => file.sync(done))
      fs.linkSync(join(folder, 'log'), join(folder, 'kept'))
      const again = await openFile(disk, 'log', false)
      unlinkSync(join(folder, 'log'))
      now.mockReturnValue(performance.now() + 2_200)
      await expect(call((done) => again.sync(done))).rejects.toMatchObject({ code: 'ENOENT' })
      for (const handle of [file, again]) await call((done) => handle.close(done))
      await call((done) => disk.close(done))
    },
  )

  itNeeds('linux')('syncs with each write for selected files, and on request for others', async () => {
    const folder = newFolder()
    const disk = await openFolder(folder, (name) => name === 'each')
    const [each, other] = [await openFile(disk, 'each', true), await openFile(disk, 'other', true)]
    expect(areWritesSynced(join(folder, 'each'))).toBe(true)
    expect(areWritesSynced(join(folder, 'other'))).toBe(false)
    const write = (file: DiskFile): Promise<void> => call((done) => file.write(0, [Buffer.from('x')], done))
    const sync = (file: DiskFile): Promise<void> => call((done) => file.sync(done))
    // The system may still hold writes of an earlier process in memory.
    expect(await syncsOf(() => sync(each))).toBe(1)
    const writeAndSync = async (file: DiskFile): Promise<void> => {
      await write(file)
      await sync(file)
    }
    expect(await syncsOf(() => writeAndSync(each))).toBe(0)
    expect(await syncsOf(() => writeAndSync(other))).toBe(1)
    expect(await syncsOf(() => writeAndSync(other))).toBe(1)
    await call((done) => each.truncate(0, done))
    expect(await syncsOf(() => writeAndSync(each))).toBe(1)
    expect(await syncsOf(() => writeAndSync(each))).toBe(0)
    for (const file of [each, other]) await call((done) => file.close(done))
    await call((done) => disk.close(done))
  })

  it('does not list its own lock, and removes it on close', async () => {
    const folder = newFolder()
    const disk = await openFolder(folder)
    expect(existsSync(join(folder, 'LOCK'))).toBe(true)
    expect(await listNames(disk)).toEqual([])
    await call((done) => disk.close(done))
    expect(existsSync(join(folder, 'LOCK'))).toBe(false)
  })

  // /dev/full answers every write like a full disk.
  itNeeds('linux')('fails with ENOSPC on a full disk', async () => {
    const disk = await openFolder(newFolder())
    const full = await openFile(disk, '../../../../../../../../dev/full', false)
    const [one, two] = [Buffer.from('x'), Buffer.from('y')]
    await expect(call((done) => full.write(0, [one], done))).rejects.toMatchObject({ code: 'ENOSPC' })
    await expect(call((done) => full.write(0, [one, two], done))).rejects.toMatchObject({ code: 'ENOSPC' })
    await call((done) => full.close(done))
    await call((done) => disk.close(done))
  })

  it('names the unusable folder and the cause', async () => {
    const file = join(newFolder(), 'file')
    writeFileSync(file, '')
    const cause = IS_WINDOWS ? /ENOTDIR|ENOENT/ : /ENOTDIR|EEXIST/
    for (const path of [file, join(file, 'below')]) {
      const error = await openFolder(path).catch((failed: unknown) => failed)
      expect(error).toMatchObject({ code: 'ERR_FOLDER_UNUSABLE', message: expect.stringContaining(path) })
      expect(error).toMatchObject({ message: expect.stringMatching(cause) })
    }
  })

  it('reports a lock that is not a file', async () => {
    const folder = newFolder()
    mkdirSync(join(folder, 'LOCK'))
    await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_FOLDER_UNUSABLE' })
  })
})
