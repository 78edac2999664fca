/**
 * Wraps the public calls of a program's client, and those of the sub-stores, merged values, streams and leases that it
 * returns. Each call goes into the report, and never into the history of the checkers. The wrappers schedule no events.
 */

import { subjectOfRange } from '../../src/client/calls/call-subjects.ts'
import type { Client } from '../../src/client/client.ts'
import type { Lease } from '../../src/client/leases/lease.ts'
import { BoundOperation, fullKeyOf } from '../../src/client/store/bound-operation.ts'
import { COUNTER_CALLS, MAP_CALLS, RANKING_CALLS, SET_CALLS, STORE_CALLS } from '../../src/client/store/call-table.ts'
import type { Mirror, Scan, Subscription } from '../../src/client/store/store.ts'
import { STORE_PARTS, type StoreParts, storePartsOf } from '../../src/client/store/store-parts.ts'
import { type CallWords, eventWords, itemsForm, shortForm, wordsOfCall } from '../report/call-words.ts'
import type { ClientLog, LoggedCall, StreamLog } from '../report/program-log.ts'
import { ClientGate } from './client-gate.ts'
import type { MainRun } from './main-run.ts'
import { atCallSite } from './promise-tap.ts'

const MERGED_CALLS: Readonly<Record<string, object>> = {
  counter: COUNTER_CALLS,
  map: MAP_CALLS,
  set: SET_CALLS,
  ranking: RANKING_CALLS,
}

/** These select their keys with a prefix or a range. */
const OF_RANGES: ReadonlySet<string> = new Set([
  'scan',
  'keys',
  'count',
  'watch',
  'mirror',
  'subscribe',
  'deletePrefix',
])
/** Adapters call these instead of `getMany`. */
const BULK_READS = ['getValues', 'hasMany', 'getEntries'] as const
/** The report shows the first items of a scan, and counts the rest. */
const SHOWN_ITEMS_MAX = 10

type Stream = AsyncIterableIterator<unknown>
type Invoke = (args: unknown[]) => unknown

export class CallTap {
  readonly #log: ClientLog
  readonly #run: MainRun | undefined
  readonly #gate: ClientGate
  readonly #used: () => void

  /** `run` is the process that owns the client, if any. `used` runs before each call. */
  constructor(log: ClientLog, run: MainRun | undefined, used: () => void) {
    this.#used = used
    this.#log = log
    this.#run = run
    this.#gate = new ClientGate(run)
  }

  attach<V>(client: Client<V>): void {
    this.#tapStore(client)
    for (const name of ['acquire', 'lead', 'watchLease'])
      this.#tap(client, name, ([lease, ...rest]) => wordsOfCall(name, [lease], rest))
    for (const name of Object.keys(client.admin))
      this.#tap(client.admin, name, (args) => wordsOfCall(`admin.${name}`, [], args))
  }

  #tapStore(store: object): void {
    const { prefix } = storePartsOf(store)
    for (const name of Object.keys(STORE_CALLS))
      if (!(name in MERGED_CALLS)) this.#tap(store, name, (args) => wordsOfStoreCall(name, prefix, args))
    for (const type of Object.keys(MERGED_CALLS))
      replace(store, type, (args, invoke) => this.#tapMerged(invoke(args) as object, type, `${prefix}${args[0]}`))
    replace(store, 'sub', (args, invoke) => {
      const sub = invoke(args) as object
      this.#tapStore(sub)
      return sub
    })
    // The end of a process closes its clients, which is no call of the program.
    const isOwnClose = (): boolean => this.#run?.state !== 'exited'
    replace(store, 'close', (args, invoke) =>
      isOwnClose() ? this.#call('close', wordsOfCall('close', prefix ? [prefix] : [], []), args, invoke) : invoke(args),
    )
    this.#keepShortcuts(store, prefix)
  }

  #tapMerged(value: object, type: string, key: string): object {
    for (const name of Object.keys(MERGED_CALLS[type] ?? {}))
      this.#tap(value, name, (args) => ({ ...wordsOfCall(`${type}.${name}`, [key], args), prefix: `${key}.` }))
    return value
  }

  /** Adapters avoid their shortcuts if an application has wrapped a store, and would then send other requests. */
  #keepShortcuts(store: object, prefix: string): void {
    const wrappers = Object.getOwnPropertyDescriptors(store)
    const tapped = (parts: StoreParts): StoreParts => {
      for (const name of BULK_READS) this.#tap(parts, name, (args) => wordsOfStoreCall('getMany', prefix, args))
      return { ...parts, originals: { ...parts.originals, ...wrappers } }
    }
    Object.defineProperty(store, STORE_PARTS, {
      configurable: true,
      get(this: object) {
        const parts: StoreParts | undefined = Reflect.get(Object.getPrototypeOf(store), STORE_PARTS, this)
        return parts && tapped(parts)
      },
    })
  }

  #tap(owner: object, name: string, describe: (args: unknown[]) => CallWords): void {
    const wordsOf = (args: unknown[]): CallWords => {
      try {
        return describe(args)
      } catch {
        // The client refuses arguments that cannot be read, with its own error.
        return wordsOfCall(name, [], [])
      }
    }
    if (!name.endsWith('Sync')) replace(owner, name, (args, invoke) => this.#call(name, wordsOf(args), args, invoke))
  }

  #call(name: string, words: CallWords, args: unknown[], invoke: Invoke): unknown {
    this.#used()
    const call = this.#log.begin(words)
    let returned: unknown
    try {
      returned = invoke(this.#withCallbacks(name, args))
    } catch (error) {
      call.fail(error)
      throw error
    }
    if (name === 'mirror') return this.#tapMirror(returned as Mirror<unknown>, words, call)
    if (name === 'watch' || name === 'subscribe' || name === 'watchLease')
      return this.#tapStream(returned as Stream, words, call)
    if (Symbol.asyncIterator in Object(returned)) return this.#tapScan(returned as Scan<unknown>, call)
    if (typeof Object(returned).then !== 'function') {
      call.succeed(shortForm(returned))
      return returned
    }
    return this.#tapPromise(name, returned as Promise<unknown>, call)
  }

  #tapPromise(name: string, promise: Promise<unknown>, call: LoggedCall): Promise<unknown> {
    const tapped: Promise<unknown> = this.#gate.call(
      promise,
      (result) => {
        call.succeed(name === 'acquire' ? `token ${(result as Lease).token}` : resultForm(name, result))
        if (name === 'acquire') this.#tapLease(result as Lease)
      },
      (error) => {
        call.fail(error)
        // As `lead` itself does: a program need not await it.
        if (name === 'lead' && Object(error).code === 'ERR_CLOSED') tapped.catch(() => {})
      },
    )
    return tapped
  }

  #withCallbacks(name: string, args: unknown[]): unknown[] {
    const [subject, callback, ...rest] = args
    if (typeof callback !== 'function') return args
    const gated = this.#gate.callback(callback as (given: unknown) => unknown)
    if (name === 'update') return [subject, gated, ...rest]
    if (name !== 'lead') return args
    const work = (lease: Lease): unknown => {
      this.#tapLease(lease)
      return gated(lease)
    }
    return [subject, work, ...rest]
  }

  #tapScan(scan: Scan<unknown>, call: LoggedCall): Scan<unknown> {
    const first: unknown[] = []
    let count = 0
    let isCollecting = false
    const read = ({ done, value }: IteratorResult<unknown>): void => {
      if (done !== true && count++ < SHOWN_ITEMS_MAX) first.push(value)
      // A loop may stop reading at any item.
      call.succeed(itemsForm(first, count))
    }
    replace(scan, 'next', (args, invoke) => {
      const next = invoke(args) as Promise<IteratorResult<unknown>>
      return isCollecting ? next : this.#gate.call(next, read, call.fail)
    })
    replace(scan, 'toArray', (args, invoke) => {
      isCollecting = true
      const collected = (all: unknown[]): void => call.succeed(itemsForm(all.slice(0, SHOWN_ITEMS_MAX), all.length))
      return this.#gate.call(invoke(args) as Promise<unknown[]>, collected, call.fail)
    })
    return scan
  }

  /** The call lasts until the stream is ready, or yields its first event. From then on, a bar shows that it is open. */
  #tapStream(stream: Stream & Partial<Pick<Subscription, 'ready'>>, words: CallWords, call: LoggedCall): Stream {
    const log = this.#log.stream(words, call)
    const read = ({ done, value }: IteratorResult<unknown>): void => {
      if (done === true) log.close()
      else log.receive(eventWords(words, value))
    }
    stream.ready?.then(log.open, log.close)
    tapEnd(stream, log)
    this.#gate.property(stream, 'ready')
    replace(stream, 'next', (args, invoke) =>
      this.#gate.call(invoke(args) as Promise<IteratorResult<unknown>>, read, log.close),
    )
    replace(stream, 'return', (args, invoke) => {
      log.close()
      return this.#gate.call(invoke(args) as Promise<unknown>)
    })
    return stream
  }

  #tapMirror(mirror: Mirror<unknown>, words: CallWords, call: LoggedCall): Mirror<unknown> {
    const log = this.#log.stream(words, call)
    mirror.ready.then(() => log.open(), log.close)
    mirror.subscribe((key) => {
      const value = Map.prototype.get.call(mirror, key)
      log.receive(eventWords(words, { type: value === undefined ? 'delete' : 'put', key, value }))
    })
    tapEnd(mirror, log)
    this.#gate.mirror(mirror)
    return mirror
  }

  #tapLease(lease: Lease): void {
    const log = this.#log.lease(lease.name, lease.token)
    const stopObserving = this.#run?.observe((state) => {
      // Nothing renews the lease of a process that does not run, and the process does not notice when it expires.
      if (state === 'paused' || state === 'crashed') log.expireIn(lease.leftMs)
      else if (state === 'running') log.resume()
      // The work of `lead` will never finish, so `close` would leave its lease to expire.
      if (state === 'exited') void lease.release()
    })
    lease.signal.addEventListener('abort', () => {
      stopObserving?.()
      log.end(Reflect.get(lease, 'isReleased') === true || lease.signal.reason?.code === 'ERR_CLOSED')
    })
    this.#gate.signal(lease.signal)
    this.#tap(lease, 'save', (args) => wordsOfCall('lease.save', [lease.name], args))
    replace(lease, 'release', (args, invoke) =>
      // `lead` and `close` also release a lease that has already ended.
      lease.signal.aborted
        ? this.#gate.call(invoke(args) as Promise<void>)
        : this.#call('release', wordsOfCall('lease.release', [lease.name], []), args, invoke),
    )
  }
}

/** A stream may end while nobody reads it, and reading `closed` of a mirror would silence a warning. */
function tapEnd(stream: object, log: StreamLog): void {
  replace(stream, 'fail', (args, invoke) => {
    log.close(args[0])
    return invoke(args)
  })
}

function wordsOfStoreCall(name: string, prefix: string, args: readonly unknown[]): CallWords {
  const [first, ...rest] = args
  const full = (key: unknown): unknown => (typeof key === 'string' ? prefix + key : key)
  if (name === 'token') return wordsOfCall(name, [], args)
  if (OF_RANGES.has(name)) {
    const subject = subjectOfRange(prefix, first)
    const { key: _key, prefix: _prefix, ...options } = typeof first === 'object' ? Object(first) : {}
    return { ...wordsOfCall(name, [subject.key ?? subject.prefix], [options, ...rest]), prefix }
  }
  if (!Array.isArray(first)) return wordsOfCall(name, [full(first)], rest)
  if (name !== 'batch') return wordsOfCall(name, first.map(full), rest)
  const keys = first.map((operation) => fullKeyOf(prefix, operation))
  const operations = first.map((given) => (given instanceof BoundOperation ? given.operation : given))
  const changes = operations.map((operation) =>
    operation?.type === 'put' ? operation.value : { [operation?.type]: operation?.by ?? true },
  )
  return wordsOfCall(name, keys, [changes, ...rest])
}

function resultForm(name: string, result: unknown): string | undefined {
  const isVersion = typeof Object(result).origin === 'string' && typeof Object(result).acks === 'number'
  // A token is a credential, and reports are passed around.
  if (isVersion || name === 'token') return undefined
  const isRead = name.startsWith('get') || name === 'score' || name === 'update'
  return result === undefined && !isRead ? undefined : shortForm(result)
}

/** Replaces a method of one object, if it has that method. The wrapper keeps the name, length and kind of the function. */
function replace(owner: object, name: string, wrapper: (args: unknown[], invoke: Invoke) => unknown): void {
  const method = Reflect.get(owner, name)
  if (typeof method !== 'function') return
  // A test may add or remove a spy on the prototype later.
  const isInherited = !Object.hasOwn(owner, name)
  const current = (): typeof method => (isInherited ? Reflect.get(Object.getPrototypeOf(owner), name, owner) : method)
  const apply = (_: unknown, self: unknown, args: unknown[]): unknown =>
    atCallSite(apply, () => wrapper(args, (given) => Reflect.apply(current(), self, given)))
  Object.defineProperty(owner, name, { value: new Proxy(method, { apply }), writable: true, configurable: true })
}
