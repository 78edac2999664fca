/**
 * The lock of a folder works on disks that refuse something. On a full disk it uses the room of the log's reserve, but
 * never that of a running node. On a network file system without hard links it still admits one process.
 */

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { RESERVE_NAME } from '../../src/core/ports.ts'
import { openFolder } from '../../src/platform/disk.ts'
import { call } from '../support/disk-suite.ts'
import { newFolder } from './folders.ts'

/** The folder on the full disk. Only the reserve can make room there. */
const full = vi.hoisted(() => ({ folder: '', code: 'ENOSPC', hasReserve: true }))
const links = vi.hoisted(() => ({ code: '' }))

vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof import('node:fs')>()
  const write: typeof real.writeFileSync = (path, ...rest) => {
    const isHere = full.folder !== '' && String(path).startsWith(full.folder)
    if (isHere && (!full.hasReserve || real.existsSync(join(full.folder, 'reserve')))) {
      throw Object.assign(new Error(`${full.code}: no room, write`), { code: full.code })
    }
    real.writeFileSync(path, ...rest)
  }
  const link: typeof real.linkSync = (from, to) => {
    if (links.code !== '') throw Object.assign(new Error(`${links.code}: not supported, link`), { code: links.code })
    real.linkSync(from, to)
  }
  return { ...real, writeFileSync: write, linkSync: link }
})

function folderWithReserve(): string {
  const folder = newFolder()
  writeFileSync(join(folder, RESERVE_NAME), 'room')
  return folder
}

// EDQUOT: the user has reached the disk quota.
it.each(['ENOSPC', 'EDQUOT'])('opens by freeing the reserve after %s', async (code) => {
  const folder = folderWithReserve()
  Object.assign(full, { folder, code })
  const disk = await openFolder(folder)
  expect(existsSync(join(folder, RESERVE_NAME))).toBe(false)
  await call((done) => disk.close(done))
})

it.each(['ENOSPC', 'EDQUOT'])('is reported as full without a reserve after %s', async (code) => {
  const folder = newFolder()
  Object.assign(full, { folder, code, hasReserve: false })
  await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_DISK_FULL' })
  full.hasReserve = true
})

it('is refused while a node runs there, and that node keeps its reserve', async () => {
  const folder = folderWithReserve()
  full.folder = ''
  const disk = await openFolder(folder)
  full.folder = folder
  await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
  expect(existsSync(join(folder, RESERVE_NAME))).toBe(true)
  await call((done) => disk.close(done))
})

it.each(['ENOTSUP', 'EPERM'])(
  'admits one process if hard links fail with %s, and takes over a dead lock',
  async (code) => {
    Object.assign(full, { folder: '' })
    links.code = code
    onTestFinished(() => void Object.assign(links, { code: '' }))
    const folder = newFolder()
    writeFileSync(join(folder, 'LOCK'), '{"')
    const answers = await Promise.allSettled([openFolder(folder), openFolder(folder)])
    expect(answers.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
    expect(JSON.parse(readFileSync(join(folder, 'LOCK'), 'utf8'))).toMatchObject({ pid: process.pid })
    for (const answer of answers) {
      if (answer.status === 'rejected') expect(answer.reason).toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
      else await call((done) => answer.value.close(done))
    }
    expect(readdirSync(folder)).toEqual([])
  },
)
