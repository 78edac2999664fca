/**
 * The contract of `Store`, as a list of tests called laws. They run against the embedded store, remote stores in
 * Node.js and in a browser, and simulated clusters. A test must therefore await nothing but its store.
 */

import { expect, test } from 'vitest'
import { bytes, type Codec, json, string } from '../../src/client/codecs/codec.ts'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import type { Mirror, MirrorOptions, Store, TopOptions, WatchEvent } from '../../src/client/store/store.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Version } from '../../src/core/model/entry.ts'

export type OpenStore = <V>(codec: Codec<V>) => Promise<Store<V>>

const failsWith = (code: string, maybeApplied = false) => expect.objectContaining({ code, maybeApplied })
const LONE = '\ud800'

async function loadProfile(call: () => Promise<unknown>): Promise<never> {
  await call()
  throw new Error('the call must fail')
}

export async function handleRequest(call: () => Promise<unknown>): Promise<never> {
  return await loadProfile(call)
}

export interface StoreLaw {
  readonly name: string
  readonly run: () => Promise<void>
  /** Whether the test writes more data than the small limits of a simulated node allow. */
  readonly isLarge: boolean
}

export function storeSuite(open: OpenStore, isWanted = (_law: StoreLaw): boolean => true): void {
  for (const { name, run } of storeLaws(open).filter(isWanted)) test(name, run)
}

/** `open` must return an empty store each time. */
export function storeLaws(open: OpenStore): readonly StoreLaw[] {
  const laws: StoreLaw[] = []
  const it = (name: string, run: () => Promise<void>, isLarge = false): void => void laws.push({ name, run, isLarge })
  const itAtLength = (name: string, run: () => Promise<void>): void => it(name, run, true)

  it('returns the value of a put, and undefined for a missing key', async () => {
    await using kv = await open(json)
    await kv.put('a', { n: [1, 'two', null] })
    expect(await kv.get('a')).toEqual({ n: [1, 'two', null] })
    expect(await kv.get('b')).toBeUndefined()
    expect(await kv.getEntry('b')).toBeUndefined()
    expect(await kv.getEntry('a')).toHaveProperty('stalenessMs')
    expect(await kv.has('a')).toBe(true)
    expect(await kv.has('b')).toBe(false)
  })

  it('stores values that JSON cannot represent when the codec is msgpack', async () => {
    await using kv = await open(msgpack)
    const value = {
      map: new Map([[1n, new Set(['a'])]]),
      bytes: Uint8Array.of(1, 2),
      none: Number.NaN,
      at: new Date(5),
    }
    await kv.put('a', value)
    expect(await kv.get('a')).toEqual(value)
  })

  it('gives puts and deletes increasing versions, even deletes of missing keys', async () => {
    await using kv = await open(string)
    const first = await kv.put('a', 'x')
    const second = await kv.put('a', 'y')
    const third = await kv.delete('a')
    expect(second.time).toBeGreaterThan(first.time)
    expect(third.time).toBeGreaterThan(second.time)
    await kv.delete('never')
    expect(await kv.get('a')).toBeUndefined()
    expect(await kv.has('a')).toBe(false)
    expect(await collect(kv.scan())).toEqual([])
    const fourth = versionOf(await kv.put('a', 'z'))
    expect(await kv.getEntry('a')).toMatchObject({ key: 'a', value: 'z', version: fourth })
  })

  it('applies a batch in order, and returns its last version', async () => {
    await using kv = await open(string)
    const written = await kv.batch([
      { type: 'put', key: 'a', value: '1' },
      { type: 'put', key: 'b', value: '1' },
      { type: 'del', key: 'a' },
      { type: 'put', key: 'b', value: '2' },
    ])
    expect(await kv.get('a')).toBeUndefined()
    expect(await kv.getEntry('b')).toMatchObject({ key: 'b', value: '2', version: versionOf(written) })
  })

  it('rejects a whole batch if any operation is invalid', async () => {
    await using kv = await open(string)
    const good = { type: 'put', key: 'a', value: 'x' } as const
    await expect(kv.batch([])).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    await expect(kv.batch([good, { type: 'put', key: '', value: 'x' }])).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    await expect(kv.batch([good, { type: 'zap', key: 'b' } as never])).rejects.toEqual(
      failsWith('ERR_INVALID_ARGUMENT'),
    )
    const holes = [good, ...new Array<never>(1), good]
    delete holes[1]
    const shapeless = [
      [good, null],
      [good, undefined],
      [good, 7],
      [good, { key: 'b' }],
      [good, { type: 7, key: 'b' }],
    ]
    for (const batch of [...shapeless, holes, new Array(3), { length: 1, 0: good }, 'batch', null] as never[]) {
      await expect(kv.batch(batch)).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    }
    await expect(kv.batch([good, { type: 'put', key: 'b', value: LONE }])).rejects.toEqual(
      failsWith('ERR_INVALID_VALUE'),
    )
    const many = Array.from({ length: 10_001 }, () => good)
    await expect(kv.batch(many)).rejects.toEqual(failsWith('ERR_BATCH_TOO_LARGE'))
    expect(await kv.get('a')).toBeUndefined()
  })

  it('hides an expired value from reads, and reports its expiry with its version to watchers', async () => {
    await using kv = await open(string)
    await using watch = kv.watch({ prefix: 't/' })
    await take(watch, 1)
    const version = versionOf(await kv.put('t/a', 'x', { ttl: 1 }))
    expect(await told(watch, 2)).toEqual([
      { type: 'put', key: 't/a', value: 'x', version, expiresAt: expect.any(Number) },
      { type: 'delete', key: 't/a', version, cause: 'expire' },
    ])
    expect(await kv.get('t/a')).toBeUndefined()
    expect(await kv.getEntry('t/a')).toBeUndefined()
    expect(await kv.has('t/a')).toBe(false)
    expect(await collect(kv.scan())).toEqual([])
    const again = versionOf(await kv.put('t/a', 'y'))
    expect(await told(watch, 1)).toEqual([{ type: 'put', key: 't/a', value: 'y', version: again }])
    expect(again.time).toBeGreaterThan(version.time)
  })

  it('includes the expiry time in entries, scans and watches, and a later put replaces it', async () => {
    await using kv = await open(string)
    const ttl = 3_600_000
    await kv.put('a', '1', { ttl })
    await kv.batch([
      { type: 'put', key: 'b', value: '2', ttl: 2 * ttl },
      { type: 'put', key: 'c', value: '3' },
    ])
    const [a, b, c] = await collect(kv.scan())
    expect(await kv.getEntry('a')).toMatchObject({ ...a })
    expect((b?.expiresAt ?? 0) - (a?.expiresAt ?? 0)).toBeGreaterThanOrEqual(ttl)
    expect(c).not.toHaveProperty('expiresAt')
    expect(await kv.getEntry('c')).not.toHaveProperty('expiresAt')
    await using watch = kv.watch()
    expect(await told(watch, 3)).toEqual([a, b, c].map((entry) => ({ type: 'put', ...entry })))
    await kv.put('a', '1')
    expect(await kv.getEntry('a')).not.toHaveProperty('expiresAt')
    await kv.put('a', '1', { ttl: 2 ** 48 })
    expect(await kv.get('a')).toBe('1')
  })

  it('changes the expiry on a touch, without changing the version or notifying watchers', async () => {
    await using kv = await open(string)
    const version = versionOf(await kv.put('a', '1', { ttl: 3_600_000 }))
    const first = (await kv.getEntry('a'))?.expiresAt ?? 0
    await using watch = kv.watch()
    await take(watch, 2)
    const touched = versionOf((await kv.touch('a', { ttl: 7_200_000 })) as never)
    expect(touched.time).toBeGreaterThan(version.time)
    const entry = await kv.getEntry('a')
    expect(entry).toMatchObject({ value: '1', version })
    // A number may become a counter, so its expiry is rounded down to an even millisecond.
    expect(entry?.expiresAt).toBeGreaterThanOrEqual(first - (first % 2) + 3_600_000)
    expect((await collect(kv.scan()))[0]).toMatchObject({ version, expiresAt: entry?.expiresAt })
    await kv.batch([
      { type: 'touch', key: 'a', ttl: null },
      { type: 'touch', key: 'none', ttl: 1 },
    ])
    expect(await kv.getEntry('a')).not.toHaveProperty('expiresAt')
    expect(await kv.touch('none', { ttl: null })).toBeUndefined()
    await kv.put('a', '2', { ifVersion: version })
    expect(await told(watch, 1)).toMatchObject([{ type: 'put', key: 'a', value: '2' }])
    for (const options of [undefined, {}, { ttl: 0 }, { ttl: '5' }] as never[])
      await expect(kv.touch('a', options)).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
  })

  it('refuses an invalid ttl before anything changes', async () => {
    await using kv = await open(string)
    const refused = failsWith('ERR_INVALID_ARGUMENT')
    for (const ttl of [0, -1, -0.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 48 + 1, '5', null] as number[]) {
      await expect(kv.put('a', 'x', { ttl })).rejects.toEqual(refused)
      const good = { type: 'put', key: 'a', value: 'x' } as const
      await expect(kv.batch([good, { ...good, ttl }])).rejects.toEqual(refused)
    }
    expect(await kv.get('a')).toBeUndefined()
  })

  it('refuses invalid keys in every call', async () => {
    await using kv = await open(string)
    for (const key of ['', LONE, 'x'.repeat(1025), undefined, null, 7, {}] as string[]) {
      for (const call of [
        () => kv.get(key),
        () => kv.getEntry(key),
        () => kv.has(key),
        () => kv.put(key, 'x'),
        () => kv.delete(key),
      ]) {
        await expect(call()).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
      }
    }
    await kv.put('ä'.repeat(512), 'longest')
    expect(await kv.get('ä'.repeat(512))).toBe('longest')
  })

  it('refuses invalid options in every call, before anything changes', async () => {
    await using kv = await open(string)
    for (const options of [
      { timeout: -1 },
      { timeout: Number.NaN },
      { timeout: '5' },
      { signal: {} },
      { tmeout: 5 },
      7,
      null,
    ]) {
      const wrong = options as never
      const refused = failsWith('ERR_INVALID_ARGUMENT')
      await expect(kv.get('a', wrong)).rejects.toEqual(refused)
      await expect(kv.getEntry('a', wrong)).rejects.toEqual(refused)
      await expect(kv.has('a', wrong)).rejects.toEqual(refused)
      await expect(kv.put('a', 'x', wrong)).rejects.toEqual(refused)
      await expect(kv.delete('a', wrong)).rejects.toEqual(refused)
      await expect(kv.batch([{ type: 'put', key: 'a', value: 'x' }], wrong)).rejects.toEqual(refused)
      expect(() => kv.scan(wrong)).toThrow(refused)
      expect(() => kv.watch(wrong)).toThrow(refused)
    }
    expect(() => kv.scan({ limit: -1 })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.scan({ limit: 1.5 })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.scan({ reverse: 1 as never })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.scan({ gt: 'a', gte: 'b' })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.scan({ prefix: 3 as never })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.scan({ prefix: 'x'.repeat(1025) })).toThrow(failsWith('ERR_INVALID_KEY'))
    expect(() => kv.watch({ key: 'a', prefix: 'a' })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    expect(() => kv.watch({ key: '' })).toThrow(failsWith('ERR_INVALID_KEY'))
    // Versions may come from untrusted input. This one has a higher run number than nodes accept from each other.
    const ifVersion = { time: 1, origin: `a/${(2 ** 31 + 1).toString(36)}/0/aaaaaaaaaa` }
    await expect(kv.put('a', 'x', { ifVersion })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    await expect(kv.get('a', { after: ifVersion })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    expect(await kv.get('a')).toBeUndefined()
  })

  itAtLength('refuses values without an encoding, and values that are too large', async () => {
    await using kv = await open(json)
    const circle: unknown[] = []
    circle.push(circle)
    for (const value of [undefined, () => 1, Symbol('s'), 1n, circle]) {
      await expect(kv.put('a', value)).rejects.toEqual(failsWith('ERR_INVALID_VALUE'))
    }
    await expect(kv.put('a', 'x'.repeat(1024 * 1024))).rejects.toEqual(failsWith('ERR_VALUE_TOO_LARGE'))
    expect(await kv.get('a')).toBeUndefined()
    await kv.put('a', 'x'.repeat(1024 * 1024 - 2))
    expect(await kv.get('a')).toHaveLength(1024 * 1024 - 2)
  })

  it('preserves every value, including empty ones and byte order marks', async () => {
    await using text = await open(string)
    for (const value of ['', '\ufeffmark', '\u0000', '🫖 äöü']) {
      await text.put('t', value)
      expect(await text.get('t')).toBe(value)
    }
    await using raw = await open(bytes)
    for (const value of [new Uint8Array(0), Uint8Array.of(0, 255, 0xc0), new Part([1, 2])]) {
      await raw.put('b', value)
      expect(await raw.get('b')).toEqual(new Uint8Array(value))
    }
  })

  it('keeps its values when callers change their buffers', async () => {
    await using kv = await open(bytes)
    const mine = Uint8Array.of(1, 2, 3)
    const writing = kv.put('a', mine)
    mine.fill(9)
    await writing
    const got = await kv.get('a')
    expect(got).toEqual(Uint8Array.of(1, 2, 3))
    got?.fill(9)
    expect(await kv.get('a')).toEqual(Uint8Array.of(1, 2, 3))
    for await (const entry of kv.scan()) entry.value.fill(9)
    expect(await kv.get('a')).toEqual(Uint8Array.of(1, 2, 3))
  })

  it('scans in byte order, within bounds, in both directions, up to a limit', async () => {
    await using kv = await open(string)
    const keys = ['a', 'a/1', 'a/2', 'a/\uffff', 'a/🫖', 'a0', 'b', 'ä']
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: key })))
    const scan = async (options: Parameters<typeof kv.scan>[0]) =>
      (await collect(kv.scan(options))).map((entry) => entry.key)
    expect(await scan({})).toEqual(keys)
    expect(await scan({ reverse: true })).toEqual(keys.toReversed())
    expect(await scan({ prefix: 'a/' })).toEqual(['a/1', 'a/2', 'a/\uffff', 'a/🫖'])
    expect(await scan({ prefix: '' })).toEqual(keys)
    expect(await scan({ prefix: 'a/', gt: 'a/1', reverse: true, limit: 2 })).toEqual(['a/🫖', 'a/\uffff'])
    expect(await scan({ prefix: 'a/', gte: 'a', lte: 'a/2' })).toEqual(['a/1', 'a/2'])
    expect(await scan({ prefix: 'a/', lt: 'a' })).toEqual([])
    expect(await scan({ gte: 'a0', lt: 'ä' })).toEqual(['a0', 'b'])
    expect(await scan({ gt: 'b', lte: 'ä' })).toEqual(['ä'])
    expect(await scan({ limit: 0 })).toEqual([])
    expect(await scan({ limit: 1 })).toEqual(['a'])
    expect(await scan({ gte: 'x', lte: 'c' })).toEqual([])
    const longest = `${'z'.repeat(1023)}\u007f`
    await kv.put(longest, 'longest')
    expect(await scan({ prefix: longest })).toEqual([longest])
  })

  itAtLength('scans more than one page, and a caller can stop early', async () => {
    await using kv = await open(json)
    const count = 2_500
    for (let from = 0; from < count; from += 1_000) {
      const numbers = Array.from({ length: Math.min(1_000, count - from) }, (_, i) => from + i)
      await kv.batch(numbers.map((n) => ({ type: 'put', key: `k${String(n).padStart(5, '0')}`, value: n })))
    }
    const numbers = (await collect(kv.scan())).map((entry) => entry.value)
    expect(numbers).toEqual(Array.from({ length: count }, (_, i) => i))
    expect(await collect(kv.scan({ limit: 1_500, reverse: true }))).toHaveLength(1_500)
    for await (const { key } of kv.scan()) if (key === 'k00003') break
  })

  it('ends a scan in the middle of a page when its signal aborts or its store closes', async () => {
    const kv = await open(string)
    await kv.batch(['a', 'b', 'c'].map((key) => ({ type: 'put', key, value: key })))
    const controller = new AbortController()
    const aborted = kv.keys({ signal: controller.signal })
    const closed = kv.keys()
    expect((await aborted.next()).value).toBe('a')
    expect((await closed.next()).value).toBe('a')
    controller.abort()
    await expect(aborted.next()).rejects.toEqual(failsWith('ERR_ABORTED'))
    await kv.close()
    await expect(closed.next()).rejects.toEqual(failsWith('ERR_CLOSED'))
  })

  it('returns the first key to many callers that never finish their scans', async () => {
    await using kv = await open(string)
    await kv.batch(['a', 'b'].map((key) => ({ type: 'put', key, value: key })))
    for (let i = 0; i < 100; i++) expect((await kv.keys({ limit: 1 }).next()).value).toBe('a')
  })

  it('reports the key of an undecodable value, and skips it in multi-key reads', async () => {
    await using root = await open(wideCodec)
    const kv = root.sub('flags/')
    await kv.batch(
      Object.entries({ a: '1', b: 'broken', c: '3', d: '4' }).map(([key, value]) => ({ type: 'put', key, value })),
    )
    const message = '"flags/b": the codec wide cannot decode the value: this value is invalid'
    for (const read of [() => kv.get('b'), () => kv.getEntry('b')])
      await expect(read()).rejects.toMatchObject({ code: 'ERR_INVALID_VALUE', message })
    const heard: string[][] = []
    const onError = (error: HearsayError, key: string) => void heard.push([key, error.message])
    expect((await kv.scan({ limit: 2, onError }).toArray()).map(({ key }) => key)).toEqual(['a', 'c'])
    expect(await kv.getMany(['a', 'b', 'c'], { onError })).toEqual(['1', undefined, '3'])
    expect(heard).toEqual([
      ['b', message],
      ['b', message],
    ])
    await expect(kv.scan({ onError: rethrow }).toArray()).rejects.toMatchObject({ message })
    expect(() => kv.scan({ onError: 1 as never })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
  })

  it('fails in getMany, scan and entries at an undecodable value, unless it may skip it', async () => {
    await using kv = await open(wideCodec)
    await Promise.all([kv.put('a', 'text'), kv.put('b', 'broken'), kv.map('cart').set('milk', 'broken')])
    await expect(kv.getMany(['a', 'b'])).rejects.toMatchObject({ code: 'ERR_INVALID_VALUE' })
    await expect(kv.scan({ lte: 'b' }).toArray()).rejects.toMatchObject({ code: 'ERR_INVALID_VALUE' })
    await expect(kv.map('cart').entries()).rejects.toMatchObject({ code: 'ERR_INVALID_VALUE' })
  })

  it('keeps watches, mirrors and subscriptions running after an undecodable value', async () => {
    await using kv = await open(wideCodec)
    await kv.put('a', 'text')
    await kv.put('b', 'broken')
    const heard = { watch: [], mirror: [], subscribe: [] } as Record<string, string[]>
    const into = (name: string) => ({ onError: (_: HearsayError, key: string) => void heard[name]?.push(key) })
    const watch = kv.watch(into('watch'))
    const mirror = await kv.mirror(into('mirror')).ready
    const messages = kv.subscribe(into('subscribe'))
    await messages.ready
    expect([...mirror]).toEqual([['a', 'text']])
    expect((await watch.next()).value.key).toBe('a')
    expect((await watch.next()).value.type).toBe('ready')
    const hasLast = new Promise((done) => mirror.subscribe((key) => key === 'c' && done(key)))
    await kv.put('a', 'broken')
    await kv.put('c', 'text')
    await kv.publish('news', 'broken')
    await kv.publish('news', 'text')
    expect((await watch.next()).value).toMatchObject({ key: 'c', value: 'text' })
    expect((await messages.next()).value).toMatchObject({ channel: 'news', value: 'text' })
    await hasLast
    expect([...mirror]).toEqual([['c', 'text']])
    expect(heard).toEqual({ watch: ['b', 'a'], mirror: ['b', 'a'], subscribe: ['news'] })
  })

  it('keeps a value that its codec decodes to undefined in scans, watches, mirrors and subscriptions', async () => {
    await using root = await open(string)
    const kv = root.sub('', { name: 'void', encode: () => new Uint8Array(), decode: () => undefined })
    const messages = kv.subscribe()
    await Promise.all([messages.ready, kv.put('a', undefined)])
    expect(await kv.scan().toArray()).toMatchObject([{ key: 'a' }])
    expect((await kv.watch().next()).value).toMatchObject({ type: 'put', key: 'a' })
    expect([...(await kv.mirror().ready)]).toEqual([['a', undefined]])
    await kv.publish('news', undefined)
    expect((await messages.next()).value).toMatchObject({ channel: 'news' })
  })

  it('omits an undecodable field from the entries of a map', async () => {
    await using kv = await open(wideCodec)
    const cart = kv.map('cart')
    await cart.set('milk', 'broken')
    await cart.set('tea', 'text')
    const heard: string[] = []
    expect([...(await cart.entries({ onError: (_, name) => void heard.push(name) })), ...heard]).toEqual([
      ['tea', 'text'],
      'milk',
    ])
    await expect(cart.get('milk')).rejects.toThrow('the field "milk" of "cart": the codec wide cannot decode the value')
  })

  it('watches: first the current state, then ready, then every change', async () => {
    await using kv = await open(string)
    await kv.batch([
      { type: 'put', key: 'w/a', value: '1' },
      { type: 'put', key: 'w/b', value: '1' },
      { type: 'put', key: 'x', value: '1' },
    ])
    await kv.delete('w/b')
    const watch = kv.watch({ prefix: 'w/' })
    expect(await told(watch, 2)).toEqual([expect.objectContaining({ type: 'put', key: 'w/a' }), { type: 'ready' }])
    const put = versionOf(await kv.put('w/c', '2'))
    await kv.put('x', '2')
    const deleted = versionOf(await kv.delete('w/a'))
    expect(await told(watch, 2)).toEqual([
      { type: 'put', key: 'w/c', value: '2', version: put },
      { type: 'delete', key: 'w/a', version: deleted, cause: 'delete' },
    ])
    expect(await watch.return()).toEqual({ done: true, value: undefined })
    expect(await watch.next()).toEqual({ done: true, value: undefined })
  })

  for (const changesOnly of [false, true])
    it(`repeats nothing after the cursor of ready, with changesOnly: ${changesOnly}`, async () => {
      await using kv = await open(string)
      let from: string | undefined
      const runJob = async (): Promise<string[]> => {
        const seen: string[] = []
        for await (const event of kv.watch({ from, changesOnly })) {
          if (event.type !== 'ready') seen.push('key' in event ? event.key : event.type)
          else {
            from = event.cursor
            break
          }
        }
        return seen
      }
      await kv.put('a', '1')
      await runJob()
      await kv.put('b', '1')
      const second = await runJob()
      await kv.put('c', '1')
      expect([second, await runJob(), await runJob()]).toEqual([['b'], ['c'], []])
    })

  it('watches a single key, and an empty store', async () => {
    await using kv = await open(string)
    await using watch = kv.watch({ key: 'k' })
    expect(await told(watch, 1)).toEqual([{ type: 'ready' }])
    await kv.put('k/', 'outside the watch')
    await kv.put('k', 'this')
    expect(await take(watch, 1)).toEqual([expect.objectContaining({ type: 'put', key: 'k', value: 'this' })])
  })

  it('ends a watch when its loop ends, its signal aborts, or its store closes', async () => {
    const kv = await open(string)
    await kv.put('a', 'x')
    for await (const event of kv.watch()) if (event.type === 'ready') break
    const controller = new AbortController()
    const aborted = kv.watch({ signal: controller.signal })
    await take(aborted, 2)
    const waiting = aborted.next()
    const alsoWaiting = aborted.next()
    controller.abort(new Error('enough'))
    await expect(waiting).rejects.toEqual(failsWith('ERR_ABORTED'))
    expect((await alsoWaiting).done).toBe(true)
    const closed = kv.watch()
    await take(closed, 2)
    const atClose = closed.next()
    await Promise.all([kv.close(), expect(atClose).rejects.toEqual(failsWith('ERR_CLOSED'))])
    expect((await closed.next()).done).toBe(true)
  })

  it('ends every loop over a watch without an error when the store closes', async () => {
    const kv = await open(string)
    const sub = kv.sub('a/')
    const [read, unread] = [kv.watch(), kv.watch()]
    await take(read, 1)
    const loop = async (watch: AsyncIterable<unknown>): Promise<string> => {
      for await (const _ of watch);
      return 'over'
    }
    const loops = [loop(read), loop(kv.watch()), loop(sub.watch())]
    await kv.put('a/1', 'x')
    const within = loop(sub.sub('b').watch())
    await sub.close()
    expect(await Promise.all([loops[2], within])).toEqual(['over', 'over'])
    await kv.close()
    expect(await Promise.all([...loops, loop(unread)])).toEqual(Array(4).fill('over'))
  })

  it('does nothing if the signal is already aborted', async () => {
    await using kv = await open(string)
    const signal = AbortSignal.abort()
    await expect(kv.put('a', 'x', { signal })).rejects.toEqual(failsWith('ERR_ABORTED'))
    await expect(kv.get('a', { signal })).rejects.toEqual(failsWith('ERR_ABORTED'))
    expect(() => kv.scan({ signal })).toThrow(failsWith('ERR_ABORTED'))
    expect(() => kv.watch({ signal })).toThrow(failsWith('ERR_ABORTED'))
    expect(await kv.get('a')).toBeUndefined()
  })

  it('aborts a pending write, and reports whether it may have been applied', async () => {
    await using kv = await open(string)
    await kv.get('a')
    const controller = new AbortController()
    const writing = kv.put('a', 'x', { signal: controller.signal })
    await Promise.resolve()
    await Promise.resolve()
    controller.abort('no more')
    await writing.catch(() => {})
    // An embedded node has the write by now, while a client may still be able to leave it out of its frame.
    await expect(writing).rejects.toEqual(failsWith('ERR_ABORTED', await kv.has('a')))
  })

  it('accepts a signal and a timeout that never fire', async () => {
    await using kv = await open(string)
    const options = { signal: new AbortController().signal, timeout: Number.POSITIVE_INFINITY }
    await kv.put('a', 'x', options)
    expect(await kv.get('a', options)).toBe('x')
    expect(await kv.has('a', options)).toBe(true)
    expect(await collect(kv.scan(options))).toHaveLength(1)
  })

  it('refuses every call after a close, and can be closed twice', async () => {
    const kv = await open(string)
    await kv.close()
    await kv.close()
    const closed = failsWith('ERR_CLOSED')
    await expect(kv.get('a')).rejects.toEqual(closed)
    await expect(kv.put('a', 'x')).rejects.toEqual(closed)
    await expect(kv.delete('a')).rejects.toEqual(closed)
    expect(() => kv.scan()).toThrow(closed)
    expect(() => kv.watch()).toThrow(closed)
  })

  it('shows watchers the same state as readers, during any writes', async () => {
    await using kv = await open(json)
    const keys = Array.from({ length: 40 }, (_, i) => `k${i}`)
    const watch = kv.watch()
    const seen = new Map<string, unknown>()
    const versions = new Map<string, number>()
    const reading = (async () => {
      for await (const event of watch) {
        note(event, seen, versions)
        if (event.type === 'put' && event.key === 'end') break
      }
    })()
    for (let round = 0; round < 20; round++) {
      const writes = keys.map((key, i) => ((i * 7 + round) % 3 === 0 ? kv.delete(key) : kv.put(key, round)))
      await Promise.all(writes)
    }
    await kv.put('end', true)
    await reading
    const state = new Map((await collect(kv.scan())).map((entry) => [entry.key, entry.value]))
    expect(new Map([...seen].sort())).toEqual(new Map([...state].sort()))
  })

  it('reads many keys from one snapshot, in the requested order', async () => {
    await using kv = await open(string)
    await kv.batch(['a', 'b', 'c'].map((key) => ({ type: 'put', key, value: key })))
    expect(await kv.getMany(['c', 'none', 'a', 'c'])).toEqual(['c', undefined, 'a', 'c'])
    expect(await kv.getMany([])).toEqual([])
    const both = ['a', 'b']
    const writing = (async () => {
      for (let i = 0; i < 50; i++) await kv.batch(both.map((key) => ({ type: 'put', key, value: String(i) })))
    })()
    await kv.put('a', '0')
    await kv.put('b', '0')
    for (let i = 0; i < 50; i++) {
      const [a, b] = await kv.getMany(both)
      expect(a).toBe(b)
    }
    await writing
    await expect(kv.getMany(['a', ''])).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    for (const keys of ['a', null, new Array(1_001).fill('a')] as never[]) {
      await expect(kv.getMany(keys)).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    }
  })

  itAtLength('lists and counts keys in the same ranges as a scan', async () => {
    await using kv = await open(string)
    const keys = Array.from({ length: 2_500 }, (_, i) => `k${String(i).padStart(4, '0')}`)
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: 'x' })))
    await kv.delete('k0000')
    expect(await collect(kv.keys())).toEqual(keys.slice(1))
    expect(await collect(kv.keys({ prefix: 'k1', reverse: true, limit: 2 }))).toEqual(['k1999', 'k1998'])
    expect(await kv.count()).toBe(2_499)
    expect(await kv.count({ prefix: 'k1' })).toBe(1_000)
    expect(await kv.count({ gt: 'k0001', lte: 'k0003' })).toBe(2)
  })

  it('accepts a prefix instead of options, and reads a scan into an array', async () => {
    await using kv = await open(string)
    await kv.batch(['user/1', 'user/2', 'users'].map((key) => ({ type: 'put', key, value: key })))
    expect(await kv.scan('user/').toArray()).toMatchObject([{ key: 'user/1', value: 'user/1' }, { key: 'user/2' }])
    expect(await kv.keys('user/').toArray()).toEqual(['user/1', 'user/2'])
    expect(await kv.keys({ prefix: 'user', reverse: true, limit: 2 }).toArray()).toEqual(['users', 'user/2'])
    expect(await kv.sub('user').keys('/').toArray()).toEqual(['/1', '/2'])
    expect(await kv.count('user/')).toBe(2)
    expect(await kv.count('')).toBe(3)
    await using watch = kv.watch('user/')
    expect(await told(watch, 3)).toMatchObject([{ key: 'user/1' }, { key: 'user/2' }, { type: 'ready' }])
    const rest = kv.keys()
    await rest.next()
    expect(await rest.toArray()).toEqual(['user/2', 'users'])
    expect(() => kv.scan(LONE)).toThrow(failsWith('ERR_INVALID_KEY'))
    const wrong = failsWith('ERR_INVALID_ARGUMENT')
    const inJavaScript = kv as unknown as Record<'scan' | 'watch', (...args: unknown[]) => void>
    expect(() => inJavaScript.scan('user/', { limit: 1 })).toThrow(wrong)
    expect(() => inJavaScript.watch('user/', () => {})).toThrow(wrong)
  })

  itAtLength('deletes the keys with a prefix, and no others', async () => {
    await using kv = await open(string)
    const keys = Array.from({ length: 1_500 }, (_, i) => `a/${i}`)
    await kv.batch([...keys, 'a', 'a0'].map((key) => ({ type: 'put', key, value: key })))
    for (const prefix of ['', undefined, null, 7, {}] as never[]) {
      await expect(kv.deletePrefix(prefix)).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    }
    await expect(kv.deletePrefix('a/', { ack: 0 })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    expect(await kv.count()).toBe(1_502)
    expect(await kv.sub('a').deletePrefix('/1')).toBe(611)
    expect(await kv.deletePrefix('a/', { ack: 'all' })).toBe(889)
    expect(await kv.deletePrefix('a/')).toBe(0)
    expect(await collect(kv.keys())).toEqual(['a', 'a0'])
  })

  itAtLength('scans one snapshot despite concurrent writes', async () => {
    await using kv = await open(json)
    const keys = Array.from({ length: 2_500 }, (_, i) => `k${String(i).padStart(4, '0')}`)
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: 1 })))
    for (const reverse of [false, true]) {
      const scan = kv.scan({ reverse })
      const entries = await take(scan, 1)
      await kv.batch([
        ...keys.slice(1_000, 1_500).map((key) => ({ type: 'put', key, value: 2 }) as const),
        ...keys.slice(1_500, 2_000).map((key) => ({ type: 'del', key }) as const),
        { type: 'put', key: 'k1500+', value: 3 },
      ])
      for await (const entry of scan) entries.push(entry)
      expect(entries.map(({ key }) => key)).toEqual(reverse ? keys.toReversed() : keys)
      expect(new Set(entries.map(({ value }) => value))).toEqual(new Set([1]))
      await kv.batch([{ type: 'del', key: 'k1500+' }, ...keys.map((key) => ({ type: 'put', key, value: 1 }) as const)])
    }
  })

  it('writes only if the key still has the given version', async () => {
    await using kv = await open(string)
    const changed = failsWith('ERR_VERSION_CHANGED')
    const first = await kv.put('a', '1', { ifVersion: null })
    await expect(kv.put('a', '2', { ifVersion: null })).rejects.toEqual(changed)
    const second = await kv.put('a', '2', { ifVersion: first })
    await expect(kv.put('a', '3', { ifVersion: first })).rejects.toEqual(changed)
    await expect(kv.delete('a', { ifVersion: first })).rejects.toEqual(changed)
    const batch = [
      { type: 'put', key: 'b', value: '1' },
      { type: 'del', key: 'a', ifVersion: first },
    ] as const
    await expect(kv.batch(batch)).rejects.toEqual(changed)
    expect(await kv.getMany(['a', 'b'])).toEqual(['2', undefined])
    await kv.delete('a', { ifVersion: second })
    await kv.put('a', '4', { ifVersion: null })
    for (const ifVersion of [7, {}, { time: 1 }, { time: -1, origin: first.origin }, { time: 1, origin: 'x' }]) {
      const wrong = { ifVersion: ifVersion as never }
      await expect(kv.put('a', '5', wrong)).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
      await expect(kv.get('a', { after: ifVersion as never })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    }
    expect(await kv.get('a')).toBe('4')
  })

  it('includes the awaiting functions in the stack trace of a failed call', async () => {
    await using kv = await open(string)
    const { time, origin } = await kv.put('a', '1')
    const elsewhere = { time, origin: origin.replace(/^[^/]*/, 'elsewhere') }
    const ifVersion = null
    const controller = new AbortController()
    const watch = kv.watch({ prefix: 'none/', signal: controller.signal })
    await take(watch, 1)
    const calls = [
      () => kv.get('a', { after: elsewhere, timeout: 1 }),
      () => kv.getMany(['a'], { after: elsewhere, timeout: 1 }),
      () => kv.put('a', '2', { ifVersion }),
      () => kv.delete('a', { ifVersion }),
      () => kv.batch([{ type: 'put', key: 'a', value: '2', ifVersion }]),
      () => Promise.all([kv.get('a'), kv.put('a', '2', { ifVersion })]),
      () => {
        const next = watch.next()
        controller.abort()
        return next
      },
    ]
    for (const call of calls) {
      const { code, stack } = await handleRequest(call).catch((error: HearsayError) => error)
      expect(code).toMatch(/BEHIND|CHANGED|ABORTED/)
      // Browser bundles minify function names, so read them at run time. They may then contain a `$`.
      const [inner, outer] = [loadProfile, handleRequest].map(({ name }) => name.replaceAll('$', '[$]'))
      expect(stack).toMatch(new RegExp(` ${inner} .* ${outer} `, 's'))
    }
  })

  it('returns the number of disks that hold a write, and fails if they are too few', async () => {
    await using kv = await open(string)
    for (const ack of [1, 'majority', 'all'] as const) {
      expect(await kv.put('a', 'x', { ack })).toMatchObject({ acks: expect.any(Number) })
    }
    const error = await kv.put('a', 'y', { ack: 60_000, timeout: 100 }).catch((reason: unknown) => reason)
    expect(error).toMatchObject({ code: 'ERR_NOT_ACKNOWLEDGED', retryable: false, maybeApplied: true })
    expect((error as { acks: number }).acks).toBeGreaterThanOrEqual(1)
    expect(await kv.get('a')).toBe('y')
    for (const ack of [0, 1.5, 'most', null, 2 ** 17] as never[]) {
      await expect(kv.put('a', 'z', { ack })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
    }
  })

  it('reads after a given write if the node has it, and fails otherwise', async () => {
    await using kv = await open(string)
    const written = [await kv.put('a', 'x'), await kv.put('b', 'y')]
    expect(await kv.get('a', { after: written })).toBe('x')
    expect(await kv.getMany(['a', 'b'], { after: written[1] })).toEqual(['x', 'y'])
    const { time, origin } = written[0] as { time: number; origin: string }
    const elsewhere = { time, origin: origin.replace(/^[^/]*/, 'elsewhere') }
    await expect(kv.has('a', { after: elsewhere, timeout: 100 })).rejects.toEqual(failsWith('ERR_BEHIND'))
    expect(await kv.get('a')).toBe('x')
    await expect(kv.get('a', { maxStaleness: -1 })).rejects.toEqual(failsWith('ERR_INVALID_ARGUMENT'))
  })

  it('has sub-stores with other codecs, which see only their own keys', async () => {
    await using kv = await open(json)
    await kv.batch(['a', 'a/', 'a/1', 'a0'].map((key) => ({ type: 'put', key, value: key })))
    const sub = kv.sub('a/', string)
    expect(await collect(sub.keys())).toEqual(['1'])
    expect(await sub.count()).toBe(1)
    const watch = sub.watch({ prefix: '' })
    expect(await told(watch, 2)).toMatchObject([{ type: 'put', key: '1', value: '"a/1"' }, { type: 'ready' }])
    const version = await sub.put('2', '[2]')
    await kv.put('b', 1)
    expect(await told(watch, 1)).toEqual([{ type: 'put', key: '2', value: '[2]', version: versionOf(version) }])
    expect(await kv.get('a/2')).toEqual([2])
    const entries = await collect(sub.sub('').scan({ gte: '1', lt: '2', reverse: true }))
    expect(entries).toMatchObject([{ key: '1', value: '"a/1"' }])
    expect(await sub.getEntry('2')).toMatchObject({ key: '2', value: '[2]' })
    await expect(sub.get('')).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    await expect(sub.get('x'.repeat(1_023))).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    await expect(sub.put('x'.repeat(1_023), 'x')).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    expect(() => kv.sub('x'.repeat(1_024))).toThrow(failsWith('ERR_INVALID_KEY'))
    await sub.close()
    expect(await kv.get('a/1')).toBe('a/1')
  })

  it('ends the watches of its sub-stores when it closes', async () => {
    const kv = await open(string)
    for (const store of [kv.sub('a/'), kv]) {
      const within = store.sub('b/').sub('c/')
      const watch = within.watch()
      await take(watch, 1)
      const waiting = watch.next()
      await Promise.all([expect(waiting).rejects.toEqual(failsWith('ERR_CLOSED')), store.close()])
      expect(await watch.return()).toEqual({ done: true, value: undefined })
      await expect(within.get('a')).rejects.toEqual(failsWith('ERR_CLOSED'))
    }
  })

  it('resumes a watch from the cursor of an earlier one', async () => {
    await using kv = await open(string)
    await kv.put('a', '1')
    const first = kv.watch()
    await take(first, 2)
    // The next event carries the cursor that a reader has just seen. A remote node sends its first cursor soon.
    let cursor = ''
    while (cursor === '') {
      await kv.put('tick', first.cursor)
      const { value: event } = await first.next()
      if (event !== undefined && 'cursor' in event) cursor = event.cursor
    }
    await first.return()
    await kv.put('b', '2')
    await kv.delete('a')
    for (const from of [cursor, first.cursor]) {
      await using second = kv.watch({ from })
      const last = new Map<string, string>()
      for await (const event of second) {
        expect(event.type).not.toBe('reset')
        if (event.type === 'ready') break
        if ('key' in event) last.set(event.key, event.type)
      }
      expect(last.get('b')).toBe('put')
      expect(last.get('a')).toBe('delete')
    }
    await using anew = kv.watch({ from: '' })
    expect(await told(anew, 2)).toMatchObject([{ type: 'reset' }, { type: 'put', key: 'b' }])
    for (const from of ['x', 'AAAA', 7, {}] as never[]) {
      expect(() => kv.watch({ from })).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    }
  })

  it('mirrors a prefix in a map that has the state when it is ready, and then follows every change', async () => {
    await using kv = await open(json)
    await kv.batch(['f/a', 'f/b', 'g'].map((key) => ({ type: 'put', key, value: { key } })))
    using flags = kv.mirror('f/')
    expect(flags.ageMs).toBe(Number.POSITIVE_INFINITY)
    expect(await flags.ready).toBe(flags)
    expect([...flags]).toEqual(['f/a', 'f/b'].map((key) => [key, { key }]))
    expect(flags.size).toBe(2)
    expect(flags.has('g')).toBe(false)
    expect(flags.ageMs).toBe(0)
    expect(flags.get('f/a')).toBe(flags.get('f/a'))
    const changed: string[] = []
    const stop = flags.subscribe((key) => changed.push(key))
    await kv.put('g', 'outside')
    await kv.put('f/c', 1)
    await kv.put('f/d', 1, { ttl: 1 })
    await kv.delete('f/a')
    await holds(flags, () => flags.get('f/c') === 1 && !flags.has('f/a') && changed.length === 4)
    expect(changed.toSorted()).toEqual(['f/a', 'f/c', 'f/d', 'f/d'])
    expect([...flags.keys()]).toEqual(['f/b', 'f/c'])
    stop()
    await kv.put('f/c', 2)
    await holds(flags, () => flags.get('f/c') === 2)
    expect(changed).toHaveLength(4)
  })

  it('mirrors a sub-store with its keys and its codec, ignores a cursor, and writes only through the store', async () => {
    await using kv = await open(json)
    await kv.put('f/a', 1)
    const flags = await kv.sub('f/', string).mirror().ready
    expect([...flags]).toEqual([['a', '1']])
    const ofWatch = { prefix: 'f/', from: 'a cursor' }
    expect([...(await kv.mirror(ofWatch).ready).keys()]).toEqual(['f/a'])
    const inJavaScript = flags as unknown as Map<string, string>
    const refused = failsWith('ERR_INVALID_ARGUMENT')
    expect(() => inJavaScript.set('a', '2')).toThrow(refused)
    expect(() => inJavaScript.delete('a')).toThrow(refused)
    expect(() => inJavaScript.clear()).toThrow(refused)
    expect([...flags]).toEqual([['a', '1']])
  })

  it('reports why a mirror ended, and keeps its last state', async () => {
    const kv = await open(wideCodec)
    await kv.put('a', 'text')
    const controller = new AbortController()
    const ready = async (options: MirrorOptions = {}) => kv.mirror(options).ready
    const [closed, aborted, full, broken, last] = await Promise.all([
      ready(),
      ready({ signal: controller.signal }),
      ready({ bytesMax: 300 }),
      ready({ prefix: 'b', onError: rethrow }),
      ready({ prefix: 'a', timeout: 3_600_000 }),
    ])
    closed.close()
    controller.abort()
    expect(await closed.closed).toMatchObject({ code: 'ERR_CLOSED' })
    expect(await aborted.closed).toMatchObject({ code: 'ERR_ABORTED' })
    await kv.put('a2', 'text')
    expect(await full.closed).toMatchObject({ code: 'ERR_INVALID_ARGUMENT', retryable: false })
    await kv.put('b', 'broken')
    expect(await broken.closed).toMatchObject({ code: 'ERR_INVALID_VALUE' })
    for (const mirror of [closed, aborted, full]) {
      expect([mirror.ageMs, ...mirror.keys()]).toEqual([Number.POSITIVE_INFINITY, 'a'])
    }
    const unready = [kv.mirror({ bytesMax: 0 }), kv.mirror({ prefix: 'b', onError: rethrow }), kv.mirror()]
    unready[2]?.close()
    const codes = await Promise.all(unready.map(({ ready }) => ready.catch(({ code }: { code: string }) => code)))
    expect(codes).toEqual(['ERR_INVALID_ARGUMENT', 'ERR_INVALID_VALUE', 'ERR_CLOSED'])
    for (const options of [{ bytesMax: -1 }, { bytesMax: 'x' }, { bytesmax: 1 }, null] as never[]) {
      expect(() => kv.mirror(options)).toThrow(failsWith('ERR_INVALID_ARGUMENT'))
    }
    expect([...last.keys()]).toEqual(['a', 'a2'])
    await kv.close()
    expect(await last.closed).toMatchObject({ code: 'ERR_CLOSED' })
    expect(() => kv.mirror()).toThrow(failsWith('ERR_CLOSED'))
  })

  it('supports counters, maps, sets and rankings, which other calls read as single values', async () => {
    await using kv = await open(json)
    expect(await kv.counter('c').add()).toBe(1)
    expect(await kv.counter('c').add(4)).toBe(5)
    expect(await kv.get('c')).toBe(5)
    const [map, set, ranking] = [kv.map('m'), kv.set('s'), kv.ranking('r')]
    await map.set('a', { n: 1 })
    await map.add('b', 2)
    expect(await map.delete('a')).toBe(true)
    expect(await map.delete('a')).toBe(false)
    expect(await map.entries()).toEqual(new Map([['b', 2]]))
    await set.add('x', 'y')
    await ranking.set('x', 1)
    await ranking.add('y', 3)
    expect(await ranking.top({ limit: 1 })).toEqual([['y', 3]])
    const values = (await collect(kv.scan({ gte: 'm', lte: 's' }))).map(({ value }) => value)
    expect(values).toEqual([
      { b: 2 },
      [
        ['x', 1],
        ['y', 3],
      ],
      ['x', 'y'],
    ])
    await kv.put('m', 'plain')
    await kv.delete('s')
    expect(await kv.get('m')).toBe('plain')
    expect(await kv.has('s')).toBe(false)
    expect(await set.size()).toBe(0)
  })

  it('rejects invalid changes to merged values before anything changes', async () => {
    await using kv = await open(json)
    await kv.map('m').set('a', 'x'.repeat(150_000))
    await kv.counter('c').set(Number.MAX_SAFE_INTEGER)
    const refused = failsWith('ERR_INVALID_ARGUMENT')
    await expect(kv.counter('c').add()).rejects.toEqual(refused)
    await expect(kv.counter('n').add(1, { ttl: Number.NaN })).rejects.toEqual(refused)
    await expect(kv.counter('m').add()).rejects.toEqual(refused)
    await expect(kv.set('m').has('a')).rejects.toEqual(refused)
    await expect(kv.map('m').set(LONE, 1)).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    expect(await kv.has('n')).toBe(false)
    expect(JSON.stringify(await kv.get('m')).length).toBe(150_008)
  })

  it('refuses a field or a member whose name is too long, in reads and writes', async () => {
    await using kv = await open(json)
    const [map, set, ranking] = [kv.map('m'), kv.set('s'), kv.ranking('r')]
    const calls: readonly ((name: string) => Promise<unknown>)[] = [
      (name) => map.get(name),
      (name) => map.has(name),
      (name) => map.set(name, 1),
      (name) => map.add(name),
      (name) => map.delete(name),
      (name) => set.has(name),
      (name) => set.add(name),
      (name) => set.delete(name),
      (name) => ranking.score(name),
      (name) => ranking.set(name, 1),
      (name) => ranking.add(name),
      (name) => ranking.delete(name),
    ]
    for (const call of calls)
      for (const name of ['x'.repeat(999), 'x'.repeat(2_000), 'ü'.repeat(600), LONE])
        await expect(call(name)).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    await map.set('x'.repeat(998), 1)
    expect(await map.get('x'.repeat(998))).toBe(1)
    expect(await map.size()).toBe(1)
    expect(await kv.count()).toBe(1)
  })

  it('reports each changed element of a map, a set and a ranking, including one with an empty name', async () => {
    await using root = await open(json)
    const kv = root.sub('app/')
    const [map, set, ranking] = [kv.map('m'), kv.set('s'), kv.ranking('r')]
    await Promise.all([map.set('', 'first'), map.set('a', [1]), kv.map('m2').set('other', 1)])
    await using fields = map.watch()
    await using members = set.watch()
    await using scores = ranking.watch()
    const ready = { type: 'ready', cursor: expect.any(String) }
    const put = (key: string, value: unknown) => ({ type: 'put', key, value })
    const gone = (key: string) => ({ type: 'delete', key, cause: 'delete' })
    expect(await take(fields, 3)).toMatchObject([put('', 'first'), put('a', [1]), ready])
    expect(await take(members, 1)).toEqual([ready])
    expect(await take(scores, 1)).toEqual([ready])
    const steps: readonly (readonly [AsyncIterator<unknown>, () => Promise<unknown>, object])[] = [
      [fields, () => map.add('n', 2), put('n', 2)],
      [fields, () => map.delete(''), gone('')],
      [members, () => set.add(''), put('', true)],
      [members, () => kv.delete('s'), gone('')],
      [scores, () => ranking.set('ada', 1.5), put('ada', 1.5)],
      [scores, () => ranking.add('ada', 2), put('ada', 3.5)],
      [scores, () => ranking.delete('ada'), gone('ada')],
    ]
    for (const [watch, change, event] of steps) {
      await change()
      expect(await take(watch, 1)).toMatchObject([event])
    }
    expect(() => kv.set('x'.repeat(1_010)).watch()).toThrow(failsWith('ERR_INVALID_KEY'))
  })

  it('mirrors the sums of a map as numbers with the codec msgpack, and reports fields that do not decode', async () => {
    await using kv = await open(msgpack)
    const map = kv.map('m')
    // MessagePack encodes 54 as the same byte as the ASCII digit 6.
    await Promise.all([map.add('sum', 6), map.set('packed', 54), kv.sub('', string).map('m').set('text', 'hello')])
    const reported: string[] = []
    using mirror = await map.mirror({ onError: (_, name) => reported.push(name) }).ready
    expect(Object.fromEntries(mirror)).toEqual({ packed: 54, sum: 6 })
    expect(reported).toEqual(['text'])
    await map.add('sum', 0.5)
    await holds(mirror, () => mirror.get('sum') === 6.5)
    await kv.close()
    expect(await mirror.closed).toEqual(failsWith('ERR_CLOSED'))
  })

  itAtLength('sends a reset to element watchers when a large value is deleted or expires', async () => {
    await using kv = await open(json)
    const set = kv.set('s')
    for (const end of [() => kv.delete('s'), () => kv.touch('s', { ttl: 1 })]) {
      await set.add(...namesUpTo(300))
      await using watch = set.watch()
      using mirror = await set.mirror().ready
      expect((await take(watch, 301)).at(-1)).toEqual({ type: 'ready', cursor: expect.any(String) })
      expect(mirror.size).toBe(300)
      await end()
      expect(await take(watch, 2)).toEqual([{ type: 'reset' }, { type: 'ready', cursor: expect.any(String) }])
      await holds(mirror, () => mirror.size === 0)
    }
  })

  itAtLength('coalesces the events of a large value, and eventually reports its final state', async () => {
    await using kv = await open(json)
    await kv.set('s').add(...namesUpTo(300))
    await using watch = kv.watch({ key: 's' })
    await take(watch, 2)
    await Promise.all(namesUpTo(50).map((name) => kv.set('s').add(`new ${name}`)))
    const sizes: unknown[] = []
    for await (const event of watch) {
      sizes.push(event.type === 'put' && (event.value as unknown[]).length)
      if (sizes.at(-1) === 350) break
    }
    expect(sizes.length).toBeLessThan(25)
  })

  itAtLength('reads a map, a set and a ranking of more than one page', async () => {
    await using kv = await open(string)
    const names = ['', ...namesUpTo(10_050)]
    // In both directions, a page boundary falls between members with equal scores.
    const scoreAt = (at: number): number => [-Infinity, Infinity][at] ?? (at < 9_900 ? at % 3 : at % 2 ? -7 : 7)
    const scores = names.map((name, at): [string, number] => [name, scoreAt(at)])
    for (const letter of 'fmz') {
      const puts = scores.map(([name, score]) => {
        return { type: 'put', key: letter, element: letter + name, value: letter === 'm' ? '' : `${score}` } as const
      })
      await Promise.all([kv.batch(puts.slice(0, 5_000)), kv.batch(puts.slice(5_000))])
    }
    const [map, set, ranking] = [kv.map('f'), kv.set('m'), kv.ranking('z')]
    expect(await Promise.all([map.size(), set.size(), ranking.size()])).toEqual(Array(3).fill(names.length))
    expect([...(await map.entries())].join()).toBe(scores.join())
    expect([...(await set.values())].join()).toBe(names.join())
    const queries: readonly TopOptions[] = [
      {},
      { reverse: true },
      { limit: 10_001, min: -7 },
      { max: 7, reverse: true, limit: 10_020 },
      { min: 1, max: 2, limit: 5 },
      { min: Infinity },
      { max: -Infinity },
      { min: 2, max: 1 },
      { limit: 0 },
    ]
    for (const query of queries) {
      const { min = -Infinity, max = Infinity, reverse, limit } = query
      const found = scores.filter(([, score]) => score >= min && score <= max)
      found.sort(([, a], [, b]) => (reverse ? a - b : b - a))
      expect((await ranking.top(query)).join() === found.slice(0, limit).join(), JSON.stringify(query)).toBe(true)
    }
  })

  it('delivers messages only to the subscribers of their channel', async () => {
    await using kv = await open(json)
    const [orders, all] = [kv.subscribe('orders/'), kv.subscribe()]
    const sub = kv.sub('orders/')
    const news = sub.subscribe({ prefix: 'n' })
    await Promise.all([orders, all, news].map(({ ready }) => ready))
    await kv.publish('other', 1)
    await sub.publish('new', { id: 7 })
    expect(await take(all, 2)).toEqual([
      { type: 'message', channel: 'other', value: 1 },
      { type: 'message', channel: 'orders/new', value: { id: 7 } },
    ])
    expect(await take(orders, 1)).toEqual([{ type: 'message', channel: 'orders/new', value: { id: 7 } }])
    expect(await take(news, 1)).toEqual([{ type: 'message', channel: 'new', value: { id: 7 } }])
    await expect(kv.publish('', 1)).rejects.toEqual(failsWith('ERR_INVALID_KEY'))
    await expect(kv.publish('a', undefined)).rejects.toEqual(failsWith('ERR_INVALID_VALUE'))
    for (const open of [orders, all, news]) await open.return()
  })

  it('tells a slow subscriber that messages are missing, and gives it the latest ones', async () => {
    await using kv = await open(json)
    const slow = kv.subscribe()
    await slow.ready
    for (let from = 1; from <= 1_200; from += 20)
      await Promise.all(Array.from({ length: 20 }, (_, i) => kv.publish('a', from + i)))
    const last = kv.subscribe()
    await last.ready
    const events = await take(slow, 1_001)
    expect(events[0]).toEqual({ type: 'gap' })
    expect(events.at(-1)).toMatchObject({ value: 1_200 })
    for (const open of [slow, last]) await open.return()
  })

  return laws
}

/** Resolves once the condition is true. It is checked initially and after each change of the mirror. */
function holds(mirror: Mirror, condition: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (!condition()) return
      stop()
      resolve()
    }
    const stop = mirror.subscribe(check)
    // The condition may depend on other listeners, whose calls for the latest changes may still be queued.
    void Promise.resolve().then(check)
  })
}

/** Returns the next events without their cursors. */
export async function told<V>(watch: AsyncIterator<WatchEvent<V>>, count: number): Promise<object[]> {
  return (await take(watch, count)).map((event) => {
    if (!('cursor' in event)) return event
    const { cursor, ...rest } = event
    expect(cursor).toEqual(expect.any(String))
    return rest
  })
}

/** Returns only the version from the result of a write. */
export function versionOf({ time, origin }: Version): Version {
  return { time, origin }
}

/**
 * Applies an event to the state of a watcher, and checks that the versions of each key rise. An expiry has the version
 * of its value.
 */
export function note<V>(event: WatchEvent<V>, seen: Map<string, V>, versions: Map<string, number>): void {
  if (event.type === 'ready') return
  if (event.type === 'reset') {
    seen.clear()
    versions.clear()
    return
  }
  const before = versions.get(event.key) ?? 0
  if (event.type === 'delete' && event.cause === 'expire') expect(event.version.time).toBeGreaterThanOrEqual(before)
  else expect(event.version.time).toBeGreaterThan(before)
  versions.set(event.key, event.version.time)
  if (event.type === 'put') seen.set(event.key, event.value)
  else seen.delete(event.key)
}

/** Empties a store for the next test. */
export async function deleteAll(store: Store<unknown>): Promise<void> {
  const keys = await store.keys().toArray()
  if (keys.length > 0) await store.batch(keys.map((key) => ({ type: 'del', key })))
}

export async function collect<T>(iterator: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of iterator) items.push(item)
  return items
}

export async function take<T>(iterator: AsyncIterator<T>, count: number): Promise<T[]> {
  const items: T[] = []
  while (items.length < count) {
    const { done, value } = await iterator.next()
    if (done === true) break
    items.push(value)
  }
  return items
}

/** Returns names in ascending order. */
function namesUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `n${100_000 + at}`)
}

/** A subclass of Uint8Array, like Buffer. */
class Part extends Uint8Array {}

function rethrow(error: HearsayError): never {
  throw error
}

/** A codec that throws errors of its own. */
const wideCodec: Codec<string> = {
  name: 'wide',
  encode: (value) => new TextEncoder().encode(value),
  decode: (stored) => {
    const text = new TextDecoder().decode(stored)
    if (text === 'broken') throw new RangeError('this value is invalid')
    return text
  },
}
