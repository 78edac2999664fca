/** The system errors that the source tests for are those that Node.js really reports. */

import { readdirSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { getSystemErrorMap, getSystemErrorName } from 'node:util'
import { describe, expect, it } from 'vitest'
import { reasonOf } from '../../src/cli/io/system-error.ts'
import { isFull } from '../../src/core/ports.ts'
import { toStorageError } from '../../src/offline/storage/device-storage.ts'

const SOURCE = join(import.meta.dirname, '../../src')

it('the source relies on no error code that libuv cannot name', () => {
  const named = new Set([...getSystemErrorMap().values()].map(([name]) => name))
  const unnamed = Object.keys(constants.errno).filter((name) => !named.has(name))
  const use = new RegExp(`'(${unnamed.join('|')})'|^ +(${unnamed.join('|')}):`, 'gm')
  const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'))
  const usesIn = (file: string): string[] => readFileSync(join(SOURCE, file), 'utf8').match(use) ?? []
  const uses = files.flatMap((file) => usesIn(file).map((code) => `${file} ${code}`))
  // `isFull` also compares the number.
  expect(uses.filter((found) => found !== `${join('core', 'ports.ts')} 'EDQUOT'`)).toEqual([])
})

describe.skipIf(process.platform === 'win32')('an exceeded quota, as Node.js reports it', () => {
  function quotaError(): Error {
    const errno = -constants.errno.EDQUOT
    return Object.assign(new Error('write'), { errno, code: getSystemErrorName(errno) })
  }

  it('is a full disk for a node', () => {
    expect(isFull(quotaError())).toBe(true)
  })

  it('is a full disk for a device', () => {
    expect(toStorageError(quotaError()).code).toBe('ERR_DISK_FULL')
  })

  it('is explained by the command', () => {
    expect(reasonOf(quotaError())).toContain('disk quota')
  })
})
