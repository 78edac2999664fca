/**
 * Keyspace notifications, with the event names and order of Redis. They are derived from a subscription to the store,
 * which reports the changes of all nodes. If another node changes a key several times in quick succession, only the
 * last change may be reported. The subscription reports neither the previous state of a key nor touches, so for writes
 * through this port we also compare the state before and after.
 */

import type { Entry, LiveEntry } from '../../core/model/entry.ts'
import type { ValueType } from '../../core/model/hidden-key.ts'
import { RESERVED_PREFIX } from '../../core/model/key.ts'
import { prefixRange } from '../../core/model/key-range.ts'
import { isEntryEvent } from '../../core/model/watch-event.ts'
import type { Change, WriteRequestOptions } from '../../core/model/write-request.ts'
import { detachedValue } from '../../core/store/table/detached-values.ts'
import type { HostApi, WriteDone } from '../../host/host-api.ts'
import { locate } from '../databases.ts'
import { RespError } from '../resp-error.ts'
import type { Channels } from './channels.ts'

/**
 * The event classes, in the order in which Redis lists them. This port implements K, E, g (del, expire, persist), $
 * (set), h (hset), s (sadd), z (zadd), x (expired) and n (new).
 */
const LETTERS = 'g$lshzxetdnKEm'
/** `A` stands for these. */
const ALL = 'g$lshzxetd'

type Event = readonly [name: string, letter: string]

const EXPIRE: Event = ['expire', 'g']
const PERSIST: Event = ['persist', 'g']
/** The event that a write causes, for each type of value. */
const WRITES: Readonly<Record<ValueType, Event>> = {
  plain: ['set', '$'],
  map: ['hset', 'h'],
  set: ['sadd', 's'],
  ranking: ['zadd', 'z'],
}

export class KeyNotices {
  readonly #api: Pick<HostApi, 'reads' | 'write'>
  readonly #channels: Channels
  readonly #prefix: string
  #letters: ReadonlySet<string> = new Set()
  #stop: (() => void) | undefined
  /** While a write of this port is being applied, the previous value of each of its keys. */
  #before: ReadonlyMap<string, LiveEntry | undefined> | undefined
  /** The keys that pending agreed writes of this port will create. Such writes are applied in a later step. */
  readonly #creating = new Set<string>()

  constructor(api: Pick<HostApi, 'reads' | 'write'>, channels: Channels, prefix: string) {
    this.#api = api
    this.#channels = channels
    this.#prefix = prefix
  }

  /** Whether notifications are enabled. */
  get areOn(): boolean {
    return this.#stop !== undefined
  }

  get setting(): string {
    const isAll = [...ALL].every((letter) => this.#letters.has(letter))
    const rest = [...LETTERS].filter((letter) => this.#letters.has(letter) && !(isAll && ALL.includes(letter)))
    return (isAll ? 'A' : '') + rest.join('')
  }

  /** Enables exactly these classes of events. */
  enable(classes: ReadonlySet<string>): void {
    this.#letters = new Set(classes)
    const isWanted = this.#letters.has('K') || this.#letters.has('E')
    if (isWanted)
      this.#stop ??= this.#api.reads.subscribe(prefixRange(this.#prefix), (events) =>
        this.#notify(events.filter(isEntryEvent)),
      )
    else {
      this.#stop?.()
      this.#stop = undefined
    }
  }

  /** Performs a client's write, and records the previous state that its notifications need. */
  write<T>(changes: readonly Change[], done: WriteDone<T>, options?: WriteRequestOptions, ticket?: T): void {
    if (!this.areOn) {
      this.#api.write(changes, done, options, ticket as T)
      return
    }
    const [first] = changes
    if (options?.agree === true && first?.ifVersion === null) {
      this.#creating.add(first.key)
      this.#api.write(
        changes,
        (error, written) => {
          this.#creating.delete(first.key)
          done(error, written, ticket as T)
        },
        options,
      )
      return
    }
    const before = new Map(changes.map(({ key }) => [key, this.#liveEntry(key)]))
    this.#before = before
    this.#api.write(changes, done, options, ticket as T)
    this.#before = undefined
    for (const { key } of changes.filter(({ kind }) => kind === 'touch')) {
      const expiresAt = this.#liveEntry(key)?.expiresAt
      if (expiresAt !== before.get(key)?.expiresAt) this.#send(key, expiresAt === undefined ? PERSIST : EXPIRE)
    }
  }

  #liveEntry(key: string): LiveEntry | undefined {
    const entry = this.#api.reads.borrow(key)
    return entry?.kind === 'live' ? entry : undefined
  }

  #notify(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { key } = entry
      const wasMissing =
        this.#creating.delete(key) || (this.#before?.has(key) === true && this.#before.get(key) === undefined)
      for (const event of eventsOf(entry, wasMissing, this.#api.reads.type(key))) this.#send(key, event)
    }
  }

  #send(key: string, [name, letter]: Event): void {
    if (!this.#letters.has(letter) || key.startsWith(RESERVED_PREFIX)) return
    const located = locate(key.slice(this.#prefix.length))
    if (located === undefined) return
    const { database, short } = located
    if (this.#letters.has('K')) this.#channels.deliver(`__keyspace@${database}__:${short}`, payloadOf(name))
    if (this.#letters.has('E')) this.#channels.deliver(`__keyevent@${database}__:${name}`, payloadOf(short))
  }
}

/** A notice may wait long for a subscriber, so it must not keep a pooled buffer alive. */
function payloadOf(text: string): Uint8Array {
  return detachedValue(Buffer.from(text))
}

/** `wasMissing` is true if the write came through this port, and the key had no value before. */
function eventsOf({ kind, expiresAt }: Entry, wasMissing: boolean, type: ValueType): readonly Event[] {
  if (kind === 'tombstone') {
    if (expiresAt !== undefined) return [['expired', 'x']]
    return wasMissing ? [] : [['del', 'g']]
  }
  const events: Event[] = [WRITES[type]]
  if (wasMissing) events.unshift(['new', 'n'])
  if (expiresAt !== undefined) events.push(EXPIRE)
  return events
}

/** Returns the letters of a value of `notify-keyspace-events`, with `A` expanded. Throws a `RespError`. */
export function parseEventClasses(text: string): ReadonlySet<string> {
  const letters = [...text.replaceAll('A', ALL)]
  if (letters.some((letter) => !LETTERS.includes(letter)))
    throw new RespError('ERR CONFIG SET failed: Invalid event class character. Use A, K, E, g, $, h, s, z, x and n')
  return new Set(letters)
}
