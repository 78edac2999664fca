/**
 * At most one process holds a folder, and exactly one heir takes over the lock of a killed process. The holders are
 * real processes.
 */

import { once } from 'node:events'
import { copyFileSync, readdirSync, readFileSync, renameSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { openFolder } from '../../src/platform/disk.ts'
import { call } from '../support/disk-suite.ts'
import { spawnProgram } from '../support/programs.ts'
import { IS_WINDOWS, itNeeds } from '../support/system.ts'
import { newFolder } from './folders.ts'

/** The compiled module, for another process. */
const DISK_MODULE = new URL('../../dist/src/platform/disk.js', import.meta.url).href

/** Opens a folder on command, prints the result, and keeps running. */
const OPENER = `
  const { openFolder } = await import(process.argv[1])
  process.stdin.once('data', async () => {
    const answer = await openFolder(process.argv[2]).then(() => 'held', (error) => error.code)
    console.log(answer)
  })
  setInterval(() => undefined, 60_000)
  console.log('ready')
`

async function startOpener(folder: string): Promise<Subprocess> {
  const flags = ['--input-type=module', '-e', OPENER, DISK_MODULE, folder]
  const opener = spawnProgram(process.execPath, flags, { stdio: ['pipe', 'pipe', 'inherit'] })
  await opener.until(/^ready\n/)
  return opener
}

/** Tells the process to open the folder. Resolves with `held` or the code of the error. */
async function open(opener: Subprocess): Promise<string> {
  opener.write('open\n')
  const [, answer = ''] = await opener.until(/^ready\n(.*)\n/)
  return answer
}

/** Opens a folder as on the given system. Without `/proc/thread-self` a record names no thread. */
const THREAD = `
  const { parentPort, workerData: { module, folder, platform } } = require('node:worker_threads')
  Object.defineProperty(process, 'platform', { value: platform })
  const fs = require('node:fs')
  const { existsSync } = fs
  if (platform !== 'linux') fs.existsSync = (path) => !path.startsWith('/proc/') && existsSync(path)
  require('node:module').syncBuiltinESMExports()
  import(module)
    .then(({ openFolder }) => openFolder(folder))
    .then(() => 'held', (error) => error.code)
    .then((answer) => parentPort.postMessage(answer))
  setInterval(() => undefined, 60_000)
`

async function openInThread(folder: string, platform: string): Promise<{ thread: Worker; answer: string }> {
  const thread = new Worker(THREAD, { eval: true, workerData: { module: DISK_MODULE, folder, platform } })
  onTestFinished(async () => void (await thread.terminate()))
  const [answer] = await once(thread, 'message')
  return { thread, answer }
}

/** All files of the folder except liveness sockets. */
function namesIn(folder: string): string[] {
  return readdirSync(folder).filter((name) => !name.startsWith('LOCK.life.'))
}

/** Changes the lock so that the pid of its holder is invisible, as in another container. */
function hidePid(folder: string): void {
  const path = join(folder, 'LOCK')
  const record = JSON.parse(readFileSync(path, 'utf8')) as object
  writeFileSync(path, JSON.stringify({ ...record, pid: 2 ** 30, startTime: '1' }))
}

/** A process that holds the folder. */
async function startHolder(folder: string): Promise<Subprocess> {
  const opener = await startOpener(folder)
  expect(await open(opener)).toBe('held')
  return opener
}

/** Opens and closes the folder. Returns the record of its lock, which must be the only file meanwhile. */
async function takeOver(folder: string): Promise<string> {
  const disk = await openFolder(folder)
  const record = readFileSync(join(folder, 'LOCK'), 'utf8')
  expect(namesIn(folder)).toEqual(['LOCK'])
  expect(JSON.parse(record).pid).toEqual(process.pid)
  await call((done) => disk.close(done))
  expect(readdirSync(folder)).toEqual([])
  return record
}

describe('folder lock', () => {
  it('refuses a second open in the same process, and allows it after close', async () => {
    const folder = newFolder()
    const disk = await openFolder(folder)
    await expect(openFolder(folder)).rejects.toMatchObject({
      code: 'ERR_FOLDER_IN_USE',
      message: expect.stringMatching(new RegExp(`^This process \\(pid ${process.pid}\\) .*globalThis`)),
    })
    await call((done) => disk.close(done))
    await takeOver(folder)
  })

  it('refuses while another process holds the folder, and lets exactly one of several take over once it was killed', async () => {
    const folder = newFolder()
    const [holder, ...heirs] = await Promise.all([
      startHolder(folder),
      startOpener(folder),
      startOpener(folder),
      startOpener(folder),
    ])
    await expect(openFolder(folder)).rejects.toMatchObject({
      code: 'ERR_FOLDER_IN_USE',
      message: expect.stringContaining(`pid ${holder.child.pid}`),
    })
    await holder.kill()
    expect(namesIn(folder)).toEqual(['LOCK'])
    const answers = await Promise.all(heirs.map(open))
    expect(answers.toSorted()).toEqual(['ERR_FOLDER_IN_USE', 'ERR_FOLDER_IN_USE', 'held'])
    await Promise.all(heirs.map((heir) => heir.kill()))
    await takeOver(folder)
  })

  it.each([...new Set([process.platform, IS_WINDOWS ? 'win32' : 'darwin'])])(
    'refuses a thread while another thread holds the folder, and takes over once that thread has ended, on %s',
    async (platform) => {
      const folder = newFolder()
      const first = await openInThread(folder, platform)
      expect(first.answer).toBe('held')
      expect((await openInThread(folder, platform)).answer).toBe('ERR_FOLDER_IN_USE')
      await first.thread.terminate()
      expect((await openInThread(folder, platform)).answer).toBe('held')
    },
  )

  itNeeds('linux')('gives the folder of an ended thread to another process', async () => {
    const folder = newFolder()
    const [{ thread }, early, late] = await Promise.all([
      openInThread(folder, 'linux'),
      startOpener(folder),
      startOpener(folder),
    ])
    expect(await open(early)).toBe('ERR_FOLDER_IN_USE')
    await thread.terminate()
    expect(await open(late)).toBe('held')
  })

  it('refuses also after a cleaner has deleted all files of the lock', async () => {
    const folder = newFolder()
    const opener = await startHolder(folder)
    for (const name of readdirSync(folder)) unlinkSync(join(folder, name))
    await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
    expect(readdirSync(folder)).toEqual([])
    await opener.kill()
    await takeOver(folder)
  })

  it('opens a copy of a folder in use, with the files of its lock', async () => {
    const folder = newFolder()
    const disk = await openFolder(folder)
    const copy = newFolder()
    copyFileSync(join(folder, 'LOCK'), join(copy, 'LOCK'))
    const copied = await openFolder(copy)
    await call((done) => copied.close(done))
    await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
    await call((done) => disk.close(done))
  })

  itNeeds('movableFolders')(
    'keeps a process whose folder was moved away from the folder that has its name now',
    async () => {
      const top = newFolder()
      const [folder, moved] = [join(top, 'data'), join(top, 'moved')]
      const disk = await openFolder(folder)
      renameSync(folder, moved)
      await expect(openFolder(moved)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
      const other = await openFolder(folder)
      const before = readdirSync(folder)
      await expect(call((done) => disk.open('00000002.log', true, done))).rejects.toMatchObject({ code: 'ENOENT' })
      await call((done) => disk.close(done))
      expect(readdirSync(folder)).toEqual(before)
      await call((done) => other.close(done))
    },
  )

  itNeeds('linux')('takes over from another boot, a reused pid, and an unreadable record', async () => {
    const folder = newFolder()
    const record = JSON.parse(await takeOver(folder)) as object
    const stale = [{ bootId: 'other' }, { startTime: '1' }].map((change) => JSON.stringify({ ...record, ...change }))
    for (const text of [...stale, '', '{"']) {
      writeFileSync(join(folder, 'LOCK'), text)
      await takeOver(folder)
    }
  })

  it('takes over from an heir that died half way, and removes its files', async () => {
    const folder = newFolder()
    const dead = (token: string): string =>
      JSON.stringify({ token: token.repeat(32), pid: process.pid, bootId: 'other', startTime: '1' })
    writeFileSync(join(folder, 'LOCK'), dead('a'))
    writeFileSync(join(folder, `LOCK.${'a'.repeat(32)}`), dead('b'))
    writeFileSync(join(folder, `LOCK.new.${'b'.repeat(32)}`), dead('b'))
    writeFileSync(join(folder, `LOCK.${'c'.repeat(32)}`), dead('d'))
    await takeOver(folder)
  })

  it('leaves the lock to a living heir that has not finished', async () => {
    const folder = newFolder()
    const alive = JSON.stringify({ ...JSON.parse(await takeOver(folder)), fd: undefined, hasPipe: undefined })
    const token = 'a'.repeat(32)
    writeFileSync(join(folder, 'LOCK'), JSON.stringify({ token, pid: 1, bootId: 'other', startTime: '1' }))
    writeFileSync(join(folder, `LOCK.${token}`), alive)
    await expect(openFolder(folder)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
    expect(readdirSync(folder).toSorted()).toEqual(['LOCK', `LOCK.${token}`])
  })

  itNeeds('linux')('recognises a living holder in another container, and takes over once that was killed', async () => {
    const top = newFolder()
    // Longer than the path of a socket may be.
    const folder = join(top, 'long'.repeat(30))
    const opener = await startHolder(folder)
    hidePid(folder)
    // A busy or stopped process is still alive.
    opener.pause()
    await expect(openFolder(folder)).rejects.toMatchObject({
      code: 'ERR_FOLDER_IN_USE',
      message: expect.stringContaining('another container'),
    })
    await opener.kill()
    const disk = await openFolder(folder)
    expect(readdirSync(folder)).toHaveLength(2)
    await call((done) => disk.close(done))
    expect(readdirSync(folder)).toEqual([])
  })
})
