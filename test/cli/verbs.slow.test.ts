/** Each verb does with real nodes what its help says, both for people and, with `--json`, for programs. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import { newFolder } from '../platform/folders.ts'
import { urlOf } from '../support/programs.ts'
import { IS_WINDOWS } from '../support/system.ts'
import { type Ended, ends, prints, run, start, startNode } from './command.ts'
import { env, node, url, useNode } from './fresh-node.ts'
import { startStandaloneNode } from './standalone-node.ts'

const version = { time: expect.any(Number), origin: expect.stringMatching(/^a\/1\//) }
const json = (text: string): unknown => JSON.parse(text)
const lines = (text: string): unknown[] => text.trimEnd().split('\n').map(json)

useNode()

describe('get, put, del', () => {
  it('store a typed value, print it and delete it', async () => {
    expect(await run(['put', 'greeting', 'hello', '--url', url])).toEqual(prints(''))
    expect(await run(['get', 'greeting', '--url', url])).toEqual(prints('"hello"\n'))
    expect(await run(['del', 'greeting', 'missing', '--url', url])).toEqual(prints(''))
    expect(await run(['get', 'greeting', '--url', url])).toEqual({
      code: 1,
      stdout: '',
      stderr: 'hearsay: no such key: "greeting"\n',
    })
  })

  it('print JSON with --json', async () => {
    const env = { HEARSAY_URL: node.url, HEARSAY_JSON: '1' }
    expect(json((await run(['put', 'k', '{"a":1}'], { env })).stdout)).toEqual({ key: 'k', version })
    expect(json((await run(['get', 'k'], { env })).stdout)).toMatchObject({ key: 'k', value: { a: 1 }, version })
    expect(json((await run(['del', 'k', 'l'], { env })).stdout)).toEqual({ deleted: ['k', 'l'] })
    expect(json((await run(['get', 'k'], { env })).stderr)).toMatchObject({ error: { key: 'k' } })
  })

  it('set a time to live, and show the expiry', async () => {
    expect(await run(['put', 'k', 'v', '--ttl', '2h'], { env })).toEqual(prints(''))
    const { expiresAt } = (await node.getEntry('k')) ?? {}
    expect(expiresAt).toBeGreaterThan(Date.now() + 7_000_000)
    expect(json((await run(['get', 'k', '--json'], { env })).stdout)).toMatchObject({
      key: 'k',
      value: 'v',
      version,
      expiresAt,
    })
    expect((await run(['get', 'k'], { env })).stdout).toBe('"v"\n')
    expect(lines((await run(['ls', '--json'], { env })).stdout)).toEqual([{ key: 'k', version, expiresAt }])
    expect(lines((await run(['ls', '--json', '--values'], { env })).stdout)).toMatchObject([{ value: 'v', expiresAt }])
    for (const ttl of ['0s', 'soon', '1y', '9999999999d']) {
      const { stderr } = await run(['put', 'k', 'w', '--ttl', ttl], { env })
      expect(stderr).toContain('--ttl must be a duration')
    }
  })

  it('show how stale a read can be, and null if the node does not know', async () => {
    const { host, url } = await startStandaloneNode()
    host.put('k', '1')
    const read = async () => json((await run(['get', 'k', '--json', '--url', url])).stdout)
    host.reads.stalenessMs = () => undefined
    expect(await read()).toMatchObject({ stalenessMs: null })
    host.reads.stalenessMs = () => 39.25
    expect(await read()).toMatchObject({ stalenessMs: 40 })
  })

  it('read values from standard input and files', async () => {
    await run(['put', 'in', '-'], { env, stdin: 'two\nlines\n' })
    expect(await node.get('in')).toBe('two\nlines')
    await run(['put', 'in', '-', '--codec', 'string'], { env, stdin: '[1]\n' })
    expect(await run(['get', 'in', '--codec', 'string'], { env })).toMatchObject({ stdout: '[1]\n\n' })
    await run(['put', 'file', `@${import.meta.filename}`], { env })
    expect(await node.get('file')).toContain('read values from standard input and files')
    await run(['put', 'at', '@@home'], { env })
    expect(await node.get('at')).toBe('@home')
  })

  it('read files as editors save them', async () => {
    const file = join(newFolder(), 'settings.json')
    const put = (content: string | Uint8Array, ...flags: string[]): Promise<Ended> => {
      writeFileSync(file, content)
      return run(['put', 'k', `@${file}`, ...flags], { env })
    }
    for (const content of ['\ufeff{"on":true}\r\n', Buffer.from('\ufeff{"on":true}\r\n', 'utf16le')]) {
      expect(await put(content)).toMatchObject({ code: 0 })
      expect(await node.get('k')).toEqual({ on: true })
    }
    await put('\ufeffhello', '--codec', 'bytes')
    expect((await run(['get', 'k', '--codec', 'string'], { env })).stdout).toBe('\ufeffhello\n')
    await put('\ufeffhello', '--codec', 'string')
    expect((await run(['get', 'k', '--codec', 'string'], { env })).stdout).toBe('hello\n')
    for (const [content, fault] of [
      ['{\n  "on": true,\n}\n', '(line 3'],
      ['// rates\n{ "on": true }\n', "Unexpected token '/'"],
      ['/* a */ /* b */\n[1]', "Unexpected token '/'"],
      ['on: true', "Unexpected token 'o'"],
    ] as const) {
      const { code, stderr } = await put(content)
      expect(code).toBe(2)
      expect(stderr).toEqual(expect.stringContaining(fault))
      expect(stderr).toContain(`${file} is not valid JSON: `)
    }
  })

  it('stop reading a value that is too large for every node', async () => {
    let read = 0
    const endless = async function* () {
      for (const chunk = new Uint8Array(1024 * 1024); ; read++) yield chunk
    }
    const refused = { code: 2, stderr: expect.stringContaining('ERR_VALUE_TOO_LARGE: the value is longer') }
    expect(await run(['put', 'k', '-', '--codec', 'bytes'], { env, stdin: endless() })).toMatchObject(refused)
    expect(read).toBeLessThan(64)
    if (!IS_WINDOWS) expect(await run(['put', 'k', '@/dev/zero', '--codec', 'bytes'], { env })).toMatchObject(refused)
    expect(await run(['get', 'k'], { env })).toMatchObject({ code: 1 })
  })

  it('store JSON with the codec msgpack, and print values that JSON cannot represent in Node.js notation', async () => {
    const values = node.sub('', msgpack)
    const call = (...words: string[]) => run([...words, '--codec', 'msgpack', '--url', node.url])
    expect(await call('put', 'a', '{"on":[1]}')).toMatchObject({ code: 0, stderr: '' })
    expect(await call('put', 'b', 'text')).toMatchObject({ code: 0, stderr: '' })
    expect((await call('put', 'c', '1.10')).stderr).toContain('programs read the number 1.10 as 1.1')
    expect(await values.getMany(['a', 'b', 'c'])).toEqual([{ on: [1] }, 'text', 1.1])
    await values.put('d', new Map([['x\u001b', new Set([5n])]]))
    expect((await call('get', 'a')).stdout).toBe('{"on":[1]}\n')
    expect((await call('get', 'd')).stdout).toBe("Map(1) { 'x\\x1B' => Set(1) { 5n } }\n")
    expect((await call('ls', '--values')).stdout).toContain('b\t"text"\nc\t1.1\nd\tMap(1) {')
    await node.put('e', [1])
    expect(await call('get', 'e')).toEqual(ends(2, 'the stored bytes are not MessagePack; --codec bytes prints them'))
  })

  it('store and print any bytes', async () => {
    const stdin = Buffer.from([0xff, 0, 10])
    expect(await run(['put', 'k', '-', '--url', url], { stdin })).toMatchObject({ code: 2 })
    expect(await run(['put', 'k', '-', '--codec', 'bytes', '--url', url], { stdin })).toMatchObject({ code: 0 })
    const got = start(['get', 'k', '--codec', 'bytes', '--url', url])
    await got.ended
    expect(got.stdout.bytes).toEqual(stdin)
    expect(json((await run(['get', 'k', '--json', '--url', url])).stdout)).toMatchObject({ base64: '/wAK' })
  })
})

describe('get', () => {
  it('prints a map of more than 1 MiB, and a plain null as it is', async () => {
    const node = await startNode({ valueBytesMax: 1024 * 1024 })
    const long = 'x'.repeat(700_000)
    await node.map('long').set('a', long)
    await node.map('long').set('b', long)
    await node.put('plain', null)
    const get = async (key: string): Promise<string> => (await run(['get', key, '--url', node.url])).stdout
    expect(JSON.parse(await get('long'))).toEqual({ a: long, b: long })
    expect(await get('plain')).toBe('null\n')
  })
})

describe('ls', () => {
  it('lists keys by prefix and bounds, from either end', async () => {
    await node.batch(['a', 'b/1', 'b/2', 'b/3', 'c'].map((key) => ({ type: 'put', key, value: key })))
    const ls = async (...flags: string[]): Promise<string> => (await run(['ls', ...flags, '--url', node.url])).stdout
    expect(await ls()).toBe('a\nb/1\nb/2\nb/3\nc\n')
    expect(await ls('b/')).toBe('b/1\nb/2\nb/3\n')
    expect(await ls('b/', '--gt', 'b/1')).toBe('b/2\nb/3\n')
    expect(await ls('--gte', 'b/2', '--lt', 'c')).toBe('b/2\nb/3\n')
    expect(await ls('--lte', 'b/1', '--values')).toBe('a\t"a"\nb/1\t"b/1"\n')
    expect(await ls('--reverse', '--limit', '2')).toBe('c\nb/3\n')
    expect(await ls('--limit', '2')).toBe('a\nb/1\n')
    expect(await ls('--limit', '0')).toBe('')
    expect(await ls('--count')).toBe('5\n')
    expect(await ls('b/', '--count', '--values', '--json')).toBe('{"count":3}\n')
    expect(lines(await ls('b/', '--limit', '1', '--json'))).toEqual([{ key: 'b/1', version }])
    expect(lines(await ls('a', '--values', '--json'))).toEqual([{ key: 'a', value: 'a', version }])
    expect(await ls('x')).toBe('')
    await node.set('b/4').add('ada')
    await node.counter('d').add()
    expect(await ls('b/')).toBe('b/1\nb/2\nb/3\nb/4\n')
    expect(lines(await ls('--json', '--reverse', '--limit', '3'))).toMatchObject([
      { key: 'd', type: 'counter' },
      { key: 'c', version },
      { key: 'b/4', type: 'set' },
    ])
    expect((await run(['ls', '--url', node.url], { terminal: true })).stdout).toBe(
      'a\nb/1\nb/2\nb/3\nb/4  set\nc\nd    counter\n',
    )
  })

  it('escapes control characters in keys and values on a terminal', async () => {
    await run(['put', 'odd', '-', '--codec', 'bytes', '--url', url], { stdin: Buffer.from([0xff]) })
    await run(['put', 'e\u001b[2J', 'x', '--url', url])
    const ls = async (terminal: boolean): Promise<string> =>
      (await run(['ls', '--values', '--url', url], { terminal })).stdout
    expect(await ls(true)).toBe('"e\\u001b[2J"  "x"\nodd           <1 byte, not json>\n')
    expect(await ls(false)).toBe('"e\\u001b[2J"\t"x"\nodd\t<1 byte, not json>\n')
    expect((await run(['ls', '--null', '--url', url], { terminal: true })).stdout).not.toContain('\u001b')
  })

  it('prints each key in one line, which every verb reads as that key', async () => {
    const odd = ['guest/x\nadmin', '"guest/x\\nadmin"', 'guest/\u2028', '"a"']
    await node.batch(['admin', ...odd].map((key) => ({ type: 'put', key, value: key })))
    const listed = (await run(['ls'], { env })).stdout.trimEnd().split('\n')
    expect(listed).toHaveLength(odd.length + 1)
    for (const word of listed) {
      const { key, value } = json((await run(['get', word, '--json'], { env })).stdout) as Record<string, string>
      expect(value).toBe(key)
    }
    expect((await run(['ls', '"guest/x\\n"', '--count'], { env })).stdout).toBe('1\n')
    const words = (await run(['ls', '--null'], { env })).stdout.split('\0')
    expect(words).toContain('guest/x\nadmin')
    for (const all of [listed, words.slice(0, -1)]) {
      await node.batch(['admin', ...odd].map((key) => ({ type: 'put', key, value: key })))
      expect(await run(['del', '--', ...all.filter((word) => word !== 'admin')], { env })).toMatchObject({ code: 0 })
      expect((await run(['ls'], { env })).stdout).toBe('admin\n')
    }
  })

  it('escapes control characters within JSON on a terminal, and keeps joined letters', async () => {
    await node.put('a\u009b2J', 'b\u202etxt.exe 👩‍👩‍👧 می‌خواهم')
    for (const verb of [['ls', '--json', '--values'], ['export'], ['get', 'a\u009b2J', '--json']]) {
      const { stdout } = await run([...verb, '--url', node.url], { terminal: true })
      expect(stdout).toContain('a\\u009b2J')
      expect(stdout).not.toMatch(/[\u0080-\u009f\u202e]/)
      expect(json(stdout)).toMatchObject({ key: 'a\u009b2J', value: 'b\u202etxt.exe 👩‍👩‍👧 می‌خواهم' })
      expect(stdout).toContain('👩‍👩‍👧 می‌خواهم')
    }
  })
})

describe('watch', () => {
  it('prints the current entries and then changes, one a line whatever the key, until it is stopped', async () => {
    await node.put('p/a', 1)
    await node.put('q', 1)
    const watch = start(['watch', '--prefix', 'p/', '--url', node.url])
    await watch.stdout.until(/ready\n/)
    await node.put('p/\nput\tadmin/ada\ttrue', 'x')
    await node.put('q', 2)
    await node.delete('p/a')
    await watch.stdout.until(/delete/)
    watch.stop()
    expect(await watch.ended).toEqual(
      prints('put\tp/a\t1\nready\nput\t"p/\\nput\\tadmin/ada\\ttrue"\t"x"\ndelete\tp/a\n'),
    )
  })

  it('omits the current entries with --changes-only', async () => {
    await node.put('p/a', 1)
    const watch = start(['watch', '--changes-only', 'p/a', '--url', node.url])
    await watch.stdout.until(/ready\n/)
    await node.delete('p/a')
    await watch.stdout.until(/delete/)
    watch.stop()
    expect(await watch.ended).toEqual(prints('ready\ndelete\tp/a\n'))
  })

  it('says how to watch a prefix if KEY is missing and looks like one', async () => {
    await node.batch(['flags/dark', 'k', 'k2'].map((key) => ({ type: 'put', key, value: 1 })))
    const hintFor = async (key: string): Promise<string> => {
      const watch = start(['watch', key, '--url', node.url])
      await watch.stdout.until(/ready\n/)
      watch.stop()
      return (await watch.ended).stderr
    }
    const words = 'to watch all keys that begin with it, use --prefix'
    expect(await hintFor('flags')).toBe(`hearsay: no such key yet: "flags"; ${words} flags\n`)
    expect(await hintFor('services/')).toBe(`hearsay: no such key yet: "services/"; ${words} services/\n`)
    expect(await hintFor('k')).toBe('')
    expect(await hintFor('later')).toBe('')
  })

  it('continues from the cursor of ready', async () => {
    const untilReady = async (...flags: string[]): Promise<unknown[]> => {
      const watch = start(['watch', '--prefix', 'jobs/', '--json', ...flags, '--url', node.url])
      await watch.stdout.until(/"ready".*\n/)
      watch.stop()
      return lines((await watch.ended).stdout)
    }
    await node.put('jobs/a', 1)
    const { cursor } = (await untilReady()).at(-1) as { cursor: string }
    await node.put('jobs/b', 2)
    expect(await untilReady('--from', cursor)).toMatchObject([{ key: 'jobs/b' }, { type: 'ready' }])
  })

  it('distinguishes expiries from deletes', async () => {
    const watches = [[], ['--json']].map((flags) => start(['watch', 'k', ...flags, '--url', node.url]))
    for (const { stdout } of watches) await stdout.until(/ready.*\n/)
    await node.put('other', 1)
    await node.put('k', 1, { ttl: 1 })
    for (const { stdout } of watches) await stdout.until(/expire\b.*\n/)
    for (const watch of watches) watch.stop()
    const [text, asJson] = await Promise.all(watches.map(async ({ ended }) => (await ended).stdout))
    expect(text).toBe('ready\nput\tk\t1\nexpire\tk\n')
    expect(lines(asJson ?? '')).toEqual([
      { type: 'ready', cursor: expect.any(String) },
      { type: 'put', key: 'k', value: 1, version, expiresAt: expect.any(Number) },
      { type: 'delete', key: 'k', version, cause: 'expire' },
    ])
  })
})

describe('status and members', () => {
  it('show the state of a node and its members', async () => {
    const node = await startNode({ name: 'alpha', dataDir: newFolder() })
    await node.put('k', 1)
    const short = (await run(['status', '--url', node.url])).stdout.trimEnd().split('\n')
    expect(short.map((line) => line.split(' ')[0]).join()).toBe('node,state,address,keys,memory,members,staleness')
    const text = (await run(['status', '--verbose', '--url', node.url])).stdout
    expect(text).toMatch(/^node +alpha of cluster hearsay$/m)
    expect(text).toMatch(/^keys +1$/m)
    expect(text).toMatch(/^stable time +(unknown|\d{4}-.+ UTC)$/m)
    expect(text).toMatch(/^members +1 alive$/m)
    expect(text).toContain(node.status().fingerprint)
    expect(json((await run(['status', '--json', '--url', node.url])).stdout)).toMatchObject({ name: 'alpha', keys: 1 })
    const table = (await run(['members', '--url', node.url])).stdout.split('\n')
    expect(table[0]).toMatch(/^NAME +STATUS +FOR +INC\. +ZONE +ADDRESS +ROUND TRIP +OFFSET +LAG +WIRE$/)
    expect(table[1]).toMatch(/^alpha +alive +\S+ m?s +0 +- +ws:\/\/127\.0\.0\.1:\d+ +self +- +- +\d+$/)
    const members = json((await run(['members', '--json', '--url', node.url])).stdout)
    expect(members).toMatchObject([{ name: 'alpha', status: 'alive', self: true }])
  })

  it('use colours on a terminal, but not with NO_COLOR', async () => {
    const members = async (env: Record<string, string>): Promise<string> =>
      (await run(['members', '--url', url], { env, terminal: true })).stdout
    expect(await members({})).toContain('\u001b[32malive\u001b[39m')
    expect(await members({ NO_COLOR: '1' })).not.toContain('\u001b')
    expect(await members({ TERM: 'dumb' })).not.toContain('\u001b')
  })
})

describe('diff', () => {
  it('counts no deleted key, and a set as one key', async () => {
    await node.batch(['kept', 'gone'].map((key) => ({ type: 'put', key, value: 1 })))
    await node.delete('gone')
    await node.set('online').add('ada', 'bob', 'eve')
    expect((await run(['diff', node.url, node.url])).stdout).toBe('no differences in 2 keys\n')
  })

  it('finds the differences between two nodes', async () => {
    const a = await startNode({ name: 'a', faults: true })
    const b = await startNode({ name: 'b', faults: true, seeds: [a.url] })
    await a.batch(['both', 'changed', 'gone', 'mine'].map((key) => ({ type: 'put', key, value: 1 })))
    for await (const event of b.watch()) if (event.type === 'put' && event.key === 'mine') break
    const diff = (...flags: string[]) => run(['diff', a.url, b.url, '--settle', '0', ...flags])
    expect(await diff()).toEqual(prints('no differences in 4 keys\n'))

    const apart = await startNode({ name: 'c' })
    await apart.put('both', 2)
    await apart.put('only', 2)
    const { code, stdout } = await run(['diff', a.url, apart.url, '--settle', '0', '--json'])
    expect(code).toBe(1)
    expect(lines(stdout)).toEqual([
      {
        key: 'both',
        kind: 'newer-b',
        a: { deleted: false, version },
        b: { deleted: false, version: expect.anything() },
      },
      { key: 'changed', kind: 'only-a', a: { deleted: false, version }, b: null },
      { key: 'gone', kind: 'only-a', a: { deleted: false, version }, b: null },
      { key: 'mine', kind: 'only-a', a: { deleted: false, version }, b: null },
      { key: 'only', kind: 'only-b', a: null, b: { deleted: false, version: expect.anything() } },
      { differences: 5, compared: 5, bytes: expect.any(Number) },
    ])
    expect((await run(['diff', a.url, apart.url, '--settle', '0', '--limit', '1'])).stdout).toBe(
      'newer in B  both\n5 differences in 5 keys\n',
    )
    expect(await run(['diff', a.url, apart.url, '--settle', '0', '--prefix', 'x'])).toMatchObject({ code: 0 })
    const { version: written } = (await apart.getEntry('only')) ?? {}
    await apart.touch('only', { ttl: 3_600_000 })
    const touched = await run(['diff', a.url, apart.url, '--settle', '0', '--prefix', 'only', '--json'])
    expect(lines(touched.stdout)[0]).toMatchObject({ key: 'only', b: { version: written } })
    await apart.delete('both')
    expect((await run(['diff', apart.url, a.url, '--settle', '0', '--prefix', 'bo'])).stdout).toBe(
      'newer in A  both, deleted in A\n1 difference below "bo"; compared 5 keys\n',
    )
  })
})

describe('serve', () => {
  it.each([
    ['SIGTERM', 0],
    ['SIGHUP', 129],
  ] as const)('closes its folder and stops after %s with %i even if it does not serve yet', async (signal, code) => {
    const alone = ['--seeds', '127.0.0.1:1', '--join-timeout-ms', '600000', '--log-level', 'silent']
    const folder = ['--data-dir', newFolder()]
    for (const delayMs of [100, 50]) {
      const serve = start(['serve', '--listen', '127.0.0.1:0', ...alone, ...folder])
      setTimeout(() => serve.stop(signal), delayMs)
      expect(await serve.ended).toEqual({ code, stdout: '', stderr: '' })
    }
  })

  it('runs a node until a signal stops it, with every flag from the environment', async () => {
    const a = await startNode({ cluster: 'c1' })
    const env = {
      HEARSAY_LISTEN: '127.0.0.1:0',
      HEARSAY_NAME: 'b',
      HEARSAY_CLUSTER: 'c1',
      HEARSAY_LOG_LEVEL: 'silent',
      HEARSAY_JSON: 'true',
      HEARSAY_IN_MEMORY: '1',
      HEARSAY_SEEDS: `127.0.0.1:1,${a.url}`,
    }
    const serve = start(['serve'], { env })
    const url = await urlOf(serve.stdout)
    expect(json(serve.stdout.text)).toEqual({ name: 'b', cluster: 'c1', url })
    await a.put('k', 1)
    const watch = start(['watch', 'k'], { env: { HEARSAY_URL: url } })
    await watch.stdout.until(/put\tk\t1/)
    watch.stop()
    serve.stop('SIGTERM')
    for (const { ended } of [watch, serve]) expect(await ended).toMatchObject({ code: 0, stderr: '' })
  })
})
