/** Files that an import could misread: tables with comments, and incomplete or handwritten files of etcd and Consul. */

import { describe, expect, it } from 'vitest'
import { importLines } from '../../../src/cli/records/import-lines.ts'
import { bytes } from '../../../src/client/codecs/codec.ts'
import { A, connected } from '../../support/virtual-client.ts'

async function imported(text: string, textColumns: readonly string[] = [], fromLine = 1) {
  const { time, connect } = await connected()
  const input = (async function* () {
    yield Buffer.from(text)
  })()
  const form = { codec: 'json', prefix: '', keyField: undefined, textColumns } as const
  const kv = connect(A, { codec: bytes })
  const done = importLines(input, kv, { form, fromLine, onWritten() {} })
  let isDone = false
  void done.then(() => {
    isDone = true
  })
  // The parser of tables runs on real streams.
  while (!isDone) await Promise.all([time.settle(), new Promise(setImmediate)])
  const { failure, notes } = await done
  const entries = await time.result(kv.scan().toArray())
  const stored = Object.fromEntries(entries.map(({ key, value }) => [key, Buffer.from(value).toString()]))
  return { stored, failure: (failure as Error | undefined)?.message, notes: notes.join('\n') }
}

describe('a row of a table', () => {
  it.each([
    'key,value\nfree,10\n# trial,50\n',
    'key,value\nfree,10\n  // trial,50\n',
    'key,value\nfree,10\n-- trial,50\n',
    'key,value\nfree,10\n; trial,50\n',
    'key,value\nfree,10\n########\n',
    'key,value\nfree,10\n#trial,50\n',
    'key,value\nfree,10\n//trial,50\n',
    'key,value\nfree,10\n--trial,50\n',
    'key,value\nfree,10\n;trial,50\n',
    'key,value\nfree,10\n/*trial,50*/\n',
    'key,value\n\n#free,10\n#trial,50\n',
    'key,value\nfree,10\n# one, two, three\n',
    '```csv\nkey,value\n```\n',
    'id,key,value\n1,free,10\n# 2,trial,50\n',
    '# limits\nkey,value\n#trial,50\nfree,10\n',
    '"# limits",""\n"key","value"\n"# trial","50"\n"free","10"\n',
  ])('is refused as a comment in %j', async (text) => {
    expect((await imported(text)).failure).toMatch(/^line 3: the row begins with \S+ like a comment/)
  })

  it('is refused as a comment when the import continues below the title', async () => {
    expect((await imported('# limits\nkey,value\nfree,10\n#trial,50\n', [], 3)).failure).toMatch(/^line 4: .* comment/)
  })

  it('does not change the type of a column if it is a comment', async () => {
    expect((await imported('key,value\n# trial,none\nfree,10\n', [], 3)).stored).toEqual({ free: '10' })
  })

  it.each([
    ['# colours\nkey,value\n#f00,1\n#0f0,1\n', '#f00', ['key']],
    ['key,value\nrandom,1\n#general,1\n', '#general', ['key']],
    ['key,value\nrandom,1\n"#general",1\n', '#general', []],
    ['key,value\nfile,1\n--verbose,1\n', '--verbose', ['key']],
    ['# fields\nkey,value\nname,1\n"# of seats",1\n', '# of seats', []],
    ['# fields\nkey,value\nname,1\n# of seats,1\n', '# of seats', ['key']],
  ])('is data in %j', async (text, key, textColumns) => {
    expect((await imported(text, textColumns)).stored[key]).toBe('1')
  })
})

describe('a file for Consul', () => {
  const euro = { key: 'currency', value: btoa('euro') }

  it('is decoded as a whole if only a later record has flags', async () => {
    const { stored } = await imported(JSON.stringify([euro, { key: 'folder/' }, { key: 'n', flags: 0, value: 'NDI=' }]))
    expect(stored).toEqual({ currency: '"euro"', 'folder/': '""', n: '42' })
  })

  it('is decoded although its first value looks like a word', async () => {
    const records = [{ key: 'binary', value: 'test' }, euro].map((record) => ({ ...record, flags: 0 }))
    const { stored } = await imported(JSON.stringify(records))
    expect(stored.currency).toBe('"euro"')
  })

  it.each([
    '[{"key":"lock","flags":3304740253564472344,"value":"bWU="}]',
    '[{"Key":"lock","Flags":3304740253564472344,"Value":"bWU="}]',
  ])('is decoded with the flags of a lock: %s', async (text) => {
    expect((await imported(text)).stored).toEqual({ lock: '"me"' })
  })

  it('stays as it is without any flags, like ordinary base64 text', async () => {
    expect((await imported(JSON.stringify([euro]))).stored).toEqual({ currency: '"ZXVybw=="' })
  })

  it.each([{ key: 'config/', value: '' }, { key: 'config/', value: null }, { key: 'empty' }])(
    'is refused as a whole without any flags if it has the record %j',
    async (folder) => {
      const outcome = await imported(JSON.stringify([euro, folder]))
      expect(outcome).toEqual({ stored: {}, notes: '', failure: expect.stringContaining('add "flags":0') })
    },
  )

  it('stays base64 text with a folder if each record has its own line', async () => {
    const lines = [euro, { key: 'config/', value: '' }].map((record) => JSON.stringify(record))
    expect((await imported(lines.join('\n'))).stored).toEqual({ currency: '"ZXVybw=="', 'config/': '""' })
  })

  it('is told how to be decoded if it has no flags', async () => {
    expect((await imported(JSON.stringify([euro]))).notes).toContain('add "flags":0 to one record')
  })

  it('is not suspected among ordinary words', async () => {
    expect((await imported('[{"key":"a","value":"test"},{"key":"b","value":"blue"}]')).notes).toBe('')
  })
})

describe('an etcd dump', () => {
  const record = (key: string, value?: string) => ({ key: btoa(key), create_revision: 2, mod_revision: 2, value })
  const header = { cluster_id: 1 }
  const keys = [record('a'), record('b')]
  const whole = JSON.stringify({ header, kvs: [record('a'), record('b', 'NDI=')], count: 2 })

  it.each([
    ['is limited', JSON.stringify({ header, kvs: [record('a', 'NDI=')], more: true, count: 2 }), '--limit'],
    ['is limited and has no header', JSON.stringify({ kvs: [record('a', 'NDI=')], more: true }), '--limit'],
    ['breaks off', whole.slice(0, -12), 'not JSON'],
    ['has only a count', JSON.stringify({ header, count: 2 }), '--count-only'],
    ['has only keys', JSON.stringify({ header, kvs: keys, count: 2 }), '--keys-only'],
    ['has only keys, in an array', JSON.stringify(keys), '--keys-only'],
    ['has only keys, in lines', keys.map((one) => JSON.stringify(one)).join('\n'), '--keys-only'],
    ['has a binary key', JSON.stringify({ header, kvs: [record('\xff', 'NDI='), record('a', 'NDI=')] }), 'not UTF-8'],
  ])('is refused if it %s', async (_, text, cause) => {
    expect(await imported(text)).toMatchObject({ stored: {}, failure: expect.stringContaining(cause) })
  })

  it('may begin with an empty value', async () => {
    expect((await imported(whole)).stored).toEqual({ a: '""', b: '42' })
  })
})
