/**
 * Counters, maps, sets and rankings: values that several programs can change concurrently, on different nodes, without
 * losing updates. Each call sends only its own change, and the node computes the value.
 */

import { type HearsayError, invalidArgument } from '../../core/errors.ts'
import type { LiveEntry } from '../../core/model/entry.ts'
import { checkElement, elementKeyOf, toElement } from '../../core/model/hidden-key.ts'
import { prefixRange } from '../../core/model/key-range.ts'
import { isSum } from '../../core/model/watch-event.ts'
import type { Change, ChangeResult } from '../../core/model/write-request.ts'
import type { Content, PartsQuery } from '../../core/values/reading.ts'
import { type AsyncMethod, type CallTarget, traceMethods } from '../calls/call-tracing.ts'
import { KeyPrefix } from '../calls/key-prefix.ts'
import { type CallRules, type CallTable, checkOptions } from '../calls/option-rules.ts'
import type { Codec } from '../codecs/codec.ts'
import { type DecodeOptions, LEFT_OUT, reporterOf, skipping, undecodable } from '../codecs/value-decoder.ts'
import { toTtl } from './batch-operations.ts'
import type { Followed, Parts } from './byte-store.ts'
import { COUNTER_CALLS, MAP_CALLS, RANKING_CALLS, SET_CALLS } from './call-table.ts'
import { ALL_ELEMENTS, elementPages, PAGE_ELEMENTS, type PageHooks, readPages, readPagesNow } from './element-pages.ts'
import type {
  AddOptions,
  ElementMirrorOptions,
  ElementWatchOptions,
  EmbeddedCounter,
  EmbeddedMap,
  EmbeddedRanking,
  EmbeddedSet,
  MergedCollection,
  Mirror,
  ReadOptions,
  TopOptions,
  Watch,
  WriteOptions,
} from './store.ts'

/** The operations that merged values need from their store. Keys include the prefix. */
export interface ValuesPort {
  target(): CallTarget
  /** Reads several pages as one call, which `close` completes. */
  inOneCall<T>(work: (port: ValuesPort) => Promise<T>): Promise<T>
  parts(rules: CallRules, key: string, query: PartsQuery, options: ReadOptions | undefined): Promise<Parts>
  /** Only on embedded stores. */
  partsNow(rules: CallRules, key: string, query: PartsQuery, options: object | undefined): Parts
  write(
    rules: CallRules,
    changes: readonly Change[],
    options: WriteOptions | undefined,
  ): Promise<readonly ChangeResult[]>
  watch<V>(rules: CallRules, key: string, followed: Followed<V>, options: ElementWatchOptions): Watch<V>
  mirror<V>(rules: CallRules, key: string, followed: Followed<V>, options: ElementMirrorOptions): Mirror<V>
}

const text = new TextEncoder()
const NO_BYTES = new Uint8Array(0)
const MSGPACK_FLOAT_64 = 0xcb

export abstract class MergedValue {
  protected readonly port: ValuesPort
  protected readonly key: string
  protected abstract readonly type: Parts['type']

  constructor(port: ValuesPort, key: string) {
    this.port = port
    this.key = key
  }

  /** Publishes the calls of these methods. The name of a field or member is content, so a trace shows only the key. */
  protected static trace<T extends MergedValue>(prototype: T, type: string, methods: readonly AsyncMethod<T>[]): void {
    traceMethods<T>(prototype, methods, ({ key, port }: MergedValue, method) => ({
      operation: `${type}.${method}`,
      key,
      target: port.target(),
    }))
  }

  /** Throws `ERR_INVALID_ARGUMENT` if `name` is not a string, and `ERR_INVALID_KEY` if it is malformed or too long. */
  protected elementOf(name: string): string {
    if (typeof name !== 'string') throw invalidArgument('a name is a string')
    const element = toElement(this.type, name)
    // Check here, because a node closes the connection of a client that sends an oversized element.
    if (element !== '') checkElement(this.key, element)
    return element
  }

  /** Throws `ERR_INVALID_ARGUMENT` if the key has a value of another type. */
  protected elementsIn({ type, elements, size = elements.size }: Parts): Parts['elements'] {
    // A missing value is reported as an empty plain one.
    if (type === this.type || (type === 'plain' && size === 0)) return elements
    const [holds, wanted] = [type === 'plain' ? 'plain value' : type, this.type === 'plain' ? 'counter' : this.type]
    throw invalidArgument(`this key holds a ${holds}, not a ${wanted}`)
  }

  protected async content(
    rules: CallRules,
    name: string,
    options: ReadOptions | undefined,
  ): Promise<Uint8Array | number | undefined> {
    const [content] = this.elementsIn(
      await this.port.parts(rules, this.key, { element: this.elementOf(name), limit: 1 }, options),
    ).values()
    return content
  }

  protected async addTo(rules: CallRules, name: string, by: number, options: AddOptions | undefined): Promise<number> {
    if (!Number.isFinite(by)) throw invalidArgument('only numbers can be added')
    const change: Change = { kind: 'add', key: this.key, ttlMs: toTtl(options?.ttl), element: this.elementOf(name), by }
    const [sum] = await this.port.write(rules, [change], options)
    return Number(sum)
  }
}

export class CounterValue extends MergedValue implements EmbeddedCounter {
  protected readonly type = 'plain'

  static {
    MergedValue.trace(CounterValue.prototype, 'counter', ['add', 'get', 'set'])
  }

  async add(by = 1, options?: AddOptions): Promise<number> {
    if (!Number.isSafeInteger(by)) throw invalidArgument('a counter adds whole numbers')
    return await this.addTo(COUNTER_CALLS.add, '', by, options)
  }

  async get(options?: ReadOptions): Promise<number> {
    return numberOf(await this.content(COUNTER_CALLS.get, '', options))
  }

  getSync(options?: object): number {
    return numberOf(
      this.elementsIn(this.port.partsNow(COUNTER_CALLS.getSync, this.key, { element: '', limit: 1 }, options)).get(''),
    )
  }

  async set(value: number, given?: AddOptions): Promise<void> {
    const options = asObject(COUNTER_CALLS.set, given)
    if (!Number.isSafeInteger(value)) throw invalidArgument('a counter holds whole numbers')
    // Use a plain put. Writing the counter's element instead would keep the expiry of the previous value.
    const change: Change = { kind: 'put', key: this.key, value: text.encode(String(value)), ttlMs: toTtl(options?.ttl) }
    await this.port.write(COUNTER_CALLS.set, [change], options)
  }
}

type CollectionCalls = CallTable<MergedCollection<unknown>>

/** A map, a set or a ranking. Readers get a `V` for each element. */
abstract class Collection<V> extends MergedValue {
  protected abstract readonly calls: CollectionCalls

  watch(options: ElementWatchOptions = {}): Watch<V> {
    return this.port.watch(this.calls.watch, this.key, this.#followed(options), options)
  }

  mirror(options: ElementMirrorOptions = {}): Mirror<V> {
    return this.port.mirror(this.calls.mirror, this.key, this.#followed(options), options)
  }

  /** The elements are stored as hidden keys, whose common prefix is the key of the element with an empty name. */
  #followed(options: DecodeOptions): Followed<V> {
    const keys = new KeyPrefix(elementKeyOf(this.key, this.elementOf('')))
    const decodeOrReport = this.lenient(skipping(options))
    const decode = (entry: LiveEntry): V | typeof LEFT_OUT =>
      decodeOrReport(keys.shorten(entry.key), isSum(entry) ? numberOf(entry.value) : entry.value)
    return { range: prefixRange(keys.prefix), keys, decode }
  }

  protected abstract decode(name: string, content: Content): V

  /** Returns a `decode` that reports a failure to `onError`. */
  protected lenient(options: DecodeOptions | undefined): (name: string, content: Content) => V | typeof LEFT_OUT {
    const report = reporterOf(options)
    return (name, content) => {
      try {
        return this.decode(name, content)
      } catch (error) {
        report(error as HearsayError, name)
        return LEFT_OUT
      }
    }
  }

  async size(options?: ReadOptions): Promise<number> {
    const parts = await this.port.parts(this.calls.size, this.key, { limit: 0 }, options)
    const { size } = this.elementsIn(parts)
    return parts.size ?? size
  }

  /** Reads all elements, in the order of their names. */
  protected elements(rules: CallRules, options: ReadOptions | undefined): Promise<Parts['elements']> {
    return this.port.inOneCall((port) => this.elementsThrough(port, rules, options))
  }

  protected async elementsThrough(
    port: ValuesPort,
    rules: CallRules,
    options: ReadOptions | undefined,
    prune?: PageHooks['prune'],
  ): Promise<Parts['elements']> {
    const pages = elementPages(ALL_ELEMENTS, { check: (page) => this.elementsIn(page), prune })
    return (await readPages(pages, (query) => port.parts(rules, this.key, query, options))).elements
  }

  protected elementsNow(
    rules: CallRules,
    options: object | undefined,
    all: PartsQuery = ALL_ELEMENTS,
  ): Parts['elements'] {
    const pages = elementPages(all, { check: (page) => this.elementsIn(page) })
    return readPagesNow(pages, (query) => this.port.partsNow(rules, this.key, query, options)).elements
  }

  /** Writes the elements, or removes them if there is no `value`. Returns whether any of them existed. */
  protected async write(
    rules: CallRules,
    names: readonly string[],
    value?: Uint8Array,
    options?: WriteOptions,
  ): Promise<boolean> {
    if (names.length === 0) return false
    const changes = names.map((name): Change => {
      const [key, element] = [this.key, this.elementOf(name)]
      return value === undefined ? { kind: 'removeElement', key, element } : { kind: 'putElement', key, element, value }
    })
    return (await this.port.write(rules, changes, options)).includes(true)
  }
}

export class MapValue<V> extends Collection<V> implements EmbeddedMap<V> {
  protected readonly type = 'map'
  protected readonly calls: CollectionCalls = MAP_CALLS
  readonly #codec: Codec<V>

  constructor(port: ValuesPort, key: string, codec: Codec<V>) {
    super(port, key)
    this.#codec = codec
  }

  static {
    MergedValue.trace(MapValue.prototype, 'map', ['get', 'has', 'set', 'add', 'delete', 'entries', 'size'])
  }

  async get(name: string, options?: ReadOptions): Promise<V | undefined> {
    const content = await this.content(MAP_CALLS.get, name, options)
    return content === undefined ? undefined : this.decode(name, content)
  }

  async has(name: string, options?: ReadOptions): Promise<boolean> {
    return (await this.content(MAP_CALLS.has, name, options)) !== undefined
  }

  async set(name: string, value: V, options?: WriteOptions): Promise<void> {
    await this.write(MAP_CALLS.set, [name], this.#codec.encode(value), options)
  }

  async add(name: string, by = 1, options?: AddOptions): Promise<number> {
    return this.addTo(MAP_CALLS.add, name, by, options)
  }

  async delete(name: string, options?: WriteOptions): Promise<boolean> {
    return this.write(MAP_CALLS.delete, [name], undefined, options)
  }

  async entries(options?: ReadOptions & DecodeOptions): Promise<Map<string, V>> {
    return this.#all(await this.elements(MAP_CALLS.entries, options), options)
  }

  entriesSync(options?: DecodeOptions): Map<string, V> {
    return this.#all(this.elementsNow(MAP_CALLS.entriesSync, options), options)
  }

  #all(fields: Parts['elements'], options: DecodeOptions | undefined): Map<string, V> {
    const decode = this.lenient(options)
    const all = new Map<string, V>()
    for (const [name, content] of fields) {
      const value = decode(name, content)
      if (value !== LEFT_OUT) all.set(name, value)
    }
    return all
  }

  /** An incremented field arrives as a number. */
  protected decode(name: string, content: Content): V {
    if (typeof content === 'number' && this.#codec.name === 'msgpack') return content as V
    try {
      return this.#codec.decode(typeof content === 'number' ? encodeSum(content, this.#codec) : content)
    } catch (error) {
      throw undecodable(error as HearsayError, this.key, name)
    }
  }
}

export class SetValue extends Collection<true> implements EmbeddedSet {
  protected readonly type = 'set'
  protected readonly calls: CollectionCalls = SET_CALLS

  static {
    MergedValue.trace(SetValue.prototype, 'set', ['add', 'delete', 'has', 'values', 'size'])
  }

  async add(...given: readonly unknown[]): Promise<void> {
    await this.writeMembers(SET_CALLS.add, given, NO_BYTES)
  }

  async delete(...given: readonly unknown[]): Promise<boolean> {
    return this.writeMembers(SET_CALLS.delete, given, undefined)
  }

  /** Only a plain object can be the options. Anything else, even `undefined`, is a member, and must be a string. */
  protected writeMembers(rules: CallRules, given: readonly unknown[], value: Uint8Array | undefined): Promise<boolean> {
    const last = given.at(-1)
    if (!isPlainObject(last)) return this.write(rules, given as readonly string[], value)
    // A record may be the only argument, and `write` checks nothing without members.
    checkOptions(rules, last)
    return this.write(rules, given.slice(0, -1) as readonly string[], value, last)
  }

  async has(member: string, options?: ReadOptions): Promise<boolean> {
    return (await this.content(SET_CALLS.has, member, options)) !== undefined
  }

  async values(options?: ReadOptions): Promise<Set<string>> {
    return new Set((await this.elements(SET_CALLS.values, options)).keys())
  }

  valuesSync(options?: object): Set<string> {
    return new Set(this.elementsNow(SET_CALLS.valuesSync, options).keys())
  }

  protected decode(): true {
    return true
  }
}

export class RankingValue extends Collection<number> implements EmbeddedRanking {
  protected readonly type = 'ranking'
  protected readonly calls: CollectionCalls = RANKING_CALLS

  static {
    MergedValue.trace(RankingValue.prototype, 'ranking', ['set', 'add', 'delete', 'score', 'top', 'size'])
  }

  async set(member: string, score: number, options?: WriteOptions): Promise<void> {
    if (!Number.isFinite(score)) throw invalidArgument('a score is a number')
    await this.write(RANKING_CALLS.set, [member], text.encode(String(score)), options)
  }

  async add(member: string, by = 1, options?: AddOptions): Promise<number> {
    return this.addTo(RANKING_CALLS.add, member, by, options)
  }

  async delete(member: string, options?: WriteOptions): Promise<boolean> {
    return this.write(RANKING_CALLS.delete, [member], undefined, options)
  }

  async score(member: string, options?: ReadOptions): Promise<number | undefined> {
    const content = await this.content(RANKING_CALLS.score, member, options)
    return content === undefined ? undefined : numberOf(content)
  }

  async top(options: TopOptions = {}): Promise<[member: string, score: number][]> {
    return await this.port.inOneCall((port) => this.#top(port, options))
  }

  async #top(port: ValuesPort, options: TopOptions): Promise<[member: string, score: number][]> {
    const checked = asObject(RANKING_CALLS.top, options)
    const { scores, limit } = queryOf(options)
    const page = await port.parts(
      RANKING_CALLS.top,
      this.key,
      { scores, limit: Math.min(limit, PAGE_ELEMENTS) },
      checked,
    )
    const first = this.elementsIn(page)
    if (!page.more || first.size >= limit) return topOf(first, options)
    // Between two pages by score, a member could move into the part that has been read. Its name cannot move.
    const { min, max, reverse } = options
    const prune: PageHooks['prune'] = (members) => new Map(topOf(members, { min, max, reverse, limit }))
    return topOf(await this.elementsThrough(port, RANKING_CALLS.top, checked, prune), options)
  }

  topSync(options: TopOptions = {}): [member: string, score: number][] {
    return topOf(this.elementsNow(RANKING_CALLS.topSync, options, queryOf(options)), options)
  }

  protected decode(_: string, content: Content): number {
    return numberOf(content)
  }
}

/** Codecs decode a sum from its decimal text. A schema over `msgpack` must check it too, and gets it as a float 64. */
function encodeSum(sum: number, { name }: Codec<unknown>): Uint8Array {
  if (!String(name).startsWith('msgpack with a schema')) return text.encode(String(sum))
  const packed = new DataView(new ArrayBuffer(9))
  packed.setUint8(0, MSGPACK_FLOAT_64)
  packed.setFloat64(1, sum)
  return new Uint8Array(packed.buffer)
}

/** Also recognizes the objects of another realm, such as Jest's. */
function isPlainObject(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false
  const prototype: object | null = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}

/** For calls that only warn about a number in place of their options. */
function asObject<O extends object>(rules: CallRules, options: O | undefined): O | undefined {
  if (typeof options === 'object') return options
  checkOptions(rules, options)
  return undefined
}

function queryOf(options: TopOptions): PartsQuery {
  const {
    limit = ALL_ELEMENTS.limit,
    min = Number.NEGATIVE_INFINITY,
    max = Number.POSITIVE_INFINITY,
    reverse,
  } = options
  // Unusual limits and bounds, such as negative limits, are left to the `slice` and the comparisons in `topOf`.
  return min <= max
    ? { limit: limit >= 0 ? Math.floor(limit) : ALL_ELEMENTS.limit, scores: reverse ? [min, max] : [max, min] }
    : { limit: 0 }
}

/** The highest scores first. The sort is stable, so members of one score stay in the order of their names. */
function topOf(members: Parts['elements'], options: TopOptions): [member: string, score: number][] {
  const { limit, min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY, reverse = false } = options
  return [...members]
    .map(([member, content]): [string, number] => [member, numberOf(content)])
    .filter(([, score]) => score >= min && score <= max)
    .sort(([, a], [, b]) => (reverse ? a - b : b - a))
    .slice(0, limit)
}

function numberOf(content: Uint8Array | number | undefined = 0): number {
  const number = typeof content === 'number' ? content : Number(new TextDecoder().decode(content))
  if (Number.isNaN(number)) throw invalidArgument('this key does not hold a number')
  return number
}
