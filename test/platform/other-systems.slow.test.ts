/**
 * Locks, devices and files keep their promises on Windows and macOS. On Linux these tests run against an imitation of
 * those systems, and there against the real thing.
 */

import { readdirSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { startNode } from '../support/nodes.ts'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import { flagsLike, itLike, itNeeds } from '../support/system.ts'

const built = (path: string): string => JSON.stringify(new URL(`../../dist/src/${path}`, import.meta.url).href)

const HOLD_FOLDER = `
  const { openFolder } = await import(${built('platform/disk.js')})
  console.log(await openFolder('data').then(() => 'held', (error) => error.code))
  setInterval(() => undefined, 60_000)`

/** Begins a program in which `device(name)` opens a device without a connection. */
const withDevices = async (): Promise<string> => `
  const { connect } = await import(${built('library/client.js')})
  const { offline } = await import(${built('library/offline.js')})
  const kv = connect('ws://127.0.0.1:${(await freePorts(1))[0]}')
  const device = (name) => offline(kv, { name, folder: 'devices' }).ready`

describe.each(['win32', 'darwin'] as const)('on %s', (platform) => {
  const it = itLike(platform)
  const start = (cwd: string, ...words: string[]): Subprocess =>
    spawnProgram(process.execPath, [...flagsLike(platform), ...words], { cwd, mergesOutput: true })
  const startScript = (cwd: string, script: string): Subprocess => start(cwd, '--input-type=module', '-e', script)
  const answerOf = async (program: Subprocess): Promise<string> => (await program.until(/^.*(?=\n)/))[0]

  it('a living holder keeps its folder', async () => {
    const folder = scratchFolder()
    expect(await answerOf(startScript(folder, HOLD_FOLDER))).toBe('held')
    expect(await answerOf(startScript(folder, HOLD_FOLDER))).toBe('ERR_FOLDER_IN_USE')
  })

  it('a living holder keeps its folder after a cleaner has deleted the lock', async () => {
    const folder = scratchFolder()
    expect(await answerOf(startScript(folder, HOLD_FOLDER))).toBe('held')
    unlinkSync(join(folder, 'data/LOCK'))
    expect(await answerOf(startScript(folder, HOLD_FOLDER))).toBe('ERR_FOLDER_IN_USE')
  })

  it('the lock of a dead process is taken over although another program has its pid', async () => {
    const folder = scratchFolder()
    const holder = startScript(folder, HOLD_FOLDER)
    expect(await answerOf(holder)).toBe('held')
    await holder.kill()
    const lock = join(folder, 'data/LOCK')
    // `ps` tells start times in seconds, so the other program must be older than this test.
    writeFileSync(lock, JSON.stringify({ ...JSON.parse(readFileSync(lock, 'utf8')), pid: process.ppid }))
    expect(await answerOf(startScript(folder, HOLD_FOLDER))).toBe('held')
  })

  it('backup and export write their files, and replace them', async () => {
    const { url } = await startNode()
    const folder = scratchFolder()
    for (const name of ['all.backup', 'all.jsonl']) writeFileSync(join(folder, name), 'old')
    const backup = start(folder, PROGRAM, 'backup', url, 'all.backup', '--force')
    const exported = start(folder, PROGRAM, 'export', '--url', url, '--out', 'all.jsonl', '--force')
    expect(await Promise.all([backup.ended, exported.ended])).toMatchObject([{ code: 0 }, { code: 0 }])
    expect(readdirSync(folder).toSorted()).toEqual(['all.backup', 'all.jsonl'])
    expect(readFileSync(join(folder, 'all.jsonl'), 'utf8')).toBe('')
  })

  it('a node of a local cluster resumes in a folder whose name is not ASCII', async () => {
    const script = `
      const { startCluster } = await import(${built('library/local.js')})
      const cluster = await startCluster({ nodes: 1, dir: 'José' })
      await cluster.pause('n1')
      await cluster.resume('n1')
      await cluster.connect('n1').put('k', 1)
      await cluster.close()
      console.log('resumed')`
    expect(await answerOf(startScript(scratchFolder(), script))).toBe('resumed')
  })

  it('devices keep their changes apart, whatever their names are', async () => {
    const names = ['Ada', 'ada', 'ADA', 'a*', 'a', 'a.', 'nul', 'COM1.x']
    const script = `${await withDevices()}
      const names = ${JSON.stringify(names)}
      for (const name of names) {
        const notes = await device(name)
        await notes.set(name, 1)
        await notes.close()
      }
      const again = await Promise.all(names.map(device))
      console.log(JSON.stringify(again.map((notes) => [...notes.keys()])))`
    const folder = scratchFolder()
    expect(await answerOf(startScript(folder, script))).toBe(JSON.stringify(names.map((name) => [name])))
    const folders = readdirSync(join(folder, 'devices'))
    expect(new Set(folders.map((name) => name.toLowerCase())).size).toBe(names.length)
    if (platform === 'win32') expect(folders.filter((name) => /\*|\.$|^nul$|^COM1\./.test(name))).toEqual([])
  })

  it('a device finds its store after the one with a similar name was wiped', async () => {
    const script = `${await withDevices()}
      const first = await device('Ada')
      const second = await device('ada')
      await second.set('mine', 1)
      await second.close()
      await first.wipe()
      console.log((await device('ada')).get('mine'))`
    expect(await answerOf(startScript(scratchFolder(), script))).toBe('1')
  })
})

itNeeds('windows')('restore and doctor report a drive that does not exist', async () => {
  const { url } = await startNode()
  const cwd = scratchFolder()
  const codeOf = async (...words: string[]): Promise<number | null> =>
    (await spawnProgram(process.execPath, [PROGRAM, ...words], { cwd }).ended).code
  expect(await codeOf('backup', url, 'all.backup')).toBe(0)
  expect(await codeOf('restore', 'all.backup', 'B:\\data')).toBeGreaterThan(0)
  expect(await codeOf('doctor', '--url', url, '--listen', '127.0.0.1:0', '--data-dir', 'B:\\data')).toBeGreaterThan(0)
})
