/** An export and an import keep the bytes of every value, and an edit between them is never overridden. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { bytes, string } from '../../src/client/codecs/codec.ts'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import { depth } from '../support/depth.ts'
import { type Ended, ends, run } from './command.ts'
import { env, node, useNode } from './fresh-node.ts'

useNode()

/** 2⁴⁰ as a MessagePack float, which the codec would write as an integer. */
const LARGE_FLOAT = Buffer.from('cb4270000000000000', 'hex')
const anySpace = fc.string({ unit: fc.constantFrom(' ', '\t', '\r', '\n'), maxLength: 2 })
const anyJson = fc.oneof(
  fc.tuple(fc.jsonValue({ maxDepth: 2 }), anySpace).map(([value, indent]) => JSON.stringify(value, undefined, indent)),
  fc.constantFrom('1.0', '-0', '1e400', '12345678901234567890', '{"a":1, "a":2}', '"\\u00e9\u2028"', '\ufeff{}'),
)
const anyText = fc.string({ unit: 'binary' })
const anyValue = fc.oneof(
  fc.tuple(anySpace, anyJson, anySpace).map((parts) => Buffer.from(parts.join(''))),
  anyText.map((text) => Buffer.from(text)),
  fc.uint8Array(),
  fc.array(fc.oneof(fc.double(), anyText)).map((value) => msgpack.encode(value)),
)
const anyName = fc.oneof(anyText, fc.constantFrom('__proto__', ' a\r\n'))

/** Copies the keys below `a/` to `b/a/`. */
async function copy(codec: string, edit = (text: string): string => text): Promise<Ended> {
  const { stdout } = await run(['export', 'a/', '--codec', codec], { env })
  return run(['import', '--prefix', 'b/', '--codec', codec], { env, stdin: edit(stdout) })
}

describe.each(['json', 'string', 'bytes', 'msgpack'])('a copy with the codec %s', (codec) => {
  it('has the same values, fields and members', async () => {
    const store = node.sub('', bytes)
    const property = fc.property(anyName, anyValue, async (name, value) => {
      await Promise.all([store.delete('a/map'), store.delete('a/set')])
      await store.put('a/plain', value)
      await store.map('a/map').set(name, value)
      await store.set('a/set').add(name)
      expect((await copy(codec)).stderr).toBe('imported 3 records\n')
      expect(await store.get('b/a/plain')).toEqual(await store.get('a/plain'))
      expect(await store.map('b/a/map').entries()).toEqual(await store.map('a/map').entries())
      expect(await store.set('b/a/set').values()).toEqual(await store.set('a/set').values())
    })
    await fc.assert(property, {
      numRuns: depth(15, 500),
      examples: [
        ['f', LARGE_FLOAT],
        ['f', Buffer.from(' 42\n')],
      ],
    })
  })

  it('can still increment an incremented field', async () => {
    await node.map('a/cart').add('eggs', 6)
    await copy(codec)
    expect(await node.map('b/a/cart').add('eggs', 1)).toBe(7)
  })
})

describe('the MessagePack number 53', () => {
  it.each([
    ['a record', '{"key":"k","value":53}', '35'],
    ['an array of records', '[{"key":"k", "value": 53 }]', '35'],
    ['a record with a copy', '{"key":"k","value":53,"exactBase64":"zDU="}', 'cc35'],
    ['an edited record', '{"key":"k","value":53,"exactBase64":"zDQ="}', 'cc35'],
    ['a table', 'key,value\nk,53\n', 'cc35'],
    ['an object', '{"k":53}', 'cc35'],
    ['a record of Consul', '[{"key":"k","flags":0,"value":"NTM="}]', 'cc35'],
  ])('is imported from %s', async (_, stdin, hex) => {
    await run(['import', '--codec', 'msgpack'], { env, stdin })
    expect(Buffer.from((await node.sub('', bytes).get('k')) ?? []).toString('hex')).toBe(hex)
  })
})

describe('an exported record', () => {
  const STORED = '{\n  "id": 9007199254740993\n}\n'

  it('has the parsed value for other programs', async () => {
    await node.sub('', string).put('k', ' 42')
    expect(JSON.parse((await run(['export'], { env })).stdout)).toEqual({ key: 'k', value: 42, exactBase64: 'IDQy' })
  })

  it('keeps its bytes if an editor reformats the file', async () => {
    await node.sub('', string).put('a/k', STORED)
    await copy('json', (text) => `\ufeff[${text.replaceAll(',', ',\r\n')}]`)
    expect(await node.sub('', string).get('b/a/k')).toBe(STORED)
  })

  it('is imported with an edit that parsing would hide', async () => {
    await node.sub('', string).put('a/k', STORED)
    expect(await copy('json', (text) => text.replace('993', '992'))).toEqual(ends(0, '"value" is stored'))
    expect(await node.sub('', string).get('b/a/k')).toBe('{"id":9007199254740992}')
  })

  it('is imported with its edited fields', async () => {
    await node.sub('', bytes).map('a/k').set('float', LARGE_FLOAT)
    await node.map('a/k').add('sum', 6)
    await copy('msgpack', (text) => JSON.stringify({ ...JSON.parse(text), value: { float: 1, sum: 2 } }))
    expect(Object.fromEntries(await node.sub('', msgpack).map('b/a/k').entries())).toEqual({ float: 1, sum: 2 })
  })

  it('is refused if an edit gives a binary field a second value', async () => {
    await node.sub('', bytes).map('a/k').set('f', Uint8Array.of(0xff))
    expect(await copy('json', (text) => text.replace('{}', '{"f":1}'))).toEqual(ends(2, 'in both "value" and "base64"'))
  })
})
