/** An import skips the title above a table, but never rows that only might be one. */

import { expect, it } from 'vitest'
import { readRecords } from '../../../src/cli/records/input-format.ts'
import { textOfLine } from '../../../src/cli/records/line-reader.ts'

async function read(text: string, keyField?: string, fromLine = 1) {
  const input = (async function* () {
    yield Buffer.from(text)
  })()
  const records: unknown[] = []
  let notes: readonly string[] = []
  for await (const line of readRecords(input, { codec: 'json', prefix: '', keyField }, fromLine)) {
    if (textOfLine(line) === '' || line.number < fromLine) continue
    records.push(JSON.parse(line.text))
    notes = line.notes ?? []
  }
  return { records, notes }
}

const TITLES = [
  'Prices\n',
  'Prices, March 2027\n\n',
  'Prices,\n,\n',
  '"Prices,March","",""\r\n',
  '"Prices\nof March",\n',
  '# exported,by,ada\n// do not edit\n',
  '[Draft] Prices\n',
  '\ufeffPrices\nsep=,\n',
]

it.each(TITLES)('reads the same records below %j', async (title) => {
  for (const [table, keyField] of [['key,value\na,1\nb,2\n'], ['id,price\na,1\nb,2\n', 'id']] as const)
    expect((await read(title + table, keyField)).records).toEqual((await read(table, keyField)).records)
})

it.each([
  ['Prices\nkey;value\na;1\n', 'skipped line 1 as a title: the header of the table is in line 2'],
  [
    'Date\t4 January\n\nkey\tvalue\tttl\na\t1\t\n',
    'skipped lines 1 to 2 as a title: the header of the table is in line 3',
  ],
])('says what it has skipped in %j', async (text, note) => {
  expect(await read(text)).toEqual({ records: [{ key: 'a', value: 1 }], notes: [note] })
})

it.each(['key;Price (EUR, net)\na;1\n', 'key,2026,2027\na,1,2\n'])('finds the header of %j', async (table) => {
  expect((await read(`Price list, May\n${table}`)).records).toEqual((await read(table)).records)
})

it.each(['Shop,Leeds\nMonth,May\n\n', 'Shop,Leeds,\n,,\nPrices,,\n', '"Shop:",Leeds\nMonth:,May\n'])(
  'skips the details in %j, which are labelled or apart from the table',
  async (title) => {
    expect((await read(`${title}key,value,ttl\na,1,\n`)).records).toEqual([{ key: 'a', value: 1 }])
  },
)

it('finds the same header when an import continues', async () => {
  expect(await read('[Draft]\nkey,value\na,1\nb,2\n', undefined, 4)).toEqual({
    records: [{ key: 'b', value: 2 }],
    notes: [],
  })
})

it.each([
  ['a table without a key column', 'name,kind\nfront,lock\nspare,key\nback,door\n', 3],
  ['a table without a header', 'a,1\nkey,value\nb,2\n', 2],
  ['an unnamed column of numbers', ',kind\n0,key\n1,lock\n', 2],
  ['a row with numbers', 'name,,\nfoo,1,\nkey,2,door\nb,3,d\n', 3],
  ['a title with a cell for the key', 'Stock,,\nSorted by:,key,\n,,\nkey,name,size\na,x,1\n', 2],
  ['a comment that lists the columns', '# Export\n# columns: id, key, value\nid,key,value\n1,a,b\n', 2],
  ['a table whose header was sorted with its rows', 'a,1,\nb,2,\nkey,value,ttl\nz,3,\n', 3],
  ['a sorted table whose last row above the header has no value', 'a;1;\nb;;\nkey;value;ttl\nz;3;\n', 3],
  ['a row with more cells than its header', 'name,tags\nfront,lock\nspare,key,door\nback,x\n', 3],
  ['a cell with a list of words', 'name;tags\nfront;lock,key,door\nback;a,b,c\n', 2],
])('refuses %s, where a line only resembles the header', async (_, text, line) => {
  await expect(read(text)).rejects.toThrow(new RegExp(`^line 1: not JSON.*pass --from-line ${line};`))
})

it.each(['Notes\nnothing else\n', `${'text\n'.repeat(200)}key,value\na,1\n`, 'Title\nmore\n{"key":"a","value":1}\n'])(
  'blames the first line if no header follows soon',
  async (text) => {
    await expect(read(text)).rejects.toThrow(/^line 1: not JSON/)
  },
)
