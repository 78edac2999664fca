/** Text files as people and tools save them, and changes while a program reads them. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { HearsayError } from '../../src/core/errors.ts'
import { followText, readTextFile, readTextFileSync } from '../../src/platform/text-file.ts'
import { VirtualTime } from '../support/virtual-time.ts'
import { newFolder } from './folders.ts'

it('reads UTF-8 and UTF-16, with and without a byte order mark', async () => {
  const file = join(newFolder(), 'text')
  const bigEndian = Buffer.from('\ufeffé\r\n', 'utf16le').swap16()
  for (const bytes of ['é\r\n', '\ufeffé\r\n', Buffer.from('\ufeffé\r\n', 'utf16le'), bigEndian]) {
    writeFileSync(file, bytes)
    expect(await readTextFile(file, 'option')).toBe('é\r\n')
    expect(readTextFileSync(file, 'option')).toBe('é\r\n')
  }
  const missing = { code: 'ERR_INVALID_ARGUMENT', message: expect.stringMatching(/^option: cannot read .*ENOENT/) }
  await expect(readTextFile(`${file}s`, 'option')).rejects.toMatchObject(missing)
  expect(() => readTextFileSync(`${file}s`, 'option')).toThrow(expect.objectContaining(missing))
})

it('reports a change once two consecutive polls have seen it', async () => {
  const time = new VirtualTime()
  const gone = new HearsayError('ERR_INVALID_ARGUMENT', 'gone')
  const looks = ['a', 'half', 'b', 'b', 'b', gone, 'b', gone, gone, gone, 'b', 'b', 'a', 'b']
  const changes: unknown[] = []
  let at = 0
  const read = async (): Promise<string> => {
    const found = looks[at++] ?? ''
    if (found instanceof HearsayError) throw found
    return found
  }
  const end = followText('a', read, time, (text) => changes.push(text))
  while (at < looks.length) {
    time.step()
    await new Promise((resolve) => setImmediate(resolve))
  }
  expect(changes).toEqual(['b', gone, 'b'])
  end()
  expect(time.armed).toBe(0)
})
