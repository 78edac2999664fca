/** `withSchema` refuses invalid values with their path and reason, and reads back every value that it has accepted. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { type Codec, json, string } from '../../../src/client/codecs/codec.ts'
import { type StandardSchema, withSchema } from '../../../src/client/codecs/schema-codec.ts'
import { msgpack } from '../../../src/client/store/msgpack-codec.ts'
import { offline } from '../../../src/offline/index.ts'
import { atEnd, scratchFolder } from '../../support/cleanup.ts'
import { startClient, startNode, startVoter } from '../../support/nodes.ts'
import { hideWarnings } from '../../support/warnings.ts'

hideWarnings()

const DATE = new Date(0)
const TEXT = DATE.toISOString()
const toDate = (given: string | number): Date => new Date(given)
const User = z.object({
  age: z.number().nullable(),
  role: z.string().default('guest'),
  at: z.string().transform(toDate),
})
const ADA = { age: 36, role: 'guest', at: DATE }

const invalid = (reason: RegExp) =>
  expect.objectContaining({ code: 'ERR_INVALID_VALUE', message: expect.stringMatching(reason) })
const codecOf = (schema: StandardSchema, inner?: Codec<unknown>): Codec<unknown> => withSchema(schema, inner)

describe.each([json, msgpack])('over $name', (inner) => {
  const users = codecOf(User, inner)

  it.each([DATE, TEXT])('stores the output for the time %o, with defaults and without stripped keys', (at) => {
    const stored = users.encode({ age: 36, at, password: 'secret' })
    expect(inner.decode(stored)).toEqual({ ...ADA, at: TEXT })
    expect(users.decode(stored)).toEqual(ADA)
  })

  it.each<[string, object, RegExp]>([
    ['only the mistake, and not a date beside it', { age: 'old' }, /value: age: [^;]*expected number[^;]*$/],
    ['NaN, although JSON would make it null', { age: Number.NaN }, /age: .*NaN/],
    ['a bigint, which JSON cannot hold', { age: 1n }, /age: .*bigint/],
    ['a date where the output is text', { role: DATE }, /role: .*expected string/],
  ])('reports %s', (_, mistake, reason) => {
    expect(() => users.encode({ ...ADA, ...mistake })).toThrow(invalid(reason))
  })

  it('fixes a random default at the write', () => {
    const codec = codecOf(z.object({ id: z.number().default(Math.random) }), inner)
    const stored = codec.encode({})
    expect(codec.decode(stored)).toEqual(codec.decode(stored))
  })

  describe('with a codec of Zod', () => {
    const at = z.codec(z.int(), z.date(), { decode: toDate, encode: Number })
    const euros = z.codec(z.int(), z.number().max(100), { decode: (cents) => cents / 100, encode: (all) => all * 100 })
    const orders = codecOf(z.object({ at, euros }), inner)

    it('converts the output back', () => {
      expect(inner.decode(orders.encode({ at: DATE, euros: 5 }))).toEqual({ at: 0, euros: 500 })
    })

    it('accepts an input whose type differs from that of the output', () => {
      const codec = codecOf(z.object({ at }), inner)
      expect(codec.decode(codec.encode({ at: 0 }))).toEqual({ at: DATE })
    })

    it('does not take an invalid output for an input', () => {
      expect(() => codecOf(euros, inner).encode(500)).toThrow(invalid(/<=100/))
      expect(() => orders.encode({ at: 0, euros: 5 })).toThrow(invalid(/at: .*expected date/))
    })
  })

  it('stores the input of a schema that rejects its own output', () => {
    const codec = codecOf(z.object({ big: z.string().transform(BigInt) }), inner)
    expect(codec.decode(codec.encode({ big: '5' }))).toEqual({ big: 5n })
  })

  it('fixes defaults and removes stripped keys beside a field that converts in one direction', () => {
    const line = z.object({ at: z.number().default(() => now), big: z.string().transform(BigInt) })
    const codec = codecOf(z.array(line), inner)
    let now = 1
    const stored = codec.encode([{ big: '5', password: 'secret' }])
    now = 2
    expect(codec.decode(stored)).toEqual([{ at: 1, big: 5n }])
    expect(inner.decode(stored)).toEqual([{ at: 1, big: '5' }])
  })

  it('stores the input of a schema that renames fields', () => {
    const renaming = z.object({ a: z.number(), b: z.number().optional() }).transform(({ a, b }) => ({ x: a, y: b }))
    const codec = codecOf(renaming, inner)
    expect(codec.decode(codec.encode({ a: 1, b: 2 }))).toEqual({ x: 1, y: 2 })
  })

  it('refuses a transform that would change the value at each update', () => {
    const codec = codecOf(z.object({ price: z.number().transform((price) => price * 100) }), inner)
    expect(() => codec.encode({ price: 5 })).toThrow(invalid(/price: it would be read back as another value/))
  })

  it('reads back whatever it accepts, and accepts every JSON value', async () => {
    const codec = codecOf(z.object({ any: z.unknown() }), inner)
    const key = fc.stringMatching(/^[a-c]$/)
    const encoded = (any: unknown): Uint8Array | undefined => {
      try {
        return codec.encode({ any })
      } catch (error) {
        expect(error).toEqual(invalid(/./))
        return undefined
      }
    }
    const plain = [fc.integer(), fc.boolean(), key, fc.constant(null)]
    await fc.assert(fc.property(fc.anything({ key, values: plain }), (any) => encoded(any) !== undefined))
    const values = [...plain, fc.constantFrom(Number.NaN, DATE, 1n, Uint8Array.of(1))]
    await fc.assert(
      fc.property(fc.anything({ key, values, withMap: true, withSet: true }), (any) => {
        const stored = encoded(any)
        if (stored !== undefined) expect(codec.decode(stored)).toEqual({ any })
      }),
    )
  })

  it('checks an incremented field of a map when it is read', async () => {
    const scores = (await startNode()).sub('', withSchema(z.number().max(10), inner)).map('scores')
    await scores.add('ada', 5)
    await scores.add('bob', 50)
    expect(await scores.get('ada')).toBe(5)
    await expect(scores.get('bob')).rejects.toEqual(invalid(/"bob".*<=10/))
  })
})

describe('withSchema', () => {
  it('refuses a date that JSON would store as text which the schema rejects', () => {
    expect(() => withSchema(z.date()).encode(DATE)).toThrow(invalid(/could not be read back: .*expected date/))
  })

  it('refuses such a date as a default too, which each read would otherwise make anew', () => {
    const codec = codecOf(z.object({ created: z.date().default(() => DATE) }))
    expect(() => codec.encode({})).toThrow(invalid(/could not be read back: created: .*expected date/))
  })

  it('refuses a promise, which a schema without required fields would take for an empty object', () => {
    const codec = codecOf(z.object({ theme: z.string().default('light') }))
    expect(() => codec.encode(Promise.resolve({ theme: 'dark' }))).toThrow(invalid(/await it first/))
  })

  it('refuses such a promise in a field too, unless the schema strips that field', () => {
    const codec = codecOf(z.object({ users: z.array(z.object({ theme: z.string().default('light') })) }))
    const pending = Promise.resolve({ theme: 'dark' })
    expect(() => codec.encode({ users: [{}, pending] })).toThrow(invalid(/users\.1: it is a promise/))
    expect(codec.decode(codec.encode({ users: [], lazy: pending }))).toEqual({ users: [] })
  })

  it('works over the codec string', () => {
    expect(string.decode(withSchema(z.string().trim(), string).encode(' on '))).toBe('on')
  })

  it('reports paths whose steps are objects, and keeps all issues in the cause', () => {
    const issues = Array.from({ length: 1_000 }, (_, key) => ({ message: 'wrong', path: [{ key: 'list' }, { key }] }))
    const codec = codecOf({ '~standard': { validate: () => ({ issues }) } })
    expect(() => codec.decode(json.encode(1))).toThrow(invalid(/^.{0,80}list\.0: wrong; list\.1: wrong.{0,1000}$/))
    expect(() => codec.encode(1)).toThrow(expect.objectContaining({ cause: expect.objectContaining({ issues }) }))
  })

  it('refuses an asynchronous schema, and leaves no unhandled rejection', () => {
    const codec = codecOf({ '~standard': { validate: () => Promise.reject(new Error('late')) } })
    expect(() => codec.encode(1)).toThrow(invalid(/asynchronous/))
    expect(() => codec.decode(json.encode(1))).toThrow(invalid(/asynchronous/))
  })

  it.each([[undefined], [{}], [json], [User, {}]])('refuses arguments of the wrong type', (...given) => {
    expect(() => withSchema(...(given as [never]))).toThrow(expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }))
  })
})

describe('a store with a schema', () => {
  it('updates a value that has a date', async () => {
    const users = (await startVoter()).sub('users/', withSchema(User))
    await users.put('ada', ADA)
    await users.update('ada', (user) => user && { ...user, age: 37 })
    expect(users.getSync('ada')).toEqual({ ...ADA, age: 37 })
  })

  it('treats an invalid stored value as undecodable', async () => {
    const kv = startClient((await startNode()).url)
    const users = kv.sub('users/', withSchema(User))
    await users.put('ada', ADA)
    await kv.put('users/bob', { at: TEXT })
    await expect(users.get('bob')).rejects.toEqual(invalid(/"users\/bob".*age: /))
    expect([...(await users.mirror({ onError() {} }).ready).keys()]).toEqual(['ada'])
  })

  it('checks the changes of a device', async () => {
    const kv = startClient((await startNode()).url, { codec: withSchema(User) })
    const device = await offline(kv, { name: 'tablet', folder: scratchFolder(), onError() {} }).ready
    atEnd(() => device.close())
    await expect(device.set('bob', { ...ADA, age: Number.NaN })).rejects.toEqual(invalid(/age: /))
    await device.set('ada', ADA)
    await device.sync()
    expect(await kv.getMany(['ada', 'bob'])).toEqual([ADA, undefined])
  })
})

describe('a schema in place of a codec', () => {
  const plain = { '~standard': User['~standard'] }
  /** Like a schema of ArkType. */
  const throwing = Object.defineProperty({ ...plain }, 'encode', { get: () => expect.unreachable() })

  it.each([plain, throwing])('is refused with a pointer to withSchema', async (schema) => {
    const node = await startNode()
    expect(() => node.sub('', schema as never)).toThrow(/withSchema/)
    expect(() => startClient(node.url, { codec: schema as never })).toThrow(/withSchema/)
    await expect(startNode({ codec: schema as never })).rejects.toThrow(/withSchema/)
  })

  it('fails with a pointer to withSchema if it has encode and decode', async () => {
    const node = await startNode()
    const numbers = node.sub<unknown>('', z.number() as never)
    await node.put('a', 1)
    await expect(numbers.put('a', 1)).rejects.toEqual(invalid(/withSchema/))
    await expect(numbers.put('a', 'one')).rejects.toEqual(invalid(/withSchema/))
    await expect(numbers.get('a')).rejects.toEqual(invalid(/withSchema/))
  })

  it('stays a codec if it converts to bytes', async () => {
    const level = z.codec(z.instanceof(Uint8Array), z.number(), {
      decode: ([first = 0]) => first,
      encode: (value) => Uint8Array.of(value),
    })
    const node = await startNode()
    await node.sub<number>('', level as never).put('a', 0x37)
    expect(await node.get('a')).toBe(7)
  })
})
