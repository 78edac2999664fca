/** Agreed calls on real nodes: in the process of a node, over a connection, over HTTP and from the command line. */

import { createConnection, createServer, type Socket } from 'node:net'
import { describe, expect, it } from 'vitest'
import { string } from '../../src/client/codecs/codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import { eventually, listen, startClient, startVoter } from '../support/nodes.ts'
import { addOne, agree, ask, codeOf } from './agreed-calls-setup.ts'

const create = { agree: true, ifVersion: null } as const

describe.each(['a node', 'a client'])('%s', (kind) => {
  const open = async (): Promise<Store<number>> => {
    const node = await startVoter()
    const store: Store = kind === 'a node' ? node : startClient(node.url)
    return store.sub<number>('shop/')
  }

  it('writes and reads with conditions, in a sub-store with its own codec', async () => {
    const kv = await open()
    const names = (kv as Store).sub('names/', string)
    const first = await names.put('ada', 'one', create)
    expect(await codeOf(names.put('ada', 'two', create))).toBe('ERR_VERSION_CHANGED')
    const version = { time: first.time, origin: first.origin }
    expect(await names.getEntry('ada', agree)).toMatchObject({ key: 'ada', value: 'one', version })
    const second = await names.batch([{ type: 'put', key: 'ada', value: 'two', ifVersion: first }], agree)
    expect(await names.update('ada', (name) => `${name}!`)).toBe('two!')
    expect(await codeOf(names.delete('ada', { ...agree, ifVersion: second }))).toBe('ERR_VERSION_CHANGED')
    await names.delete('ada', agree)
    expect(await names.has('ada', agree)).toBe(false)
    expect(await names.get('ada', agree)).toBeUndefined()
  })

  it('rejects agree in calls that cannot be linearizable', async () => {
    const kv = await open()
    const untyped = agree as never
    await kv.counter('merged').add()
    const calls = [
      kv.put('k', 1, { ...agree, ack: 1 }),
      kv.put('k', 1, { agree: 'yes' as never }),
      kv.get('k', { ...agree, maxStaleness: 5_000 }),
      kv.getMany(['k'], untyped),
      kv.count(untyped),
      kv.touch('k', { ttl: 5, ...agree } as never),
      kv.deletePrefix('k', untyped),
      kv.counter('k').add(1, untyped),
      kv.map('k').entries(untyped),
      kv.batch([{ type: 'put', key: 'k', value: 1, ...agree } as never]),
      kv.batch([{ type: 'check', key: 'k', ifVersion: null }]),
      kv.update('k', addOne, { ack: 2 } as never),
      kv.update('merged', addOne),
    ]
    expect(await Promise.all(calls.map(codeOf))).toEqual(calls.map(() => 'ERR_INVALID_ARGUMENT'))
    expect(await kv.has('k')).toBe(false)
  })

  it('keeps the expiry in an update, unless the update has a ttl', async () => {
    const kv = await open()
    const expiry = async (): Promise<number | undefined> => (await kv.getEntry('k'))?.expiresAt
    await kv.update('k', addOne, { ttl: 60_000 })
    const first = await expiry()
    await kv.update('k', addOne)
    expect(first).toEqual(expect.any(Number))
    expect(await expiry()).toEqual(first)
    await kv.update('k', addOne, { ttl: null })
    expect(await kv.get('k')).toBe(3)
    expect(await expiry()).toBeUndefined()
  })

  it('runs the updates of one key in sequence, and continues after one fails', async () => {
    const kv = await open()
    const seen: (number | undefined)[] = []
    const add = async (count?: number): Promise<number> => seen.push(count)
    const never = (): Promise<never> => new Promise(() => {})
    const abort = new AbortController()
    await kv.has('k')
    const failing = [
      kv.update('k', never, { timeout: 100 }),
      kv.update('k', add, { signal: abort.signal }),
      kv.update('k', () => Promise.reject({ code: 'of the caller' })),
    ].map(codeOf)
    const counts = Promise.all([kv.update('k', add), kv.sub('').update('k', add), kv.update('k', () => undefined)])
    abort.abort()
    expect(await Promise.all(failing)).toEqual(['ERR_TIMEOUT', 'ERR_ABORTED', 'of the caller'])
    expect(await counts).toEqual([1, 2, undefined])
    expect(seen).toEqual([undefined, 1])
  })

  it.each(['returns undefined', 'throws'])('runs a function again that %s on an outdated value', async (end) => {
    const kv = await open()
    const sell = async (left = 0): Promise<number | undefined> => {
      if (left > 0) return left - 1
      await kv.put('stock', 5, agree)
      if (end === 'throws') throw new Error('sold out')
      return undefined
    }
    expect(await kv.update('stock', sell)).toBe(4)
  })
})

it('refuses agreed reads that cannot wait, and those of the keys of elements', async () => {
  const node = await startVoter()
  expect(() => Reflect.apply(node.getSync, node, ['k', agree])).toThrow(/agree is an option only/)
  expect(await codeOf(node.get('\u{10FFFF}k\0\x01fa', agree))).toBe('ERR_INVALID_KEY')
})

it('requires the right to write for all agreed calls, since a read may write too', async () => {
  const node = await startVoter({ secret: 'S'.repeat(40) })
  const token = await node.token({ name: 'ada', read: 'r/', write: 'w/' })
  const kv = startClient<number>(node.url, { token })
  const allowed = [kv.get('w/k', agree), kv.update('w/k', addOne)].map(codeOf)
  const refused = [kv.get('r/k', agree), kv.update('r/k', addOne)].map(codeOf)
  expect(await Promise.all([...allowed, ...refused])).toEqual(['ok', 'ok', 'ERR_NOT_ALLOWED', 'ERR_NOT_ALLOWED'])
  const updateBoth = (other: string): Promise<string> => codeOf(kv.update(['w/k', other], () => [1, undefined]))
  expect([await updateBoth('w/l'), await updateBoth('r/k')]).toEqual(['ok', 'ERR_NOT_ALLOWED'])
  await expect(kv.get('r/k', agree)).rejects.toThrow('needs the right to write')
  const headers = { authorization: `Bearer ${token}` }
  const answers = await Promise.all(
    ['w/k?agree', 'r/k', 'r/k?agree'].map((path) => ask(node.url, 'GET', path, headers)),
  )
  expect(answers.map(({ status }) => status)).toEqual([200, 404, 403])
})

it('repeats an agreed read after a broken link, but no agreed write', async () => {
  const node = await startVoter()
  const sockets: Socket[] = []
  let losesAnswers = false
  const proxy = createServer((socket) => {
    const onward = createConnection(Number(new URL(node.url).port), '127.0.0.1')
    sockets.push(...[socket, onward].map((one) => one.on('error', () => {})))
    socket.pipe(onward).on('data', (bytes) => losesAnswers || socket.write(bytes))
  })
  const kv = startClient(await listen(proxy))
  await kv.get('k')
  losesAnswers = true
  const [write, read] = [codeOf(kv.put('k', 1, create)), kv.get('other', agree)]
  await eventually(() => node.hasSync('k'))
  for (const socket of sockets.splice(0)) socket.destroy()
  losesAnswers = false
  expect(await write).toBe('ERR_UNREACHABLE, maybe applied')
  expect(await read).toBeUndefined()
})

it('accepts agree over HTTP only where it has an effect', async () => {
  const { url } = await startVoter()
  const statusOf = async (...request: [string, string, object?, string?]): Promise<number> =>
    (await ask(url, ...request)).status
  expect(await statusOf('PUT', 'k?agree=true', {}, '1')).toBe(201)
  expect(await statusOf('DELETE', 'k?agree', { 'if-none-match': '*' })).toBe(412)
  expect(await statusOf('DELETE', 'k?agree', { 'if-match': '*' })).toBe(204)
  expect(await statusOf('GET', 'k?agree')).toBe(404)
  for (const path of ['k?agree=perhaps', 'k?agree&ack=2', 'k?agree&field=a'])
    expect(await statusOf('PUT', path, {}, '1')).toBe(400)
  expect(await statusOf('GET', '?agree')).toBe(400)
})
