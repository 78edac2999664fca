/**
 * Calls Valkey through ioredis. A write is durable when `WAIT 1` returns, because with `appendfsync always` a replica
 * syncs before it sends any reply. `WAITAOF` would wait longer for the same durability: the replica composes its reply
 * before that sync, and so reports the synced offset only in the next one.
 *
 * `WAIT` blocks its connection, so all writes of one event-loop turn share a single one.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type ChainableCommander, Redis, type RedisOptions } from 'ioredis'
import { type Connection, type Token, type Value, WAIT_MS } from '../store.ts'

const PAGE_KEYS = 2_000

type Address = Pick<RedisOptions, 'host' | 'port' | 'name' | 'sentinels'>

export class ValkeyConnection implements Connection {
  readonly #reader: Redis
  readonly #writer: Redis
  #batch: { readonly pipeline: ChainableCommander; readonly replies: Promise<unknown[]> } | undefined

  constructor(reads: Address, writes: Address) {
    this.#reader = new Redis({ ...reads, lazyConnect: true, enableAutoPipelining: true })
    this.#writer = new Redis({ ...writes, lazyConnect: true })
    // During a failover, ioredis reports each failed reconnect. Calls that it gives up still reject.
    this.#writer.on('error', () => {})
  }

  async get(key: string): Promise<Value | undefined> {
    const text = await this.#reader.get(key)
    return text === null ? undefined : JSON.parse(text)
  }

  put(key: string, value: Value): Promise<unknown> {
    return this.#write('set', key, JSON.stringify(value))
  }

  putAndPublish(key: string, value: Value): Promise<unknown> {
    return Promise.all([this.put(key, value), this.#write('publish', key, JSON.stringify(value))])
  }

  async swap(key: string, value: Value, token: Token | undefined): Promise<Token> {
    const text = JSON.stringify(value)
    const condition = token === undefined ? ['NX'] : ['IFEQ', String(token)]
    const reply = await this.#write('set', key, text, ...condition)
    if (reply !== 'OK') throw new Error(`${key} has another value`)
    return text
  }

  async scan(prefix: string): Promise<Value[]> {
    const pages: Promise<Value[]>[] = []
    let cursor = '0'
    do {
      const [next, keys] = await this.#reader.scan(cursor, 'MATCH', `${prefix}*`, 'COUNT', PAGE_KEYS)
      if (keys.length > 0) pages.push(this.#getMany(keys))
      cursor = next
    } while (cursor !== '0')
    return ([] as Value[]).concat(...(await Promise.all(pages)))
  }

  watch(key: string, onValue: (value: Value) => void): Promise<unknown> {
    this.#reader.on('message', (_channel, text) => onValue(JSON.parse(text)))
    return this.#reader.subscribe(key)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#reader.disconnect()
    this.#writer.disconnect()
  }

  async #getMany(keys: string[]): Promise<Value[]> {
    const texts = await this.#reader.mget(keys)
    return texts.map((text) => JSON.parse(String(text)))
  }

  async #write(command: string, ...args: string[]): Promise<unknown> {
    if (this.#batch === undefined) {
      const pipeline = this.#writer.pipeline()
      this.#batch = { pipeline, replies: this.#sendAfterTurn(pipeline) }
    }
    const { pipeline, replies } = this.#batch
    const position = pipeline.length
    pipeline.call(command, args)
    return (await replies)[position]
  }

  async #sendAfterTurn(pipeline: ChainableCommander): Promise<unknown[]> {
    await nextTurn()
    this.#batch = undefined
    const results = (await pipeline.wait(1, WAIT_MS).exec()) ?? []
    for (const [error] of results) if (error !== null) throw error
    const replies = results.map(([, reply]) => reply)
    if (replies.at(-1) === 0) throw new Error('no replica has confirmed the writes')
    return replies
  }
}
