/** Updates of one key share their agreed requests. The stores here use one register in virtual time. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { json, string } from '../../../src/client/codecs/codec.ts'
import type { ByteStore, ReadResult } from '../../../src/client/store/byte-store.ts'
import { CodecStore } from '../../../src/client/store/codec-store.ts'
import type { Store } from '../../../src/client/store/store.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { type LiveEntry, liveEntry } from '../../../src/core/model/entry.ts'
import { meetsCondition, type Put } from '../../../src/core/model/write-request.ts'
import { VirtualTime } from '../../support/virtual-time.ts'

const TIMEOUT_MS = 10_000
const ROUND_TRIP_MS = 100
const addOne = (count = 0): number => count + 1

/** An agreed request takes effect halfway through its round trip. */
class Register {
  readonly time = new VirtualTime()
  readonly puts: Put[] = []
  entry: LiveEntry | undefined
  agreedReads = 0
  /** The error for a write, which then has no effect. */
  refusalOf: (put: Put) => HearsayError | undefined = () => undefined
  hasQuorum = true

  get value(): unknown {
    return this.entry && json.decode(this.entry.value)
  }

  set(value: Uint8Array): void {
    this.entry = liveEntry('k', (this.entry?.time ?? 0) + 1, 'n1/1', value)
  }

  open<V = number>(): Store<V> {
    const bytes: Partial<ByteStore> = {
      clock: this.time,
      initialDelayEndMs: () => undefined,
      timeoutMs: TIMEOUT_MS,
      check() {},
      read: async () => this.#read(),
      readAgreed: (_key, _wantValue, { timeout }) => {
        this.agreedReads++
        return this.#agreed(timeout, () => this.#read())
      },
      write: ([put], options, done, ticket) =>
        void this.#agreed(options?.timeout, () => this.#write(put as Put)).then(
          (error) => done(error, undefined, ticket),
          (error) => done(error, undefined, ticket),
        ),
    }
    return new CodecStore(bytes as ByteStore, json, this.time) as Store<V>
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.after(ms, resolve))
  }

  /** The result of each call, or its error as text. */
  outcomes(calls: readonly Promise<unknown>[]): Promise<unknown[]> {
    const shown = ({ code, message, maybeApplied }: HearsayError): string =>
      `${code ?? 'thrown'}${maybeApplied ? ', maybe applied' : ''}: ${message}`
    return this.time.result(Promise.all(calls.map((call) => call.catch(shown))), 2 * TIMEOUT_MS)
  }

  #read(): ReadResult {
    return { entry: this.entry, stalenessMs: 0 }
  }

  #write(put: Put): HearsayError | undefined {
    const refusal = meetsCondition(put, this.entry) ? this.refusalOf(put) : new HearsayError('ERR_VERSION_CHANGED', '')
    if (refusal !== undefined) return refusal
    this.puts.push(put)
    this.set(put.value)
    return undefined
  }

  async #agreed<T>(timeoutMs = TIMEOUT_MS, act: () => T): Promise<T> {
    await this.sleep(this.hasQuorum ? ROUND_TRIP_MS / 2 : timeoutMs)
    if (!this.hasQuorum) throw new HearsayError('ERR_NO_MAJORITY', 'no link')
    const result = act()
    await this.sleep(ROUND_TRIP_MS / 2)
    return result
  }
}

describe('an update of a value with a long integer', () => {
  async function storedAfter(text: string, update: (register: Register) => Promise<unknown>): Promise<string> {
    const register = new Register()
    register.set(string.encode(text))
    const [outcome] = await register.outcomes([update(register)])
    return register.puts[0] === undefined ? String(outcome) : string.decode(register.puts[0].value)
  }
  const rewrite = (register: Register): Promise<unknown> => register.open<unknown>().update('k', (value) => value)

  it.each([
    '9007199254740993',
    '{"id":1.2345678901234567891e19}',
    '[9.007199254740993E+15]',
    '[90071992.54740993e8]',
    '[90071992547409930e-1]',
    '[1e400]',
    '{"ids":[-1152921504606846976]}',
    '{"id":1700000000000000001,"text":"1700000000000000001"}',
  ])('is refused if it would change the digits: %s', async (text) => {
    expect(await storedAfter(text, rewrite)).toMatch(/^ERR_INVALID_VALUE: "k": .*would round/)
  })

  it.each(['[9007199254740991,1152921504606847000,1e+21]', '"9007199254740993"', '0.30000000000000004'])(
    'succeeds if JavaScript could have written the value: %s',
    async (text) => {
      expect(await storedAfter(text, rewrite)).toBe(text)
    },
  )

  it.each([
    ['[1e21,1.5E300,1.2345678901234568e+29]', '[1e+21,1.5e+300,1.2345678901234568e+29]'],
    ['[1.10000000000000009e0,1e-400]', '[1.1,0]'],
    ['[6.0221407599999999e+23,9.9999999999999992e+22]', '[6.02214076e+23,1e+23]'],
  ])('succeeds if an exponent belongs to a float: %s', async (text, stored) => {
    expect(await storedAfter(text, rewrite)).toBe(stored)
  })

  it('succeeds with a codec that keeps the digits', async () => {
    const increment = (text = ''): string => String(BigInt(text) + 1n)
    const update = (register: Register): Promise<unknown> => register.open().sub('', string).update('k', increment)
    expect(await storedAfter('9007199254740993', update)).toBe('9007199254740994')
  })
})

describe('waiting updates of one key', () => {
  it('share one write, and each gets its own result', async () => {
    const register = new Register()
    const kv = register.open()
    const fail = (): never => {
      throw new Error('mine')
    }
    const calls = [addOne, () => undefined, addOne, fail, addOne].map((change) => kv.update('k', change))
    expect(await register.outcomes(calls)).toEqual([1, undefined, 2, 'thrown: mine', 3])
    expect(register.puts.length).toBe(1)
    expect(register.value).toBe(3)
    expect(register.time.armed).toBe(0)
  })

  it('share one agreed read if none of them writes', async () => {
    const register = new Register()
    const kv = register.open()
    await register.outcomes([1, 2, 3].map(() => kv.update('k', () => undefined)))
    expect(register.agreedReads).toBe(1)
    expect(register.puts.length).toBe(0)
  })

  it('do not rely on an agreed read that began before their call', async () => {
    const register = new Register()
    const kv = register.open()
    const sell = (left = 0): number | undefined => (left > 0 ? left - 1 : undefined)
    const first = kv.update('k', sell)
    await register.time.advance(1)
    register.set(json.encode(0))
    // The agreed read has found 0 by then, and its answer is on the way.
    await register.time.advance(0.75 * ROUND_TRIP_MS)
    register.set(json.encode(5))
    expect(await register.outcomes([first, kv.update('k', sell)])).toEqual([undefined, 4])
  })

  it('each get a copy of the value, so a function that changes it and then declines leaves no trace', async () => {
    const register = new Register()
    const kv = register.open<string[]>()
    const calls = [
      kv.update('k', () => ['a']),
      kv.update('k', (list) => void list?.push('declined')),
      kv.update('k', (list = []) => [...list, 'b']),
    ]
    expect(await register.outcomes(calls)).toEqual([['a'], undefined, ['a', 'b']])
  })

  it('leave the expiry of the last one that sets it', async () => {
    const register = new Register()
    const kv = register.open()
    await register.outcomes([{ ttl: null }, { ttl: 500 }, {}].map((options) => kv.update('k', addOne, options)))
    expect(register.puts).toMatchObject([{ ttlMs: 500, keepsExpiry: false }])
  })

  it('all fail if the outcome is unknown, and none is retried', async () => {
    const register = new Register()
    const kv = register.open()
    const errors = [new HearsayError('ERR_UNREACHABLE', 'broke', { maybeApplied: true })]
    register.refusalOf = () => errors.pop()
    const outcomes = await register.outcomes([kv.update('k', addOne), kv.update('k', addOne)])
    expect(outcomes).toEqual(Array(2).fill('ERR_UNREACHABLE, maybe applied: broke'))
    expect(register.puts).toEqual([])
  })

  it('do not fail because the value of another one is refused', async () => {
    const register = new Register()
    const kv = register.open<string>()
    register.refusalOf = ({ value }) => (value.length > 9 ? new HearsayError('ERR_VALUE_TOO_LARGE', 'long') : undefined)
    const calls = ['a', 'far too long', 'b'].map((end) => kv.update('k', (text = '') => text + end))
    expect(await register.outcomes(calls)).toEqual(['a', 'ERR_VALUE_TOO_LARGE: long', 'ab'])
  })

  it('are refused beyond 10,000', async () => {
    const register = new Register()
    const kv = register.open()
    const outcomes = await register.outcomes(Array.from({ length: 10_100 }, () => kv.update('k', addOne)))
    expect(outcomes[9_999]).toBe(10_000)
    expect(outcomes.at(-1)).toMatch(/^ERR_OVERLOADED/)
  })

  it('are not held up by a later one whose function hangs', async () => {
    const register = new Register()
    const kv = register.open()
    const [first, hanging] = [kv.update('k', addOne), kv.update('k', () => new Promise(() => {}))]
    expect(await register.time.result(first, 2 * ROUND_TRIP_MS)).toBe(1)
    expect(await register.outcomes([hanging])).toEqual([expect.stringMatching(/^ERR_TIMEOUT: .*function is slow/)])
  })

  it('blame the missing quorum, whatever their timeouts', async () => {
    const register = new Register()
    const kv = register.open()
    register.hasQuorum = false
    const calls = [3_000, 3_000, 1_000, 3_100, 9_000].map((timeout) => kv.update('k', addOne, { timeout }))
    expect(await register.outcomes(calls)).toEqual(calls.map(() => expect.stringMatching(/^ERR_NO_MAJORITY: /)))
  })

  it('blame other writes if these always come first', async () => {
    const register = new Register()
    const overtaken = (count = 0): number => {
      register.set(json.encode(count))
      return count + 1
    }
    const outcomes = await register.outcomes([register.open().update('k', overtaken)])
    expect(outcomes).toEqual([expect.stringMatching(/^ERR_TIMEOUT: .*other writes came first/)])
  })

  it.each([1, 2, 3, 4, 5])('take effect if and only if they succeed, on competing stores (seed %i)', async (seed) => {
    const rng = seededRng(seed)
    const register = new Register()
    const stores = [0, 1, 2].map(() => register.open<number[]>())
    const call = async (id: number): Promise<unknown> => {
      await register.sleep(3_000 * rng())
      const append = async (ids: number[] = []): Promise<number[]> => {
        if (rng() < 0.2) await register.sleep(40 * rng())
        return [...ids, id]
      }
      const signal = rng() < 0.1 ? new AbortController().signal : undefined
      return stores[id % stores.length]?.update('k', append, { signal, timeout: rng() < 0.2 ? 700 : TIMEOUT_MS })
    }
    const outcomes = await register.outcomes(Array.from({ length: 90 }, (_, id) => call(id)))
    const written = outcomes.filter((outcome) => Array.isArray(outcome)).sort((a, b) => a.length - b.length)
    const final = register.value as number[]
    expect(written).toEqual(final.map((_, index) => final.slice(0, index + 1)))
    expect(register.puts.length).toBeLessThan(final.length)
  })
})
