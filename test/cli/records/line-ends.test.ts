/** An import finds the same rows with every kind of line end, wherever the chunks of its input begin. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { readRecords } from '../../../src/cli/records/input-format.ts'
import { textOfLine } from '../../../src/cli/records/line-reader.ts'

async function* inChunks(text: string, chunkBytes: number): AsyncIterableIterator<Uint8Array> {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
}

/** Each record with the line on which it begins. */
async function recordsOf(text: string, chunkBytes = 1_000, fromLine = 1): Promise<unknown[]> {
  const records: unknown[] = []
  const form = { codec: 'json', prefix: '', keyField: undefined } as const
  for await (const line of readRecords(inChunks(text, chunkBytes), form, fromLine))
    if (textOfLine(line) !== '') records.push([line.number, JSON.parse(line.text)])
  return records
}

it('reads rows whose cells have several lines', async () => {
  const rows = ['key,value', 'motd,"Hello\nAda"', 'size,5" disk', 'address,"a\r\nb"']
  const ends = fc.constantFrom('\n', '\r\n', '\r')
  const lastEnds = fc.constantFrom('', '\n', '\r\n', '\r')
  await fc.assert(
    fc.property(ends, lastEnds, fc.integer({ min: 1, max: 70 }), async (end, lastEnd, chunkBytes) => {
      expect(await recordsOf(rows.join(end) + lastEnd, chunkBytes)).toEqual([
        [2, { key: 'motd', value: 'Hello\nAda' }],
        [4, { key: 'size', value: '5" disk' }],
        [5, { key: 'address', value: 'a\r\nb' }],
      ])
    }),
  )
})

it.each([
  ['a line feed in a name of the header', 'key,"first\nname"\ra,Ada\r', 3, { 'first\nname': 'Ada' }],
  ['a quote in a name of the header', 'key,5"\ra,b\r', 2, { '5"': 'b' }],
  ['blank lines first', '\n\rkey,value\ra,b\n', 4, 'b'],
  ["Excel's line for the separator", 'sep=;\rkey;value\ra;"b\nc"\r', 3, 'b\nc'],
  ['the doubled carriage returns of Python on Windows', 'key,value\r\r\na,b\r\r\n', 3, 'b'],
  ['line feeds, and a carriage return in a cell', 'key,value\na,"b\rc"\n', 2, 'b\rc'],
  ['line feeds, and a stray carriage return in a cell', 'key,value\na,b\rc\n', 2, 'b\rc'],
  ['JSON with a quote behind a comma', '\r{"key":"a","value":"b,"}\r\n', 2, 'b,'],
])('reads an input with %s', async (_, text, line, value) => {
  expect(await recordsOf(text)).toEqual([[line, { key: 'a', value }]])
})

it('refuses a Macintosh table after a title with a different line end', async () => {
  await expect(recordsOf('Flags\nkey,value,note\ra,b,c\r', 1_000, 2)).rejects.toThrow('other line ends')
})
