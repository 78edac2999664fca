/**
 * The mirror of `hearsay/offline`. It takes the calls of the application, shows changes above the entries of the nodes, and
 * shares the work with other tabs. `README.md` in this folder has the rules.
 */

import {
  abortedError,
  type CallOptions,
  checkCallOptions,
  closedError,
  onAbort,
  TIMEOUT_MS_DEFAULT,
  TIMEOUT_MS_MAX,
} from '../client/calls/call-options.ts'
import { toPromise } from '../client/calls/call-promise.ts'
import { KeyPrefix } from '../client/calls/key-prefix.ts'
import type { Client } from '../client/client.ts'
import { type ClientParts, partsOf } from '../client/client-parts.ts'
import { lenientDecode } from '../client/codecs/value-decoder.ts'
import { toTtl } from '../client/store/batch-operations.ts'
import { refuseAgree } from '../client/store/consistency-options.ts'
import { MIRROR_BYTES_MAX } from '../client/store/live-mirror.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import { drawId } from '../core/model/rng.ts'
import { storeAttempt } from './attempt.ts'
import { baseOf, type Change, withSent } from './change.ts'
import { FLIGHT_MS } from './change-sender.ts'
import { ClusterLink } from './cluster-link.ts'
import { Conflicts } from './conflicts.ts'
import { type DeviceParts, timersUntil } from './device-parts.ts'
import { DeviceStore } from './device-store.ts'
import { MirrorView } from './mirror-view.ts'
import { NodeEntries } from './node-entries.ts'
import { NodeTime } from './node-time.ts'
import type { OfflineMirror, OfflineOptions } from './offline-options.ts'
import type { DeviceStorage, Journal } from './storage/device-storage.ts'
import type { TabEvents, TabMessage, Tabs } from './tabs.ts'
import { YJS_PARTS, type YjsParts } from './yjs-parts.ts'

/** A tab with work for the keeper checks so often whether there is one, ms. */
const KEEPER_CHECK_MS = 2_500
/** The event of the end of a value takes less time to arrive, ms. */
const END_MS = 1_000

/** The platform: a browser or Node.js. */
export interface DevicePorts {
  openStorage(lost: () => void): Promise<DeviceStorage>
  readonly journal?: Journal | undefined
  /** Connects a tab with the others, and makes no callback before it returns. Without tabs, the mirror is the keeper. */
  joinTabs?(events: TabEvents): Tabs
}

type ChangeOptions = Parameters<OfflineMirror['set']>[2]

export class DeviceMirror<V> extends MirrorView<V> implements OfflineMirror<V> {
  readonly ready: Promise<this>
  readonly unsent: Set<string> = new Set()
  readonly #device: DeviceParts
  readonly #ended: AbortController
  readonly #link: ClusterLink
  readonly #store: DeviceStore
  readonly #journal: Journal | undefined
  readonly #tabs: Tabs | undefined
  #state: 'opening' | 'open' | 'closed' = 'opening'
  #role: 'other' | 'takingOver' | 'keeper' = 'other'
  #isCheckingKeeper = false
  #closing: Promise<void> | undefined
  readonly #syncs = new Set<() => void>()
  #setClosed = (_: HearsayError): void => {}
  readonly closed: Promise<HearsayError> = new Promise((resolve) => {
    this.#setClosed = resolve
  })

  constructor(client: Client<V>, options: OfflineOptions<V>, ports: DevicePorts) {
    const given = partsOf<unknown>(client)
    const { clock, codec } = given
    const ended = new AbortController()
    const timers = timersUntil(ended.signal, given.timers)
    const prefix = new KeyPrefix().below(options.prefix ?? '')
    const decode = lenientDecode(codec, prefix.prefix, { onError: (error) => conflicts.report(error) })
    super((stored, key) => decode(stored, prefix.prefix + key) as V | undefined, clock, timers)
    this.#ended = ended
    this.#journal = ports.journal
    const author = drawId(given.rng)
    const changed = (key: string): void => this.#changed(key)
    const conflicts: Conflicts = new Conflicts(options as OfflineOptions, codec, prefix, (id) => {
      if (id !== undefined) this.#store.removeNote(id)
      if (conflicts.waiting === 0) this.#goOn()
    })
    this.#store = new DeviceStore({
      ...ports,
      author,
      timers,
      clock,
      changed,
      hasOnlyCopy: () => this.#link.error !== undefined,
      takeRecord: (isWhole) => this.#link.takeRecord(isWhole, this.#closing !== undefined),
      loaded: (records) => {
        this.#link.loaded(records)
        this.#tellSaved()
      },
      noted: (id, note) => note.kind === 'conflict' && conflicts.tell(note, id),
      saved: (keys) => this.#saved(keys),
      failed: (error) => conflicts.report(error),
    })
    // The number of streams is a getter, so a copy of the parts would not follow it.
    this.#device = Object.assign(Object.create(given) as ClientParts<unknown>, {
      timers,
      prefix,
      conflicts,
      store: this.#store,
      admin: client.admin,
      entries: new NodeEntries({
        bytesMax: options.bytesMax ?? MIRROR_BYTES_MAX,
        changed,
        hasChange: (key) => this.#store.changes.has(key),
        full: (error) => {
          this.#setClosed(error)
          conflicts.report(error)
        },
      }),
      time: new NodeTime(clock, author),
      faults: {},
      isKeeper: () => this.#role === 'keeper',
      isAwaited: () => this.#syncs.size + client.pending > 0,
      moved: () => this.#goOn(),
      // Touches may have prolonged values that have ended here.
      caughtUp: () => this.#showEnding(),
      write: (key, value, ttl) => void this.#make(prefix.shorten(key), () => value, { ttl }),
    } satisfies Partial<DeviceParts>)
    this.#link = new ClusterLink(this.#device)
    Object.defineProperty(this, YJS_PARTS, { value: this.#yjsParts() })
    this.#tabs = ports.joinTabs?.({
      kept: (isKeeper) => void this.#keep(isKeeper),
      heard: (message) => this.#hear(message),
      isOfUse: () => this.#link.isConnected && this.#store.changesError === undefined,
    })
    this.ready = this.#store.read().then(() => {
      this.#state = 'open'
      this.#link.start()
      return this
    })
    if (this.#tabs === undefined) void this.#keep(true)
  }

  get ageMs(): number {
    return this.#state === 'closed' ? Number.POSITIVE_INFINITY : this.#link.ageMs
  }

  get clusterError(): HearsayError | undefined {
    return this.#link.error
  }

  get storageError(): HearsayError | undefined {
    return this.#store.error
  }

  readonly set = (key: string, value: V, options: ChangeOptions = {}): Promise<void> =>
    this.#make(key, () => this.#device.codec.encode(value), options)

  readonly delete = (key: string, options?: object): Promise<void> => this.#make(key, () => undefined, options)

  readonly sync = async (options: CallOptions = {}): Promise<void> => {
    checkCallOptions(options, ['signal', 'timeout'])
    const { signal, timeout = TIMEOUT_MS_DEFAULT } = options
    await toPromise((done) => {
      const check = (): void => {
        const outcome = this.#state === 'closed' ? closedError() : this.#link.syncOutcome()
        if (outcome !== 'waiting') end(outcome)
      }
      const cancel = this.#device.timers.after(Math.min(timeout, TIMEOUT_MS_MAX), () => {
        const cause = this.#link.obstacle
        const why = `not in sync within ${timeout} ms${cause ? `: ${cause.message}` : ''}`
        end(new HearsayError('ERR_TIMEOUT', why, { cause }))
      })
      const release = onAbort(signal, (aborted) => end(abortedError(aborted, false)))
      const end = (error: HearsayError | undefined): void => {
        this.#syncs.delete(check)
        cancel()
        release()
        done(error)
      }
      this.#syncs.add(check)
      this.#goOn()
    })
  }

  readonly adopt = async (kept: 'mine' | 'theirs'): Promise<void> => {
    if (kept !== 'mine' && kept !== 'theirs') throw invalidArgument("adopt takes 'mine' or 'theirs'")
    if (this.#state === 'closed') throw closedError()
    await this.#link.adopt(kept)
    const error = await this.#store.save()
    this.#tabs?.post({ kind: 'adopted' })
    if (error !== undefined) throw error
  }

  readonly close = async (): Promise<void> => {
    this.#closing ??= this.#end('saves')
    await this.#closing
  }

  readonly wipe = async (): Promise<void> => {
    if (this.#closing !== undefined) throw closedError()
    this.#tabs?.post({ kind: 'wiped' })
    const wiped = this.#end('wipes')
    this.#closing = wiped.catch(() => {})
    await wiped
  };

  [Symbol.dispose](): void {
    this.close().catch(() => {})
  }

  #yjsParts(): YjsParts {
    const { store, entries, prefix, codec } = this.#device
    return {
      prefix: prefix.prefix,
      codec,
      versionOf: (key) => entries.live(prefix.full(key)),
      isStaged: (key) => entries.isStaged(prefix.full(key)),
      withdraw: (key) => {
        const full = prefix.full(key)
        const withdrawn = store.changes.get(full)
        if (withdrawn === undefined) return
        store.settle(full, withdrawn, undefined)
        void store.save()
      },
    }
  }

  #make(key: string, encode: () => Uint8Array | undefined, options: ChangeOptions): Promise<void> {
    const made = this.#makeChange(key, encode, options)
    const { store, conflicts } = this.#device
    // A program may ignore the promise. The store reports its own errors.
    made.catch((error) => error === store.changesError || conflicts.report(error, `"${key}" is not changed: `))
    return made
  }

  async #makeChange(key: string, encode: () => Uint8Array | undefined, options: ChangeOptions): Promise<void> {
    const { store, entries, time, clock, prefix } = this.#device
    const full = prefix.full(key)
    refuseAgree(options)
    const value = encode()
    const ttlMs = value && toTtl(options?.ttl)
    const madeMs = clock.wallMs()
    const made = { value, expiresAt: ttlMs && madeMs + ttlMs, madeMs, monoMs: clock.monoMs(), sent: [] }
    // The change needs what the device had seen before. Once that is known, the change counts at once.
    if (this.#state === 'opening') {
      const draft = { ...made, ...store.stamp(), base: undefined, behindMs: undefined, isDraft: true }
      this.#journal?.add(full, draft)
      await this.ready
      this.#journal?.remove(full, draft)
    }
    if (this.#state === 'closed') throw closedError()
    const [bytes, bytesMax] = [value?.length ?? 0, this.#link.valueBytesMax]
    if (bytes > bytesMax)
      throw new HearsayError(
        'ERR_VALUE_TOO_LARGE',
        `the value has ${bytes} bytes, but a node accepts at most ${bytesMax}`,
      )
    store.checkRoom(full, value)
    const change = { ...made, ...store.stamp(), base: baseOf(entries.get(full)), behindMs: time.behindMs }
    const former = store.changes.get(full)
    store.put(full, former === undefined ? change : this.#over(former, change))
    // React moves the caret of a text field whose component hears of a letter later than its event.
    this.tell()
    const error = await store.save()
    if (error !== undefined) throw error
  }

  /** The rule `condition`: a second change of a key keeps what the user had seen under the first one. */
  #over(former: Change, change: Change): Change {
    const over = former.author === change.author ? former.over : former.id
    // The keeper may be sending the former value at this moment.
    const guess = { untilMs: this.#device.time.nowMs + FLIGHT_MS, isGuess: true }
    const sending = this.#role === 'keeper' ? [] : [storeAttempt(former.value, guess)]
    return withSent({ ...change, base: former.base, over, isRepeated: true }, [...former.sent, ...sending])
  }

  /** Shows what counts for the key now: the change of this device, or else the value of the nodes. */
  #changed(full: string): void {
    const { store, entries, time, clock, prefix } = this.#device
    if (this.#state === 'closed' && !entries.live(full)) return
    const key = prefix.shorten(full)
    const change = store.changes.get(full)
    const wasUnsent = this.unsent.has(key)
    if (change === undefined) this.unsent.delete(key)
    else this.unsent.add(key)
    const shown = change ?? entries.live(full)
    // The end of a change counts by the clock of the device, that of a value by the clock of the nodes.
    const nowMs = change === undefined ? time.nowMs : clock.wallMs()
    const isOther = this.show(key, shown?.value, shown?.expiresAt && clock.monoMs() + shown.expiresAt - nowMs)
    if (isOther || wasUnsent !== this.unsent.has(key)) this.notify(key)
    this.#checkKeeper()
  }

  /** Watches report no touches. So the value shows until the node has told its end, or has given it more time. */
  protected override outlasts(key: string): boolean {
    const { entries, timers, prefix } = this.#device
    const full = prefix.full(key)
    const entry = entries.live(full)
    if (this.#store.changes.has(full) || !this.#link.isCurrent) return false
    const show = (): void => this.#changed(full)
    // Without an answer, the value ends by its time.
    timers.after(END_MS, () => entries.live(full) === entry && void this.#link.look(full).then(show, show))
    return true
  }

  #showEnding(): void {
    for (const { key, expiresAt } of this.#device.entries.all()) if (expiresAt) this.#changed(key)
  }

  #goOn(): void {
    this.#link.goOn()
    this.#checkKeeper()
    for (const check of [...this.#syncs]) check()
  }

  /** Other tabs may have no connection of their own, so they also hear what the nodes show. */
  #saved(keys: readonly string[]): void {
    const ended = keys.filter((key) => !this.#store.changes.has(key))
    if (keys.length > 0)
      this.#tabs?.post({ kind: 'saved', keys, entries: ended.flatMap((key) => this.#device.entries.get(key) ?? []) })
    this.#goOn()
  }

  #checkKeeper(): void {
    if (this.#role !== 'other' || this.#isCheckingKeeper || !this.#link.isConnected) return
    this.#isCheckingKeeper = true
    this.#device.timers.after(KEEPER_CHECK_MS, () => {
      this.#isCheckingKeeper = false
      if (this.#role === 'other' && this.#link.isConnected && this.#store.changesError === undefined)
        this.#tabs?.checkKeeper()
      if (this.#store.changes.size > 0) this.#checkKeeper()
    })
  }

  /** The former keeper may have sent some of the changes, so a new one reads them first. */
  async #keep(isKeeper: boolean): Promise<void> {
    this.#role = isKeeper ? 'takingOver' : 'other'
    if (isKeeper) await this.#store.read()
    if (this.#role === 'takingOver' && this.#state !== 'closed') {
      this.#role = 'keeper'
      this.#tellSaved()
      if (this.#link.isConnected) void this.#store.save()
    }
    this.#goOn()
  }

  #tellSaved(): void {
    if (this.#role !== 'keeper') return
    for (const [id, note] of this.#store.notes) if (note.kind === 'conflict') this.#device.conflicts.tell(note, id)
  }

  #hear(message: TabMessage): void {
    if (this.#state === 'closed') return
    if (message.kind === 'wiped') this.#closing ??= this.#end('forgets')
    else if (message.kind === 'saved') {
      this.#link.meet(message.entries ?? [])
      void this.#store.read(message.keys)
    } else {
      this.#link.giveUpLost()
      void this.#store.read()
    }
  }

  /** `forgets`: another tab wipes the store. */
  async #end(how: 'saves' | 'wipes' | 'forgets'): Promise<void> {
    // The changes that wait for the store come first.
    await this.ready
    this.#state = 'closed'
    this.#link.stop()
    this.#showEnding()
    this.#setClosed(closedError())
    this.#goOn()
    if (how === 'saves') {
      const error = await this.#store.save()
      if (error !== undefined && this.unsent.size > 0)
        this.#device.conflicts.report(error, `${this.unsent.size} changes may be lost: `)
    } else {
      for (const key of new Set([...this.keys(), ...this.unsent]))
        if (this.show(key, undefined, undefined) || this.unsent.has(key)) this.notify(key)
      this.unsent.clear()
      this.#device.entries.restore([])
      for (const [key, change] of this.#journal?.read() ?? []) this.#journal?.remove(key, change)
    }
    await this.#store.close(how === 'wipes').finally(() => {
      this.#ended.abort()
      this.#tabs?.close()
    })
  }
}
