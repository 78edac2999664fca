/** What a test needs from the operating system. A test whose need is not met is skipped, and the report gives the reason. */

import { spawnSync } from 'node:child_process'
import {
  closeSync,
  fstatSync,
  lstatSync,
  mkdtempDisposableSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, type TestAPI } from 'vitest'

export const IS_WINDOWS: boolean = process.platform === 'win32'

interface Need {
  readonly reason: string
  isMet(): boolean
}

export type NeedName =
  | 'linux'
  | 'windows'
  | 'signals'
  | 'shell'
  | 'modes'
  | 'devices'
  | 'anyNames'
  | 'movableFolders'
  | 'promptDeletion'
  | 'deletedFolders'
  | 'symlinks'
  | 'terminal'
  | 'faketime'
  | 'tar'
  | 'noWine'

const NEEDS: Readonly<Record<NeedName, Need>> = {
  linux: { reason: 'needs Linux', isMet: () => process.platform === 'linux' },
  windows: { reason: 'needs Windows', isMet: () => IS_WINDOWS },
  signals: { reason: 'needs POSIX signals: Windows can only kill another process', isMet: () => !IS_WINDOWS },
  shell: { reason: 'needs a POSIX shell and its tools', isMet: () => !IS_WINDOWS },
  modes: { reason: 'needs POSIX file modes', isMet: () => !IS_WINDOWS },
  devices: { reason: 'needs /dev and named pipes in the file system', isMet: () => !IS_WINDOWS },
  anyNames: { reason: 'Windows allows no control character in a file name', isMet: () => !IS_WINDOWS },
  movableFolders: { reason: 'Windows may refuse to move a folder that is in use', isMet: () => !IS_WINDOWS },
  promptDeletion: { reason: 'this file system postpones the deletion of an open file', isMet: deletesOpenFiles },
  deletedFolders: {
    reason: 'needs Linux, which tells a deleted folder from a moved one',
    isMet: reportsDeletedFolders,
  },
  symlinks: { reason: 'needs the right to create symbolic links', isMet: canCreateSymlinks },
  terminal: { reason: 'needs `script` of util-linux for a pseudo-terminal', isMet: hasLinuxScript },
  faketime: { reason: 'needs the program faketime', isMet: () => spawnSync('faketime').error === undefined },
  noWine: {
    reason: 'the taskkill, cmd.exe and memory figures of Wine differ from those of Windows',
    isMet: () => process.env.TEST_SYSTEM !== 'wine',
  },
  tar: { reason: 'needs the program tar', isMet: () => spawnSync('tar', ['--version']).error === undefined },
}

/** Like `it`, for a test that cannot run on every system. */
export function itNeeds(...names: readonly NeedName[]): TestAPI {
  const unmet = names.map((name) => NEEDS[name]).find((need) => !need.isMet())
  if (unmet === undefined) return it
  const skipping = it.extend<{ skipped: undefined }>({ skipped: [({ skip }) => skip(unmet.reason), { auto: true }] })
  return skipping as TestAPI
}

/** Node.js flags that imitate another operating system on Linux. Empty when running on that system. */
export function flagsLike(platform: 'win32' | 'darwin'): readonly string[] {
  if (platform === process.platform) return []
  return ['--import', new URL(`./other-system.js?${platform}`, import.meta.url).href]
}

/** Like `it`, for a test that runs on the given system, or on Linux with `flagsLike`. */
export function itLike(platform: 'win32' | 'darwin', ...names: readonly NeedName[]): TestAPI {
  return platform === process.platform ? itNeeds(...names) : itNeeds('linux', ...names)
}

/** On Windows, this requires administrator rights or developer mode. */
function canCreateSymlinks(): boolean {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-test-'))
  try {
    symlinkSync('target', join(folder.path, 'link'))
    return lstatSync(join(folder.path, 'link')).isSymbolicLink()
  } catch {
    return false
  }
}

/** True for NTFS since Windows 10. FAT, network shares and Wine keep the name until the file is closed. */
function deletesOpenFiles(): boolean {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-test-'))
  const fd = openSync(join(folder.path, 'open'), 'w')
  try {
    unlinkSync(join(folder.path, 'open'))
    return readdirSync(folder.path).length === 0
  } finally {
    closeSync(fd)
  }
}

/** Some file systems of Linux, such as those of containers and of WSL, do not count the links of a folder either. */
function reportsDeletedFolders(): boolean {
  if (process.platform !== 'linux') return false
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
  const fd = openSync(folder, 'r')
  const linksBefore = fstatSync(fd).nlink
  rmdirSync(folder)
  const linksAfter = fstatSync(fd).nlink
  closeSync(fd)
  return linksBefore > 0 && linksAfter === 0
}

/** The `script` of macOS has other flags, and refuses the socket that Node.js gives a child as its input. */
function hasLinuxScript(): boolean {
  const { stdout } = spawnSync('script', ['--version'], { encoding: 'utf8' })
  return /util-linux/.test(stdout ?? '')
}
