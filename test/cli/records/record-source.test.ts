/** An import finds the same records in every form that an input may have, and the line on which each of them begins. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readRecords } from '../../../src/cli/records/input-format.ts'
import { type RecordLine, textOfLine } from '../../../src/cli/records/line-reader.ts'
import type { CodecName } from '../../../src/cli/terminal/value-form.ts'
import { depth } from '../../support/depth.ts'

async function read(text: string, keyField?: string, codec: CodecName = 'json'): Promise<RecordLine[]> {
  const found: RecordLine[] = []
  for await (const line of readRecords(only(Buffer.from(text)), { codec, prefix: '', keyField })) {
    if (line.text !== '' || line.fault !== undefined) found.push(line)
  }
  return found
}

async function* only(bytes: Uint8Array): AsyncIterableIterator<Uint8Array> {
  yield bytes
}

const texts = async (input: string): Promise<string[]> => (await read(input)).map(textOfLine)

describe('records', () => {
  it('are the same in lines, in an array and in indented objects', async () => {
    const record = fc.record({ key: fc.string({ unit: 'grapheme' }), value: fc.jsonValue() })
    await fc.assert(
      fc.property(fc.array(record, { minLength: 1 }), fc.constantFrom(1, 2, '\t'), async (records, indent) => {
        const lines = records.map((one) => JSON.stringify(one))
        for (const input of [
          lines.join('\n'),
          JSON.stringify(records),
          JSON.stringify(records, undefined, indent),
          JSON.stringify(records, undefined, indent).replaceAll('\n', '\r\n'),
          lines.join('\r'),
          records.map((one) => JSON.stringify(one, undefined, indent)).join('\n'),
        ]) {
          expect(await texts(input)).toEqual(lines)
        }
      }),
    )
  })

  const endlessInputs: readonly (readonly [letter: string, message: string])[] = [
    ['\0', 'line 1: not JSON, and too long for the header of a table'],
    ['[', 'line 1: longer than 268435456 bytes'],
  ]
  it.each(endlessInputs.slice(0, depth(1, 2)))('are refused in an endless input of %j', async (letter, message) => {
    const chunk = Buffer.alloc(4 * 1024 * 1024, letter)
    const endless = (async function* () {
      while (true) yield chunk
    })()
    const first = await readRecords(endless, { codec: 'json', prefix: '', keyField: undefined }).next()
    expect(() => textOfLine(first.value)).toThrow(message)
  })

  it('have the number of their first line, and of the line after them', async () => {
    const places = async (input: string): Promise<unknown[]> =>
      (await read(input)).map(({ number, next }) => [number, next])
    const [a, b] = ['{"key":"a","value":1}', '{"key":"b",\n"value":1}']
    expect(await places(`\n${a}\n\n${a}`)).toEqual([
      [2, 3],
      [4, 5],
    ])
    expect(await places(`[\n${b},\n${a}, ${a}\n]`)).toEqual([
      [2, 4],
      [4, undefined],
      [4, 5],
    ])
  })

  it('are read from an object that maps keys to values', async () => {
    expect(await texts('{\n  "flags/dark": {"on": true},\n  "id": 9007199254740993\n}')).toEqual([
      '{"key":"flags/dark","value":{"on": true}}',
      '{"key":"id","value":9007199254740993}',
    ])
    // Several objects are records, and these lack a key.
    expect(await texts('{"id":1}\n{"id":2}')).toEqual(['{"id":1}', '{"id":2}'])
    expect((await read('{"id":1}', 'id')).map(textOfLine)).toEqual(['{"id":1}'])
  })

  it('are read from the output of etcdctl', async () => {
    const header = '"header":{"cluster_id":14841639068965178418,"revision":3}'
    expect(await texts(`{${header},"kvs":[{"key":"Zm9v"},{"key":"YQ=="}],"count":2}`)).toEqual([
      '{"key":"Zm9v"}',
      '{"key":"YQ=="}',
    ])
    expect(await texts(`{${header}}`)).toEqual([])
  })

  it.each([
    ['[{"key":"a"},\n{"key":"b"},\n]', 'line 3: not JSON: there is an extra comma'],
    ['[{"key":"a"}\n', 'not JSON: the array has no closing bracket'],
    ['{\n"on": true,\n}', /^line 2: not JSON: .*, before line 3$/],
    ['\n\n{\n"a": 1,\n"on": False\n}', /^line 5: not JSON/],
    ['[\n{"key":"a","value":1},\n{\n"key":"b",\n"value": 1 000\n}\n]', /^line 5: not JSON/],
    ['[\n{"key":"a",\n"value":1}\n\n{"key":"b"}\n]', /^line 3: not JSON: .*, before line 5$/],
    ['[\n{"key":"a",\n"value":"x\n}\n]', /^line 3: not JSON/],
    ['{"key":"a","value":1\n{"key":"b","value":2}', /^line 1: not JSON: .*, before line 2$/],
  ])('are refused with the line of the fault: %j', async (input, message) => {
    for (const saved of [input, `\ufeff${input.replaceAll('\n', '\r\n')}`]) {
      const lines = await read(saved)
      expect(() => lines.map(textOfLine)).toThrow(message)
    }
  })

  it('are refused with the line of a stray letter, wherever it is in a document', async () => {
    const law = fc.property(fc.array(fc.jsonValue(), { minLength: 1 }), fc.nat(), async (values, place) => {
      const lines = JSON.stringify(
        values.map((value) => ({ key: 'k', value })),
        undefined,
        1,
      ).split('\n')
      const at = 1 + (place % (lines.length - 2))
      const found = await read(lines.with(at, `${lines[at]?.replace(/,?$/, ' x$&')}`).join('\n'))
      expect(() => found.map(textOfLine)).toThrow(new RegExp(`^line ${at + 1}: `))
    })
    await fc.assert(law, { numRuns: depth(15, 1_000) })
  })
})

describe('rows of a table', () => {
  const cells = fc.string({ unit: 'grapheme', minLength: 1 }).filter((text) => text.trim() !== '')
  const quoted = (cell: string): string => `"${cell.replaceAll('"', '""')}"`

  it('are records, whatever the separator and the line ends', async () => {
    const rows = fc.array(fc.tuple(cells, cells), { minLength: 1 })
    const separators = fc.constantFrom(',', ';', '\t', '|')
    await fc.assert(
      fc.property(rows, separators, fc.constantFrom('\n', '\r\n', '\r'), async (records, separator, end) => {
        const lines = [['Key', 'Value'], ...records.map((row) => row.map(quoted))].map((row) => row.join(separator))
        const found = (await read(lines.join(end), undefined, 'string')).map((line) => JSON.parse(textOfLine(line)))
        expect(found).toEqual(records.map(([key, value]) => ({ key, value })))
      }),
    )
  })

  it('keep the text of a cell that a number would change', async () => {
    const table =
      'key,value,ttl\n007,42,30s\n\na,007,\nb,1.10,\nc,9007199254740993,\nd,TRUE,\ne,"{""x"":1}",\n,,\nf,5" pipe\r\ng,1\n'
    const lines = await read(table)
    expect(lines.map(({ text }) => text)).toEqual([
      '{"key":"007","value":42,"ttl":"30s"}',
      '{"key":"a","value":"007"}',
      '{"key":"b","value":"1.10"}',
      '{"key":"c","value":"9007199254740993"}',
      '{"key":"d","value":true}',
      '{"key":"e","value":{"x":1}}',
      '{"key":"f","value":"5\\" pipe"}',
      '{"key":"g","value":1}',
    ])
    expect(lines.map(({ number }) => number)).toEqual([2, 4, 5, 6, 7, 8, 10, 11])
    expect(lines.map(({ next }) => next)).toEqual([3, 5, 6, 7, 8, 9, 11, 12])
  })

  it('keep spaces in text, but trim them around numbers and quotes, or if the header has spaces too', async () => {
    const values = async (table: string): Promise<unknown[]> =>
      (await read(table)).map(({ text }) => JSON.parse(text).value)
    expect(await values('key,value\na,    four \nb,\tx\nc, 42\nd, TRUE \ne," 1 x"\nf, "x" \n   \ng,')).toEqual([
      ...['    four ', '\tx', 42, true, ' 1 x', 'x', ''],
    ])
    expect(await values('key,value\na," ""x"" "\nb,y')).toEqual([' "x" ', 'y'])
    expect(await values('key, value\na, x\nb,"  y"\nc, "d, e"')).toEqual(['x', '  y', 'd, e'])
    const [{ text, notes } = { text: '', notes: [] }] = await read('key,value,ttl\na ,1, 30s')
    expect(text).toBe('{"key":"a ","value":1,"ttl":"30s"}')
    expect(notes?.[0]).toEqual(expect.stringContaining('line 2: the key "a "'))
  })

  it('are whole objects with a key column', async () => {
    expect((await read('id;name\n7;Ada\n8;', 'id')).map(textOfLine)).toEqual([
      '{"id":7,"name":"Ada"}',
      '{"id":8,"name":""}',
    ])
  })

  it('become objects of their other columns if there is no "value" column', async () => {
    const [{ text, notes } = { text: '', notes: [] }] = await read('Key,colour,size,ttl\nshirt,red,42,30s')
    expect(text).toBe('{"key":"shirt","ttl":"30s","value":{"colour":"red","size":42}}')
    expect(notes).toEqual([expect.stringContaining('each value is an object')])
  })

  const columns: readonly [cells: string[], values: unknown[] | 'text', note?: string][] = [
    [['12.50', '9.99', '10.00', '3'], [12.5, 9.99, 10, 3], 'programs drop the last zeros of 12.50 in line 2'],
    [['1.9', '1.10'], 'text', '1.10 in line 3 ends in a zero'],
    [['12.50', '9.9', '10'], 'text', 'give all cells the same number of decimals'],
    [['80331', '01067'], 'text', 'because of 01067 in line 3'],
    [['1', '9007199254740993'], 'text', 'because of 9007199254740993'],
    [['1', '9007199254740994'], 'text', 'because of 9007199254740994'],
    [['1', '0.12345678901234567890123'], 'text', 'because of 0.123'],
    [['1', '1e5'], 'text', 'because of 1e5'],
    [['1', '+4930123'], 'text', 'because of +4930123'],
    [['TRUE', 'FALSE', 'n/a', ''], [true, false, 'n/a', ''], 'has booleans, such as TRUE in line 2'],
    [['True', 'False', 'n/a'], [true, false, 'n/a'], 'has booleans, such as True in line 2'],
    [['OK', 'True', 'Cancel'], 'text', 'True in line 3, which is stored as text'],
    [['OK', 'Cancel', 'True', 'False'], 'text', 'True in line 4, which is stored as text'],
    [['WAHR', 'FALSCH', ''], [true, false, ''], 'has booleans, such as WAHR in line 2'],
    [['FAUX', 'VRAI', 'Soldes'], [false, true, 'Soldes'], 'has booleans, such as FAUX in line 2'],
    [['FALSCH', 'FALSCH'], 'text', 'FALSCH in line 2, which is stored as text'],
    [['SAND', 'CLAY'], 'text', 'if it is a boolean, write TRUE or FALSE'],
    [['wahr', 'falsch'], 'text'],
    [['1.234,50', '2.000,00'], 'text', '1.234,50 in line 2 may be a number or text'],
    [['2026-12-30', '30.12.2026', '01/02/2026'], 'text'],
    [['1', '3,14', '1.234'], 'text', '3,14 in line 3 may be a number or text'],
    [['null', 'Ada', ''], 'text'],
    [
      ['1', '', '-2.5'],
      [1, null, -2.5],
    ],
    [
      ['TRUE', 'false', ''],
      [true, false, null],
    ],
    [
      ['[1]', '{}'],
      [[1], {}],
    ],
  ]
  it.each(columns)('give the column %j one type', async (cells, values, note) => {
    const rows = cells.map((cell, at) => `k${at};${cell}`).join('\n')
    for (const lines of [await read(`key;value\n${rows}`), await read(`id;value\n${rows}`, 'id')]) {
      expect(lines.map(({ text }) => JSON.parse(text).value)).toEqual(values === 'text' ? cells : values)
      expect(lines[0]?.notes).toEqual(note === undefined ? [] : [expect.stringContaining(note)])
    }
  })

  it.each([
    ['key,value\na,FALSE\nb,Winter sale\nc,007', [false, 'Winter sale', '007']],
    ['"key","value"\n"a","FALSE"\n"b","Winter sale"', [false, 'Winter sale']],
    ['"key","value"\n"a","OK"\n"b","True"\n"c","Cancel"', ['OK', 'True', 'Cancel']],
    ['"key","value"\n"a","true"\n"b","false"\n"c","maybe"', ['true', 'false', 'maybe']],
    ['"key","value"\n"a","True"\n"b","False"', [true, false]],
    ['key,value\na,false\nb,x\nc,y\nd,True', [false, 'x', 'y', 'True']],
    ['key,value\na,False\nb,5\nc,x', [false, 5, 'x']],
    ['key,value\na,5\nb,WAHR\nc,FALSCH\nd,hello', ['5', true, false, 'hello']],
    ['key,value\na,FALSE\nb,null\nc,x', [false, 'null', 'x']],
    [
      'key,answer\na,true\nb,false\nc,true\nd,1984\ne,true\nf,maybe',
      [true, false, true, '1984', true, 'maybe'].map((answer) => ({ answer })),
    ],
    ['key,value\na,"FALSE"\nb,Winter sale', ['FALSE', 'Winter sale']],
    ['key,value\na,"true"\nb,FALSE\nc,x', ['true', false, 'x']],
    ['key;value\na;FALSCH\nb;WAHR\nc;5', [false, true, '5']],
    ['key,name\na,True\nb,Smith', [{ name: 'True' }, { name: 'Smith' }]],
  ])('keep booleans among settings, and text as text: %j', async (table, values) => {
    expect((await texts(table)).map((text) => JSON.parse(text).value)).toEqual(values)
  })

  it.each([
    ['key,value\na,TRUE\nb,"FALSE"\nc,x', 'FALSE in line 3, which is stored as text'],
    ['key,value\na,5\nb,"FALSE"', 'FALSE in line 3, which is stored as text'],
    ['key,on\na,FALSE\nb,n/a', 'write TRUE or FALSE without quotes in most cells of the column'],
    ['key,value\na,FALSE\nb,0\nc,"3,14"', '3,14 in line 4 is stored as text'],
  ])('name a doubtful cell that stays text: %j', async (table, note) => {
    const [first] = await read(table)
    expect(first?.notes).toContainEqual(expect.stringContaining(note))
  })

  it('may have inch marks in unquoted cells, beside cells with several lines', async () => {
    const table = 'key,value\r\na,5" disk\r\nb,3.5" or 8"\r\nc,"x\n""y"" z"\r\nd,2"'
    const values = (await texts(table)).map((text) => JSON.parse(text).value)
    expect(values).toEqual(['5" disk', '3.5" or 8"', 'x\n"y" z', '2"'])
  })

  it('are reported if they lack the separator of the header', async () => {
    const [first] = await read('key,value\na,x\nb;y')
    expect(first?.notes).toEqual([expect.stringContaining('line 3: the row has no ","')])
  })

  it('have the number of their first line, after blank lines and cells with several lines', async () => {
    const row = fc.constantFrom('', '  ', ',', 'k,v', 'k,"a\nb"', 'k,"\n\n"', 'k, "a"', '"k","a\n\nb\n"')
    const header = fc.constantFrom('key,value', 'key, value', '\ufeff\n\nkey,value', 'sep=,\nkey,value')
    const law = fc.property(header, fc.array(row), fc.constantFrom('\n', '\r\n'), async (head, rows, end) => {
      const before = [head, ...rows].join('\n')
      const lines = await read(`${before}\nk,v,extra`.replaceAll('\n', end))
      expect(() => lines.map(textOfLine)).toThrow(`line ${before.split('\n').length + 1}: the row has 3 cells`)
    })
    await fc.assert(law, { numRuns: depth(15, 1_000) })
  })

  it('may mix merged values with text, and omit the field of an empty cell', async () => {
    expect(await texts('key,type,value\na, set,"[""x""]"\nb,counter,5\nc,,hello')).toEqual([
      '{"key":"a","type":"set","value":["x"]}',
      '{"key":"b","type":"counter","value":5}',
      '{"key":"c","value":"hello"}',
    ])
  })

  it.each([
    ['id,a,b\n1,"x,""y"",z","10115"', { id: 1, a: 'x,"y",z', b: '10115' }, 'the quotes around 10115 in line 2'],
    ['id,a,b\r\n"1",5" pipe,2\r\n', { id: '1', a: '5" pipe', b: 2 }, 'the quotes around 1 in line 2'],
    ['id,on\n1,"true"', { id: 1, on: 'true' }, 'the quotes around true in line 2'],
    ['id,zip,size\n"a","10115","3"', { id: 'a', zip: 10115, size: 3 }, '--text zip keeps'],
    ['id,userId,paid\n1,7,3', { id: 1, userId: 7, paid: 3 }, '--text userId keeps'],
  ])('keep digits as text or warn: %j', async (table, value, note) => {
    const [{ text, notes } = { text: '', notes: [] }] = await read(table, 'id')
    expect(JSON.parse(text)).toEqual(value)
    expect(notes).toEqual([expect.stringContaining(note)])
  })

  it('take the separator from the line that Excel writes', async () => {
    expect(await read('sep=:\r\nkey:value\r\na:b;c\r\n')).toMatchObject([
      { number: 3, text: '{"key":"a","value":"b;c"}' },
    ])
  })

  it('keep the zeros of a key', async () => {
    expect((await read('v,name\n1.10,a\n1.11,b', 'v')).map(({ text }) => JSON.parse(text).v)).toEqual(['1.10', '1.11'])
  })

  it('get a type that reflects the last row, even if the table spills to disk', async () => {
    const rows = Array.from({ length: 140 }, (_, at) => `${at},80331,${'\u00fc'.padEnd(8_000, 'x')}\n`)
    const lines = await read(`id,zip,note\n${rows.join('')}140,01067,`, 'id')
    expect(lines.map(({ text }) => JSON.parse(text).zip)).toEqual([...rows.map(() => '80331'), '01067'])
  })

  it.each([
    ['key,value\n1.41362E+18,x', 'line 2: the key 1.41362E+18 has lost digits in a spreadsheet'],
    ['key,value\na,b,c', 'line 2: the row has 3 cells, but the header 2'],
    ['key,value\na,"b\nc,d', 'line 2: a quote in this row does not close'],
    ['key,value\na,"b\nc,d\ne,"f"\ng,h', 'line 2: a quote in this row does not close'],
    ['key,value\na,"b\nc,d\ne,"f, g"\ng,h', 'line 2: a quote in this row does not close'],
    ['key,value\na,"one\nsay "hi" to all"\nb,z', 'write inner quotes as ""'],
    ['key,value\na,"one\nsay \\"hi\\" to all"\nb,z', 'write inner quotes as ""'],
    ['id,value\na,b', 'line 1: not JSON, and no header of a table with a column "key"; a table begins with its header'],
    ['key,size,size\na,1,2', 'two columns have the name "size"'],
    ['nope', 'line 1: not JSON'],
  ])('are refused with a reason: %j', async (table, message) => {
    await expect(read(table).then((lines) => lines.map(textOfLine))).rejects.toThrow(message)
  })
})
