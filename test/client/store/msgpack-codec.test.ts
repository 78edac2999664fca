/** Every value that the msgpack codec supports survives a round trip. It rejects all others, and modifies none. */

import { isDeepStrictEqual } from 'node:util'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { connect } from '../../../src/client/index.ts'
import { msgpack } from '../../../src/client/store/msgpack-codec.ts'
import { createNode } from '../../../src/node/create-node.ts'

const text = fc.string({ unit: 'grapheme' })
const anyValue = fc
  .anything({
    key: text.filter((name) => name !== '__proto__'),
    values: [
      text,
      fc.boolean(),
      fc.integer(),
      // As in JSON, −0 becomes 0.
      fc.double().map((number) => number + 0),
      fc.maxSafeInteger(),
      fc.maxSafeInteger().map(BigInt),
      fc.bigInt({ min: -(2n ** 70n), max: 2n ** 70n }),
      fc.date(),
      fc.uint8Array(),
      fc.constantFrom(null, undefined, Number.NaN, Number.MAX_SAFE_INTEGER),
    ],
    withMap: true,
    withSet: true,
  })
  .filter((value) => value !== undefined)

it('returns an equal value through a node and a client', async () => {
  await using node = await createNode({ listen: '127.0.0.1:0', logLevel: 'silent', codec: msgpack })
  await using client = connect(node.url, { codec: msgpack })
  await fc.assert(
    fc.property(anyValue, async (value) => {
      await node.put('from/node', value)
      await client.put('from/client', value)
      expect(await client.getMany(['from/node', 'from/client'])).toStrictEqual([value, value])
      expect(await node.getMany(['from/node', 'from/client'])).toStrictEqual([value, value])
    }),
  )
})

it('writes the MessagePack that other languages read', () => {
  const value = { a: [1, 'é', null, true], b: Uint8Array.of(7), c: Buffer.of(8), d: new Date(1000) }
  expect(Buffer.from(msgpack.encode(value)).toString('hex')).toBe(
    '84a1619401a2c3a9c0c3a162c40107a163c40108a164d6ff00000001',
  )
})

/** As Python writes them, and as JavaScript has them. */
it.each<[string, unknown]>([
  ['ceffffffff', 2 ** 32 - 1],
  ['cf0000000100000000', 2 ** 32],
  ['cf0000018bcfe5687b', 1_700_000_000_123],
  ['d3fffffffed5fa0e00', -5_000_000_000],
  ['d280000000', -(2 ** 31)],
  [
    '82a269649201cf001fffffffffffffa474696d65d6ff6553f100',
    { id: [1, Number.MAX_SAFE_INTEGER], time: new Date(1.7e12) },
  ],
  ['cb3ff8000000000000', 1.5],
  ['cb43f0000000000000', 2 ** 64],
  ['c70cff00000000ffffffffda616280', new Date('1950-01-01')],
  ['d7ff1d5353006553f100', new Date(1_700_000_000_123)],
])('writes %s as other languages do', (hex, value) => {
  expect(Buffer.from(msgpack.encode(value)).toString('hex')).toBe(hex)
  expect(msgpack.decode(Buffer.from(hex, 'hex'))).toEqual(value)
})

it.each([
  [0, 'c400'],
  [255, 'c4ff'],
  [256, 'c50100'],
  [65_535, 'c5ffff'],
  [65_536, 'c600010000'],
])('writes %i bytes in the standard format, also those of another realm', (length, head) => {
  const foreign = runInNewContext(`new Uint8Array(${length}).fill(7)`) as Uint8Array
  const stored = msgpack.encode([foreign, 'end'])
  expect(Buffer.from(stored).toString('hex')).toBe(`92${head}${'07'.repeat(length)}a3656e64`)
  expect(isDeepStrictEqual(msgpack.decode(stored), [new Uint8Array(length).fill(7), 'end'])).toBe(true)
})

it('reads the time stamps of other languages after the year 2106', () => {
  expect(msgpack.decode(Buffer.from('d7ff000000026cb5db00', 'hex'))).toEqual(new Date('2300-01-01'))
})

it.each<[string, unknown]>([
  ['cb4278bcfe5687b000', 1_700_000_000_123],
  ['d30000018bcfe5687b', 1_700_000_000_123n],
  ['d30000000000000005', 5n],
  ['d3fffffffffffffffb', -5n],
  ['cfffffffffffffffff', 2n ** 64n - 1n],
  ['d742fffffffed5fa0e00', -5_000_000_000n],
])('reads %s as earlier versions wrote it', (hex, value) => {
  expect(msgpack.decode(Buffer.from(hex, 'hex'))).toBe(value)
})

it.each<[string, unknown]>([
  ['undefined', undefined],
  ['a function', { run: () => 1 }],
  ['Promise', [Promise.resolve(1)]],
  ['Error', new Error('lost')],
  ['Error', { cause: Object.assign(new Error('lost'), { code: 'ENOENT' }) }],
  ['Float32Array', new Float32Array(1)],
  ['ArrayBuffer', new ArrayBuffer(1)],
  ['text that is not well-formed Unicode', new Map([['\ud800', 1]])],
  ['a field __proto__', JSON.parse('{"__proto__":1}')],
])('refuses %s', (what, value) => {
  const message = `the codec msgpack cannot hold ${what}`
  expect(() => msgpack.encode(value)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_VALUE', message }))
})

it('fails only with ERR_INVALID_VALUE, and works after that', () => {
  const invalid = expect.objectContaining({ code: 'ERR_INVALID_VALUE' })
  const circle: unknown[] = []
  circle.push(circle)
  for (const value of [circle, [Symbol('a')]]) expect(() => msgpack.encode(value)).toThrow(invalid)
  for (const bytes of [[], [0x92, 1], [1, 1], [0xc7, 1, 99, 0]]) {
    expect(() => msgpack.decode(Uint8Array.from(bytes))).toThrow(invalid)
  }
  expect(msgpack.decode(msgpack.encode([1]))).toEqual([1])
})

it('shares no memory with the stored bytes', () => {
  const stored = msgpack.encode(Uint8Array.of(1, 2))
  msgpack.decode<Uint8Array>(stored).fill(0)
  expect(msgpack.decode(stored)).toEqual(Uint8Array.of(1, 2))
})
