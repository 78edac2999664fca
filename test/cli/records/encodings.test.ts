/** A file in any encoding gives the same text as in UTF-8, or an error that names the cause. */

import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { readRecords } from '../../../src/cli/records/input-format.ts'
import { textOfLine } from '../../../src/cli/records/line-reader.ts'
import { toStored } from '../../../src/cli/terminal/value-form.ts'
import { readTextFileSync } from '../../../src/platform/text-file.ts'

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const utf32 = (text: string): Buffer =>
  Buffer.from(Uint32Array.from(text, (letter) => letter.codePointAt(0) ?? 0).buffer)

const MARKED = {
  'UTF-8': (text: string) => Buffer.from(`\ufeff${text}`),
  'UTF-16LE': (text: string) => utf16(`\ufeff${text}`),
  'UTF-16BE': (text: string) => utf16(`\ufeff${text}`).swap16(),
}

const WIDE = {
  'UTF-16LE without a mark': utf16,
  'UTF-16BE without a mark': (text: string) => utf16(text).swap16(),
  'UTF-32LE': (text: string) => utf32(`\ufeff${text}`),
  'UTF-32LE without a mark': utf32,
  'UTF-32BE without a mark': (text: string) => utf32(text).swap32(),
}

async function recordsOf(bytes: Uint8Array): Promise<unknown[]> {
  const oneByOne = Readable.from(Array.from(bytes, (byte) => Uint8Array.of(byte)))
  const lines = await Array.fromAsync(readRecords(oneByOne, { codec: 'json', prefix: '', keyField: undefined }))
  return lines.flatMap((line) => (textOfLine(line) === '' ? [] : [JSON.parse(line.text)]))
}

function readAsFile(bytes: Uint8Array): string {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-encodings-'))
  writeFileSync(join(folder.path, 'secret'), bytes)
  return readTextFileSync(join(folder.path, 'secret'), 'secretFile')
}

describe.each([
  ['a table', (value: string) => `key,value\r\na,${value}\r\n`],
  ['JSON', (value: string) => `{"key":"a","value":"${value}"}\n`],
])('an import of %s', (_, fileWith) => {
  it.each(Object.entries(MARKED))('follows the mark of %s', async (_, encode) => {
    expect(await recordsOf(encode(fileWith('é😀')))).toEqual([{ key: 'a', value: 'é😀' }])
  })

  it.each(Object.entries(WIDE))('refuses %s', async (_, encode) => {
    await expect(recordsOf(encode(fileWith('Да')))).rejects.toThrow('line 1: has zero bytes, like UTF-32 or UTF-16')
  })

  it.each([
    ['UTF-32BE', utf32(`\ufeff${fileWith('b')}`).swap32(), 'not UTF-8'],
    ['Latin-1', Buffer.from(fileWith('Zürich'), 'latin1'), 'not UTF-8'],
    [
      'UTF-8 that ends within a character',
      Buffer.from(fileWith('€').replace(/€.*/s, '€')).subarray(0, -1),
      'not UTF-8',
    ],
    ['truncated UTF-16', MARKED['UTF-16LE'](fileWith('b')).subarray(0, -1), 'damaged or truncated'],
    ['UTF-16 appended to UTF-8', Buffer.concat([Buffer.from(fileWith('b')), utf16(fileWith('c'))]), 'has zero bytes'],
  ])('refuses %s', async (_, bytes, cause) => {
    await expect(recordsOf(bytes)).rejects.toThrow(cause)
  })
})

it('imports a zero byte within a cell', async () => {
  expect(await recordsOf(Buffer.from('key,value\na,b\0c\n'))).toEqual([{ key: 'a', value: 'b\0c' }])
})

it.each(Object.entries(MARKED))('reads a secret file with the mark of %s', (_, encode) => {
  expect(readAsFile(encode('secret\r\n'))).toBe('secret\r\n')
})

it.each(Object.entries(WIDE))('refuses a secret file in %s', (_, encode) => {
  expect(() => readAsFile(encode('secret\r\n'))).toThrow('it has zero bytes')
})

it('refuses to store a file in UTF-16 without a mark as text', () => {
  expect(() => toStored('json', utf16('hello'), 'motd.txt')).toThrow('motd.txt has zero bytes')
})
