/** An import restores an export byte for byte. An invalid line stops the import, and the error names its number. */

import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { BATCHES_IN_FLIGHT_MAX, BatchWriter } from '../../src/cli/records/batch-writer.ts'
import { bytes, string } from '../../src/client/codecs/codec.ts'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import type { BatchOperation } from '../../src/client/store/store.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { newFolder } from '../platform/folders.ts'
import { listen } from '../support/nodes.ts'
import { ends, prints, run, start, startNode } from './command.ts'
import { node, url, useNode } from './fresh-node.ts'

const numbered = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, i) => `{"key":"k${from + i}","value":${from + i}}\n`).join('')

useNode()

describe('export and import', () => {
  it('copy all entries from one node to another, byte for byte', async () => {
    const [a, b] = [await startNode(), await startNode({ name: 'b' })]
    const file = join(newFolder(), 'all.ndjson')
    await run(['put', 'odd', '-', '--codec', 'bytes', '--url', a.url], { stdin: Buffer.from([0xff, 10]) })
    await run(['put', 'long', '12345678901234567890', '--url', a.url])
    await run(['import', '--url', a.url], { stdin: numbered(0, 1100) })
    expect(await run(['export', '--out', file, '--url', a.url])).toEqual(prints('', `exported 1,102 keys to ${file}\n`))
    expect(existsSync(`${file}.part`)).toBe(false)
    expect(await run(['import', file, '--url', b.url, '--json'])).toEqual(prints('{"imported":1102,"expired":0}\n'))
    const exported = await run(['export', '--url', b.url])
    expect(exported.stdout).toBe(readFileSync(file, 'utf8'))
    expect(exported.stdout).toContain('{"key":"long","value":12345678901234567890}\n{"key":"odd","base64":"/wo="}\n')
    expect((await run(['export', 'k109', '--url', b.url])).stdout.split('\n')).toHaveLength(12)
  })

  it('copy values of the codec msgpack, and refuse a number that it would round', async () => {
    const [a, b] = [await startNode(), await startNode({ name: 'b' })]
    const values = [new Map([['a', 1n]]), { on: true }, 'text', Uint8Array.of(1)]
    await a.sub('', msgpack).batch(values.map((value, i) => ({ type: 'put', key: `k${i}`, value })))
    const cart = new Map<string, unknown>([
      ['eggs', 6],
      ['milk', { litres: 2 }],
    ])
    await a.sub('', msgpack).map('cart').add('eggs', 6)
    await a.sub('', msgpack).map('cart').set('milk', { litres: 2 })
    const { stdout } = await run(['export', '--codec', 'msgpack', '--url', a.url])
    expect(stdout).toContain('{"key":"k1","value":{"on":true}}\n{"key":"k2","value":"text"}\n')
    const copy = (stdin: string) => run(['import', '--codec', 'msgpack', '--url', b.url], { stdin })
    expect(await copy(stdout)).toMatchObject({ code: 0 })
    expect(await b.sub('', msgpack).getMany(['k0', 'k1', 'k2', 'k3'])).toEqual(values)
    expect(await b.sub('', msgpack).map('cart').entries()).toEqual(cart)
    expect(await b.sub('', msgpack).map('cart').add('eggs')).toBe(7)
    expect(await copy('{"key":"id","value":{"id":12345678901234567890,"price":1.10}}')).toEqual(
      ends(2, 'line 1: msgpack would store the number 12345678901234567890 as 1234567890123456'),
    )
    expect(await copy('{"key":"price","value":1.10}')).toMatchObject({ code: 0 })
  })

  it('preserve the types of counters, maps, sets and rankings', async () => {
    const [a, b] = [await startNode(), await startNode({ name: 'b' })]
    await a.counter('visits').add(5, { ttl: 3_600_000 })
    await a.map('cart').set('milk', { litres: 2 })
    await a.sub('', string).map('cart').set('note', 'hello')
    await a.sub('', bytes).map('cart').set('logo', Uint8Array.of(255))
    await a.set('online').add('ada', 'bob')
    await a.ranking('board').set('ada', 12.5)
    const { stdout } = await run(['export', '--url', a.url])
    const { expiresAt } = (await a.getEntry('visits')) ?? {}
    expect(stdout.split('\n')).toEqual([
      '{"key":"board","type":"ranking","value":[["ada",12.5]]}',
      '{"key":"cart","type":"map","value":{"milk":{"litres":2},"note":"hello"},"text":["note"],"base64":{"logo":"/w=="}}',
      '{"key":"online","type":"set","value":["ada","bob"]}',
      `{"key":"visits","type":"counter","expiresAt":${expiresAt},"value":5}`,
      '',
    ])
    // An import replaces the values of these keys.
    await b.map('cart').set('eggs', 1)
    await b.put('online', 'text')
    expect(await run(['import', '--url', b.url], { stdin: stdout })).toMatchObject({ code: 0 })
    const copied = await run(['export', '--url', b.url])
    const withoutExpiry = (text: string): string => text.replace(/"expiresAt":\d+,/, '')
    expect(withoutExpiry(copied.stdout)).toBe(withoutExpiry(stdout))
    expect(await b.getEntry('visits')).toMatchObject({ value: 5, expiresAt: expect.any(Number) })
  })

  it.each([
    [1e17, 'json'],
    [-(2 ** 60), 'string'],
    [1e22, 'msgpack'],
    [Number.MAX_SAFE_INTEGER, 'json'],
  ])('copy a counter of %d with the codec %s', async (total, codec) => {
    await node.put('huge', total)
    await node.counter('huge').add(0)
    const { stdout } = await run(['export', '--codec', codec, '--url', url])
    await node.delete('huge')
    expect(await run(['import', '--codec', codec, '--url', url], { stdin: stdout })).toMatchObject({ code: 0 })
    expect(await node.counter('huge').get()).toBe(total)
  })

  it.each([
    [1e17, 'json'],
    [-(2 ** 60), 'string'],
    [1e22, 'msgpack'],
  ])('accept a counter of %d that still exists, with the codec %s', async (total, codec) => {
    await node.put('huge', total)
    await node.counter('huge').add(0)
    const { stdout } = await run(['export', '--codec', codec, '--url', url])
    expect(await run(['import', '--codec', codec, '--url', url], { stdin: stdout })).toMatchObject({ code: 0 })
  })

  it.each([1e17, -(2 ** 60), 1e22])('copy a field of the codec msgpack that was incremented to %d', async (total) => {
    const map = node.sub('', msgpack).map('sums')
    await map.add('huge', total)
    const { stdout } = await run(['export', '--codec', 'msgpack', '--url', url])
    await node.delete('sums')
    expect(await run(['import', '--codec', 'msgpack', '--url', url], { stdin: stdout })).toMatchObject({ code: 0 })
    expect(await map.get('huge')).toBe(total)
  })

  it.each([
    ['map', { milk: 2 }],
    ['counter', 5],
  ])('change neither the type nor the value of a %s that is deleted during the export', async (type, value) => {
    // More keys than one page of types.
    const records = Array.from({ length: 600 }, (_, i) => JSON.stringify({ key: `k${i}`, type, value }))
    await run(['import', '--url', node.url], { stdin: records.join('\n') })
    const running = start(['export', '--url', node.url])
    await running.stdout.until(/\n/)
    await node.batch(records.map((_, i) => ({ type: 'del', key: `k${i}` })))
    const lines = (await running.ended).stdout.trim().split('\n')
    expect(lines.sort()).toEqual(records.sort())
  })

  it('show merged values as they were at the start, whatever replaces them', async () => {
    const records = [
      '{"key":"z1","type":"map","value":{"a":1},"base64":{"b":"/w=="}}',
      '{"key":"z2","type":"ranking","value":[["b","-Infinity"],["a",1]]}',
      '{"key":"z3","type":"set","value":["a"]}',
      '{"key":"z4","value":5}',
    ]
    await run(['import', '--url', node.url], { stdin: numbered(0, 3_000) + records.join('\n') })
    const running = start(['export', '--url', node.url])
    await running.stdout.until(/\n/)
    await Promise.all([node.map('z1').set('a', 2), node.delete('z2'), node.put('z3', 1), node.counter('z4').add()])
    const lines = (await running.ended).stdout.trim().split('\n')
    expect(lines.slice(-records.length)).toEqual(records)
  })

  it('report a large map that is stored only in part, and let it expire', async () => {
    const node = await startNode({ valueBytesMax: 8 })
    const fields = Array.from({ length: 16_000 }, (_, i) => [`f${i}`, 1])
    const value = { ...Object.fromEntries(fields), last: 'too long' }
    const stdin = JSON.stringify({ key: 'm', type: 'map', ttl: '2h', value })
    const { stderr } = await run(['import', '--url', node.url], { stdin })
    expect(stderr).toContain('the value may be incomplete')
    expect((await node.getEntry('m'))?.expiresAt).toBeDefined()
  })

  it('keep the exact text of a field', async () => {
    const node = await startNode()
    const texts = [' 5', '5 ', '{\n  "a": 1\n}', '{ "a": 1 }', '"x"', 'x', '1e400', '']
    const map = node.sub('', string).map('cart')
    for (const [index, text] of texts.entries()) await map.set(`f${index}`, text)
    const { stdout } = await run(['export', '--url', node.url])
    expect(stdout).toContain('"f3":{ "a": 1 },"f4":"x","f5":"x","f6":1e400,"f7":""},"text":["f0","f1","f2","f5","f7"]}')
    // A last line without others is read as a document.
    for (const stdin of [stdout, `${stdout}${numbered(0, 1)}`]) {
      await map.delete('f0')
      expect(await run(['import', '--url', node.url], { stdin })).toMatchObject({ code: 0 })
      expect([...(await map.entries()).values()]).toEqual(texts)
    }
  })

  it('copy values that exceed one batch or page, even if they replace a large value', async () => {
    const members = Array.from({ length: 10_050 }, (_, i) => `m${100_000 + i}`)
    const map = Object.fromEntries(members.slice(0, 5).map((name) => [name, 'x'.repeat(900_000)]))
    const records = [
      { key: 'full', type: 'set', expiresAt: Date.now() + 3_600_000, value: members },
      { key: 'map', type: 'map', value: map },
      { key: 'nothing', value: null },
    ]
    const stdin = records.map((record) => `${JSON.stringify(record)}\n`).join('')
    await node.set('full').add(...members.slice(-300).map((member) => `former ${member}`), 'm100000')
    expect(await run(['import', '--url', url], { stdin })).toEqual(prints('', 'imported 3 records\n'))
    const withAnyExpiry = (text: string): string => text.replace(/"expiresAt":\d+/, 'expiry')
    expect(withAnyExpiry((await run(['export', '--url', url])).stdout) === withAnyExpiry(stdin)).toBe(true)
    expect((await run(['get', 'map', '--url', url])).stdout === `${JSON.stringify(map)}\n`).toBe(true)
  })

  it.each([
    ['{"key":"a","type":"set","value":5}', 'the "value" of a set is an array'],
    ['{"key":"a","type":"set","value":[5]}', 'a member of a set is a text'],
    ['{"key":"a","type":"set","value":["\\ud800"]}', 'a name must be well-formed Unicode'],
    ['{"key":"a","type":"ranking","value":[["x","y"]]}', 'a member of a ranking is an array of a text and a number'],
    ['{"key":"a","type":"ranking","value":[["x",true]]}', 'a member of a ranking is an array of a text and a number'],
    ['{"key":"a","type":"map","value":{},"base64":{"x":"/w=*="}}', 'the field "x" in "base64" must be a base64 string'],
    ['{"key":"a","type":"map","value":{"x":5},"text":["x"]}', 'a field that "text" names is a text'],
    [
      '{"key":"a","type":"map","value":{"x":"5"},"counted":["x"]}',
      'a field that "counted" names must be a finite number',
    ],
    ['{"key":"a","type":"counter","value":1e400}', 'the "value" of a counter must be a finite number'],
    ['{"key":"a","type":"counter","value":9007199254740992}', 'the "value" of a counter is beyond 2^53 - 1'],
    ['{"key":"a","type":"map","value":{"x":-1e18},"counted":["x"]}', 'a field that "counted" names is beyond 2^53 - 1'],
    ['{"key":"a","type":"map","value":[1]}', 'the "value" of a map is an object of its fields'],
    ['{"key":"a","type":"counter","value":"5"}', 'the "value" of a counter must be a finite number'],
  ])('refuse %s', async (stdin, why) => {
    expect(await run(['import', '--url', url], { stdin })).toEqual(ends(2, why))
  })

  it('keep the expiry of entries, and skip expired ones', async () => {
    const [a, b] = [await startNode(), await startNode({ name: 'b' })]
    await a.put('soon', { x: 12 }, { ttl: 3_600_000 })
    await a.put('stays', 1)
    const { stdout } = await run(['export', '--url', a.url])
    const { expiresAt = 0 } = (await a.getEntry('soon')) ?? {}
    expect(stdout).toBe(`{"key":"soon","expiresAt":${expiresAt},"value":{"x":12}}\n{"key":"stays","value":1}\n`)
    const stdin = `${stdout}{"key":"gone","expiresAt":1,"value":1}\n`
    expect(await run(['import', '--url', b.url], { stdin })).toEqual(
      prints('', 'imported 2 records, skipped 1 expired record\n'),
    )
    const copied = await b.getEntry('soon')
    expect(copied?.value).toEqual({ x: 12 })
    expect(Math.abs((copied?.expiresAt ?? 0) - expiresAt)).toBeLessThan(60_000)
    expect(await b.getEntry('stays')).toEqual(expect.not.objectContaining({ expiresAt: 1 }))
    expect(await b.has('gone')).toBe(false)
    const asJson = await run(['import', '--json', '--url', b.url], { stdin })
    expect(JSON.parse(asJson.stdout)).toEqual({ imported: 2, expired: 1 })
  })

  it('say that no key has the prefix, and refuse a file name in its place', async () => {
    expect(await run(['export', 'flags/', '--url', url])).toEqual(prints('', 'hearsay: no key begins with "flags/"\n'))
    expect(await run(['export', 'all.ndjson', '--url', url])).toEqual(
      ends(2, 'no key begins with "all.ndjson"; to write to this file, use --out all.ndjson'),
    )
  })

  it('leave the previous file intact if an export fails', async () => {
    const file = join(newFolder(), 'backup')
    writeFileSync(file, 'good')
    expect(await run(['export', '--out', file, '--url', '127.0.0.1:1', '--timeout', '50'])).toMatchObject({ code: 3 })
    expect(readFileSync(file, 'utf8')).toBe('good')
    expect(existsSync(`${file}.part`)).toBe(false)
    expect(await run(['export', '--out', '/nowhere/x'])).toMatchObject({ code: 2 })
  })

  it.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)('leave no part file if %s stops an export from an unresponsive node', async (signal, code) => {
    const server = createServer()
    const file = join(newFolder(), 'backup')
    writeFileSync(file, 'good')
    const url = await listen(server)
    const stopped = start(['export', '--out', file, '--url', `${url},${url}/next`])
    await once(server, 'connection')
    // An export that waits for the timeout of its dial continues at the next address.
    server.on('connection', () => expect.unreachable('the export dials again'))
    expect(existsSync(`${file}.part`)).toBe(true)
    stopped.stop(signal)
    expect(await stopped.ended).toEqual({ code, stdout: '', stderr: '' })
    expect(readFileSync(file, 'utf8')).toBe('good')
    expect(existsSync(`${file}.part`)).toBe(false)
  })

  it.each(['k', '-k'])(
    'keep the partial export after a lost node, and show how to continue: keys like %s1',
    async (prefix) => {
      const value = 'x'.repeat(1_000)
      await node.batch(Array.from({ length: 1_000 }, (_, i) => ({ type: 'put', key: `${prefix}${i}`, value })))
      const { stdout: all } = await run(['export', '--url', node.url])
      // A connection that breaks for good halfway.
      let left = all.length / 2
      const way = createServer((near) => {
        const far = connect(Number(new URL(node.url).port), '127.0.0.1')
        near.pipe(far).on('error', () => {})
        near.on('error', () => {})
        far.on('data', (bytes) => {
          left -= bytes.length
          near.write(bytes)
          if (left > 0) return
          way.close()
          near.destroy()
          far.destroy()
        })
      })
      const file = join(newFolder(), 'backup')
      const flags = ['--url', await listen(way), '--timeout', '500']
      const { code, stderr } = await run(['export', '--out', file, ...flags])
      const [, bound = ''] =
        /^ {2}hint: the entries so far are in \S+[/\\]backup\.part'?; .* (--gt.\S+) >> \S+$/m.exec(stderr) ?? []
      expect(code).toBe(3)
      expect(bound).toContain(prefix)
      expect(existsSync(file)).toBe(false)
      const { stdout: rest } = await run(['export', ...bound.split(' '), '--url', node.url])
      expect(rest.length).toBeLessThan(all.length)
      expect(readFileSync(`${file}.part`, 'utf8') + rest === all).toBe(true)
    },
  )

  it('read the key from a field, add a prefix, and keep the --text columns as text', async () => {
    const flags = ['--key', 'id', '--prefix', 'users/', '--url', url]
    const load = (column: string) =>
      run(['import', '-', '--text', column, ...flags], { stdin: 'id,zip,n\nann,80331,1' })
    expect(await load('zap')).toEqual(ends(2, '--text zap names no column'))
    expect(await load('zip')).toEqual(prints('', 'imported 1 record\n'))
    expect(await node.get('users/ann')).toEqual({ id: 'ann', zip: '80331', n: 1 })
  })

  it('refuse to replace a set with a record that has no type', async () => {
    await node.set('banned').add('mallory')
    const stdin = `${numbered(0, 1)}{"key":"banned","value":["eve"]}`
    const { code, stderr } = await run(['import', '--url', node.url], { stdin })
    expect(code).toBe(2)
    expect(await node.set('banned').has('mallory')).toBe(true)
    expect(await node.get('k0')).toBe(0)
    expect(stderr).toMatch(/line 2: banned holds a set.*"type":"set".*\n.*--from-line 3/)
  })

  it('protect a set whether or not the list of merged values has been read completely', async () => {
    await Promise.all(Array.from({ length: 250 }, (_, at) => node.counter(`a${at}`).add(1)))
    await node.set('banned').add('mallory')
    for (const before of ['', numbered(0, 5)]) {
      const stdin = `${before}{"key":"banned","value":["eve"]}`
      expect((await run(['import', '--url', node.url], { stdin })).stderr).toContain('banned holds a set')
    }
  })

  it('stop at an invalid line, store only the lines before it, and show where to continue', async () => {
    const stdin = `${numbered(0, 700)}nope\n${numbered(700, 1400)}`
    const bad = await run(['import', '--url', node.url], { stdin })
    expect(bad).toEqual(ends(2, /^hearsay: ERR_INVALID_VALUE: line 701: not JSON: .* \(700 records imported\)\n/))
    expect(node.status().keys).toBe(700)
    const [, behind = ''] =
      /\n {2}hint: to skip line 701, continue with --from-line (\d+); to import it, /.exec(bad.stderr) ?? []
    expect(await run(['import', '--from-line', behind, '--url', node.url], { stdin })).toMatchObject({
      code: 0,
      stderr: 'imported 700 records\n',
    })
    // The skipped line need not even be text.
    const damaged = Buffer.concat([Buffer.from(numbered(0, 1)), Buffer.from([0xff, 10]), Buffer.from(numbered(1, 2))])
    expect(await run(['import', '--from-line', '3', '--url', node.url], { stdin: damaged })).toMatchObject({ code: 0 })
    const asJson = await run(['import', '--url', node.url, '--json'], { stdin })
    expect(asJson.code).toBe(2)
    expect(JSON.parse(asJson.stdout)).toEqual({ imported: 700, expired: 0, nextLine: 701 })
    const mended = stdin.replace('nope', '{"key":"mended","value":1}')
    expect(await run(['import', '--from-line', '701', '--url', node.url], { stdin: mended })).toEqual(
      prints('', 'imported 701 records\n'),
    )
    expect(node.status().keys).toBe(1401)
    expect(await run(['import', '--from-line', '1403', '--url', node.url], { stdin: mended })).toEqual(
      ends(2, 'the input ends with line 1401, before --from-line 1403'),
    )
  })

  it('skip a title, and name the cause if they store nothing or replace a record', async () => {
    const titled = 'Prices\nkey,value\na,1\nb,2\n'
    const cases: readonly (readonly [stdin: string, flags: string, code: number, words: string])[] = [
      [titled, '--from-line 2', 0, 'imported 2 records'],
      [titled, '--from-line 4', 0, 'imported 1 record'],
      [titled, '--from-line 5', 0, 'no record from line 5 on'],
      [titled, '--from-line 6', 2, 'ends with line 4'],
      [titled, '--from-line 9 --key id', 2, 'no header of a table with a column "id"'],
      ['key,value\na,"1\nb,2\n', '--from-line 3', 2, 'line 2: a quote in this row does not close'],
      [
        '{"key":"","value":1}',
        '--from-line 1',
        2,
        'ERR_INVALID_KEY: line 1: a key cannot be empty (0 records imported)',
      ],
      [numbered(0, 2), '--text value', 2, 'the input is JSON'],
      [
        `${titled}b,3\na,4`,
        '--from-line 2',
        0,
        '2 records replaced an earlier one with the same key, first "b" in line 5',
      ],
    ]
    for (const [stdin, flags, code, words] of cases) {
      const ended = await run(['import', ...flags.split(' '), '--url', url], { stdin })
      expect(ended, flags).toMatchObject({ code, stderr: expect.stringContaining(words) })
    }
  })

  it('store the lines before a value that is too large, and name its line', async () => {
    const node = await startNode({ valueBytesMax: 8 })
    const stdin = `${numbered(0, 300)}{"key":"x","value":"too long"}\n${numbered(300, 2_000)}nope`
    const { code, stderr } = await run(['import', '--url', node.url], { stdin })
    expect(code).toBe(2)
    expect(node.status().keys).toBe(300)
    expect(stderr).toContain('ERR_VALUE_TOO_LARGE: line 301: the value of x takes 10 bytes')
    expect(stderr).toContain('to skip line 301, continue with --from-line 302')
  })

  it('name the first of several values that are too large', async () => {
    const node = await startNode({ valueBytesMax: 8 })
    const tooLarge = '{"key":"x","value":"too long"}\n'
    const stdin = `${numbered(0, 300)}${tooLarge}${numbered(300, 499)}${tooLarge}`
    const { stderr } = await run(['import', '--url', node.url], { stdin })
    expect(stderr).toContain('ERR_VALUE_TOO_LARGE: line 301:')
    expect(stderr).toContain('to skip line 301')
  })

  it('accept a Consul export, and report that it was decoded', async () => {
    const stdin = '[\n\t{\n\t\t"key": "app/name",\n\t\t"flags": 0,\n\t\t"value": "QWRh"\n\t}\n]\n'
    expect(await run(['import', '--url', node.url], { stdin })).toEqual(
      prints(
        '',
        'hearsay: the values are base64, as etcd and Consul export them: they are stored decoded\nimported 1 record\n',
      ),
    )
    expect(await node.get('app/name')).toBe('Ada')
  })

  it('do not suggest skipping a line that contains further records', async () => {
    const records = '{"key":"a","value":1},{"key":"b"},{"key":"c","value":1}'
    const hint = async (stdin: string | Uint8Array): Promise<string | undefined> =>
      /hint: .*/.exec((await run(['import', '--url', url], { stdin })).stderr)?.[0]
    expect(await hint(`[${records}]`)).toBe('hint: to import line 1, correct it and repeat the import')
    expect(await hint(`[\n${records}]`)).toBe('hint: to import line 2, correct it and continue with --from-line 2')
    expect(await hint('{\n"a":1,\n"b":NaN\n}')).toBe('hint: correct line 3 and repeat the import')
    // Nothing of a table is stored if one of its lines is no text.
    const table = Buffer.from('key,value\na,1\nb,Z\u00fcrich', 'latin1')
    expect(await hint(table)).toBe('hint: correct it and repeat the import')
  })

  it('name fields that an import ignores', async () => {
    const stdin = '{"key":"a","value":1,"note":"x"}\n{"key":"b","value":1,"by":"y","note":2}'
    expect(await run(['import', '--url', url], { stdin })).toEqual(
      prints('', 'hearsay: ignored the fields "note", "by"\nimported 2 records\n'),
    )
    const asJson = await run(['import', '--json', '--url', url], { stdin })
    expect(JSON.parse(asJson.stdout)).toEqual({ imported: 2, expired: 0, ignored: ['note', 'by'] })
  })
})

describe('a batch writer', () => {
  const value = new Uint8Array(1)

  it('limits the batches in flight, sends them in order, and stops after a failure', async () => {
    const answers: { resolve(value: never): void; reject(error: Error): void }[] = []
    const sent: (readonly BatchOperation<Uint8Array>[])[] = []
    const batch = (operations: readonly BatchOperation<Uint8Array>[]): Promise<never> => {
      sent.push(operations)
      return new Promise((resolve, reject) => answers.push({ resolve, reject }))
    }
    const writer = new BatchWriter({ batch }, () => {})
    const adding = (async () => {
      for (let line = 1; ; line++) await writer.add({ key: `k${line}`, value }, { number: line })
    })()
    await new Promise((resolve) => setImmediate(resolve))
    expect(sent).toHaveLength(BATCHES_IN_FLIGHT_MAX)
    expect(sent.flat().map(({ key }) => key)).toEqual(Array.from({ length: 2000 }, (_, i) => `k${i + 1}`))
    answers[1]?.reject(new HearsayError('ERR_OVERLOADED', 'full'))
    await expect(adding).rejects.toThrow('lines 501 to 1000: full')
    for (const at of [0, 2, 3]) answers[at]?.resolve({} as never)
    await expect(writer.finish()).rejects.toThrow('full')
    expect(sent.length).toEqual(BATCHES_IN_FLIGHT_MAX)
    expect(writer.written).toBe(1500)
    // Later batches may be stored, so the lines known to be stored end before the failed batch.
    expect(writer.firstUnwritten).toBe(501)
  })

  it('sends a batch early if it has many bytes', async () => {
    const sizes: number[] = []
    const batch = async (operations: readonly unknown[]): Promise<never> => {
      sizes.push(operations.length)
      return {} as never
    }
    const writer = new BatchWriter({ batch }, () => {})
    for (let line = 1; line <= 5; line++)
      await writer.add({ key: 'k', value: new Uint8Array(100_000) }, { number: line })
    await writer.finish()
    expect(sizes).toEqual([3, 2])
  })
})

describe('a record without a key', () => {
  it.each([
    ['an empty cell', 'id,name\n1,Anna\n,Bob\n', ['--key', 'id'], 3],
    ['a cell of spaces', 'id,name\n1,Anna\n"  ",Bob\n', ['--key', 'id'], 3],
    ['a short row', 'name,id\nAnna,1\nBob\n', ['--key', 'id'], 3],
    ['an empty cell in the column key', 'key,value\n1,Anna\n,Bob\n', [], 3],
    ['an empty field', '{"id":1}\n{"id":""}\n', ['--key', 'id'], 2],
    ['an empty key', '{"key":"1","value":1}\n{"key":"","value":2}\n', [], 2],
    ['an empty name', '{\n"1":1,\n"":2\n}', [], 3],
  ])('is refused, and not stored under the bare prefix: %s', async (_, stdin, flags, line) => {
    const result = await run(['import', '--prefix', 'users/', ...flags, '--url', url], { stdin })
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining(`line ${line}: `) })
    expect(await node.keys().toArray()).toEqual(['users/1'])
  })
})
