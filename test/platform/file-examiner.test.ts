/** A real folder reports the loss of a file only with proof, whatever happens to its path. */

import fs, { linkSync, mkdirSync, renameSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { FileState } from '../../src/core/ports.ts'
import { FileExaminer } from '../../src/platform/file-examiner.ts'
import { itNeeds } from '../support/system.ts'
import { newFolder } from './folders.ts'

/** The folder `old/data` with one file. The examiner reaches it through `via`, which may be a link to `old`. */
function examined(via: 'old' | 'current' = 'old') {
  const root = newFolder()
  const at = (...names: string[]): string => join(root, ...names)
  mkdirSync(at('old', 'data'), { recursive: true })
  if (via === 'current') symlinkSync('old', at('current'))
  const path = at('old', 'data', 'log')
  writeFileSync(path, 'abc')
  const examiner = new FileExaminer(at(via, 'data'), fs.statSync(at(via, 'data'), { bigint: true }))
  onTestFinished(() => examiner.close())
  onTestFinished(() => void vi.restoreAllMocks())
  const expected = { name: 'log', bytes: 3, marks: [{ offset: 1, value: 98 }] }
  return { at, path, state: () => new Promise<FileState>((resolve) => examiner.examine(expected, resolve)) }
}

function failure(code: string): Error {
  return Object.assign(new Error(code), { code })
}

describe('a file is not reported as lost', () => {
  itNeeds('linux')('after a parent of its folder was renamed', async () => {
    const { at, state } = examined()
    renameSync(at('old'), at('new'))
    expect(await state()).toBe('unknown')
  })

  itNeeds('linux')('after a link on its path was switched to another folder', async () => {
    const { at, state } = examined('current')
    expect(await state()).toBe('intact')
    mkdirSync(at('new', 'data'), { recursive: true })
    writeFileSync(at('new', 'data', 'log'), '')
    unlinkSync(at('current'))
    symlinkSync('new', at('current'))
    expect(await state()).toBe('unknown')
  })

  it('if its path was missing for just a moment', async () => {
    const { state } = examined()
    vi.spyOn(fs.promises, 'stat').mockRejectedValueOnce(failure('ENOENT'))
    expect(await state()).toBe('intact')
  })

  it('after it was replaced by a hard link to itself', async () => {
    const { at, path, state } = examined()
    linkSync(path, at('backup'))
    unlinkSync(path)
    linkSync(at('backup'), path)
    expect(await state()).toBe('intact')
  })

  it('if the file system reports its size late', async () => {
    const { state } = examined()
    const { stat } = fs.promises
    const late = async (...given: Parameters<typeof stat>) => Object.assign((await stat(...given))!, { size: 0 })
    vi.spyOn(fs.promises, 'stat').mockImplementation(late)
    expect(await state()).toBe('intact')
  })

  it.each(['EIO', 'EACCES', 'EMFILE', 'ESTALE'])('if opening it fails with %s', async (code) => {
    const { state } = examined()
    vi.spyOn(fs.promises, 'open').mockRejectedValue(failure(code))
    expect(await state()).toBe('unknown')
  })
})

describe('a file is reported as lost', () => {
  itNeeds('deletedFolders')('after its folder was deleted, even if a new one has the same path', async () => {
    const { at, state } = examined()
    rmSync(at('old', 'data'), { recursive: true })
    mkdirSync(at('old', 'data'))
    expect(await state()).toBe('missing')
  })

  it('if an empty file of another user has replaced it', async () => {
    const { path, state } = examined()
    writeFileSync(path, '')
    vi.spyOn(fs.promises, 'open').mockRejectedValue(failure('EACCES'))
    expect(await state()).toBe('truncated')
  })

  it('if a folder has replaced it', async () => {
    const { path, state } = examined()
    unlinkSync(path)
    mkdirSync(path)
    expect(await state()).toBe('missing')
  })
})
