/**
 * Sends the changes of the device over one connection, in rounds. Each goes out as a conditional write, so it never replaces a
 * value that the user had not seen. The sender asks the node for a key when it must, and so needs no whole state.
 */

import { toPromise } from '../client/calls/call-promise.ts'
import type { ErrorCode, HearsayError } from '../core/errors.ts'
import { type Entry, liveEntry, tombstone, type Version } from '../core/model/entry.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import type { PlainChange, Written } from '../core/model/write-request.ts'
import { TTL_MS_MAX } from '../wire/encoding/limits.ts'
import { type StoredAttempt, storeAttempt } from './attempt.ts'
import { type Change, inSendOrder, isNewer, judge, rebased, SMALL_BYTES_MAX, withSent } from './change.ts'
import type { ConnectedNode } from './connected-node.ts'
import type { NodeWatch } from './node-watch.ts'
import { conflictOf } from './storage/store-lines.ts'

const ROUND_CHANGES_MAX = 500
/** Pause after a round in which no change has moved on, ms. */
const RETRY_MS = 1_000
/** A write reaches its node within this time, plus round trips, plus its bytes at the following speed. */
export const FLIGHT_MS = 2_000
const FLIGHT_BYTES_PER_MS = 20
/** The rule `handBack`: only these errors are about the change. All others are about a node or the line, and pass. */
const REFUSALS: readonly ErrorCode[] = [
  'ERR_NOT_ALLOWED',
  'ERR_VALUE_TOO_LARGE',
  'ERR_BATCH_TOO_LARGE',
  'ERR_INVALID_KEY',
  'ERR_INVALID_VALUE',
  'ERR_INVALID_ARGUMENT',
]

interface Write {
  readonly kind: 'write'
  readonly key: string
  readonly change: Change
  readonly ifVersion: Version | null
}

/** Of one change in a round. `moved`: it is settled, or the next round has something new to work with. */
type Progress = 'moved' | 'stuck'
type Plan = Write | { readonly kind: Progress }

/** Of a round. `waiting`: for the node to catch up. `stuck`: no change has moved on. */
type Outcome = 'done' | 'waiting' | Progress

export class ChangeSender {
  /** Sends what is due. */
  wake = (): void => {}
  readonly #node: ConnectedNode
  /** The watch tells the time of the node, and the deletes that the device has missed. A node without a disk serves none. */
  readonly #watch: NodeWatch
  /** The time for which changes wait for a node that is behind, ms. */
  readonly #patienceMs: number
  /** The keys whose condition the node has refused. */
  readonly #outdated = new Set<string>()
  /** The node has all writes that members had made before the connection. */
  #isFresh = false
  #fresh: Promise<void> | undefined
  /** The node has failed a write, and may show it all the same. */
  #hasFailed = false

  constructor(node: ConnectedNode, watch: NodeWatch, patienceMs: number) {
    this.#node = node
    this.#watch = watch
    this.#patienceMs = patienceMs
    void Promise.resolve().then(() => this.#sendAll())
  }

  /** A round begins after the turn that has woken the sender, so the changes of that turn share it. */
  async #sendAll(): Promise<void> {
    while (!this.#node.isOver) {
      const woken = new Promise<void>((resolve) => {
        this.wake = resolve
      })
      const outcome = await this.#round()
      if (outcome === 'done') await woken
      else if (outcome === 'waiting') await Promise.race([woken, this.#node.pause(RETRY_MS)])
      else if (outcome === 'stuck') await this.#node.pause(RETRY_MS)
    }
  }

  get #isPatient(): boolean {
    return this.#node.ageMs < this.#patienceMs
  }

  /** The change may be older than writes that the node lacks. */
  #isLate({ sent, author, monoMs = 0 }: Change): boolean {
    return sent.length > 0 || author !== this.#node.device.store.author || monoMs < this.#node.sinceMs
  }

  async #round(): Promise<Outcome> {
    const { store, isKeeper, link, time } = this.#node.device
    const due = [...store.changes].filter(([key]) => store.isDue(key, isKeeper()))
    if (due.length === 0) return 'done'
    // The rule `freshNode`: a node that has just returned would take an old change over a newer write.
    const lacksWrites = !this.#isFresh && due.some(([, change]) => this.#isLate(change))
    if (lacksWrites)
      this.#fresh ??= this.#node.freshAt(this.#node.sinceMs).then(() => {
        this.#isFresh = true
        this.wake()
      })
    const { state, error } = this.#watch
    if (this.#isPatient && (lacksWrites || (state === 'waiting' && error === undefined))) return 'waiting'
    let bytes = 0
    const round = inSendOrder(due).filter(([, { value }], i) => {
      bytes += value?.length ?? 0
      return i === 0 || (i < ROUND_CHANGES_MAX && bytes <= SMALL_BYTES_MAX)
    })
    const plans = await Promise.all(
      round.map(([key, change]) =>
        this.#plan(key, change).catch((error) => ({ kind: this.#failed(key, change, error) })),
      ),
    )
    const writes = plans.filter((plan) => plan.kind === 'write')
    let untilMs = time.nowMs + FLIGHT_MS + 2 * link.roundTripMs
    const attempts = writes.map((write) => {
      untilMs += (write.change.value?.length ?? 0) / FLIGHT_BYTES_PER_MS
      const sent = storeAttempt(write.change.value, { untilMs })
      store.edit(write.key, (now) => withSent(now, [sent]))
      return () => this.#write(write, sent)
    })
    // After a reload, the device must know what may have arrived. If it cannot save, it sends all the same.
    await store.save()
    const moves = await Promise.all(attempts.map((attempt) => attempt()))
    void store.save()
    return [...plans.map(({ kind }) => kind), ...moves].includes('moved') ? 'moved' : 'stuck'
  }

  async #plan(key: string, change: Change): Promise<Plan> {
    const { entries, store, time, conflicts } = this.#node.device
    const { base, value } = change
    const verdictOn = (entry: Entry | undefined, hasBase: boolean, isStable: boolean): ReturnType<typeof judge> => {
      const isSame = isNewer(entry, base) && conflicts.isSame(value, entry?.value)
      return judge(change, { entry, hasBase, isSame, madeMs: time.whenMade(change), isStable, nowMs: time.nowMs })
    }
    if (!this.#outdated.has(key) && verdictOn(entries.get(key), true, true) === 'send')
      return this.#writeOver(key, change, entries.get(key))
    const { entry, hasBase } = await this.#node.look(key, base)
    this.#outdated.delete(key)
    // The user has gone on meanwhile.
    if (store.changes.get(key) !== change) return { kind: 'moved' }
    const newest = isNewer(entries.get(key), base) ? entries.get(key) : entry
    const isStable = this.#isFresh && !this.#hasFailed && this.#watch.error === undefined && !isNewer(newest, entry)
    const verdict = verdictOn(newest, hasBase, isStable)
    // A write from before the connection that a fresh node lacks is lost.
    const connectedMs = time.nowMs - this.#node.ageMs
    const mayCome = !this.#isFresh || unixMsFromHlc(base?.time ?? 0) > connectedMs
    if (verdict === 'wait' && this.#isPatient && mayCome) return { kind: 'stuck' }
    if (verdict === 'send' || verdict === 'wait') return this.#writeOver(key, change, entry)
    if (verdict === 'repeat') {
      const expiresAt = newest?.expiresAt && newest.expiresAt - (time.behindMs ?? 0)
      return this.#writeOver(key, { ...change, expiresAt }, entry)
    }
    const next = verdict === 'conflict' ? this.#decide(key, change, newest) : undefined
    if (next === undefined) {
      store.settle(key, change, newest)
      return { kind: 'moved' }
    }
    store.edit(key, () => next)
    return this.#writeOver(key, next, entry)
  }

  /** The nodes show a value, or a delete, that the user had not seen. Returns the change that stays, if any. */
  #decide(key: string, change: Change, theirs: Entry | undefined): Change | undefined {
    const { store, time, conflicts, clock } = this.#node.device
    const about = conflictOf(key, change, theirs?.value, 'theirs')
    const value = conflicts.merge(about)
    // The rule `laterWins`: the time of the change decides, not that of its arrival. A delete of others always wins.
    const isMine = theirs?.kind === 'live' && time.whenMade(change) > unixMsFromHlc(theirs.time)
    store.addNote({ ...about, kept: value !== undefined ? 'merged' : isMine ? 'mine' : 'theirs' })
    const made = { madeMs: clock.wallMs(), monoMs: undefined, behindMs: time.behindMs }
    if (value !== undefined) return { ...rebased(change, theirs), ...made, value }
    return isMine ? rebased(change, theirs) : undefined
  }

  /** If the value is over before any node has it, so is the value that it had replaced. */
  #writeOver(key: string, change: Change, entry: Entry | undefined): Plan {
    const ifVersion = entry?.kind === 'live' ? { time: entry.time, origin: entry.origin } : null
    if (this.#leftMs(change) !== 0) return { kind: 'write', key, change, ifVersion }
    if (ifVersion !== null || change.sent.length > 0)
      return { kind: 'write', key, ifVersion, change: { ...change, value: undefined, expiresAt: undefined } }
    this.#node.device.store.settle(key, change, undefined)
    return { kind: 'moved' }
  }

  /** A `ttl` counts from the change of the user. Somebody may have set the clock back since. */
  #leftMs({ expiresAt }: Change): number | undefined {
    return expiresAt && Math.max(0, Math.min(Math.round(expiresAt - this.#node.device.clock.wallMs()), TTL_MS_MAX))
  }

  async #write({ key, change, ifVersion }: Write, attempt: StoredAttempt): Promise<Progress> {
    const { store, entries, bytes, time, faults } = this.#node.device
    const { value, base } = change
    const ttlMs = change.expiresAt && (this.#leftMs(change) || 1)
    try {
      // The rule `condition`.
      const sent: PlainChange =
        value === undefined ? { kind: 'delete', key, ifVersion } : { kind: 'put', key, value, ttlMs, ifVersion }
      const { version } = await toPromise<Written>((done) => bytes.write([sent], this.#node.options, done, undefined))
      const { time: at, origin } = version
      time.met(at)
      const entry =
        value === undefined
          ? tombstone(key, at, origin)
          : liveEntry(key, at, origin, value, 0, ttlMs && unixMsFromHlc(at) + ttlMs)
      entries.meet(entry)
      if (this.#isLate(change))
        store.addNote({ kind: 'late', key, value, version, base, madeMs: time.whenMade(change) })
      store.settle(key, change, entry)
      faults.send = undefined
      return 'moved'
    } catch (error) {
      if ((error as HearsayError).maybeApplied !== true)
        store.edit(key, (now) => ({ ...now, sent: now.sent.filter((other) => other !== attempt) }))
      return this.#failed(key, change, error as HearsayError)
    }
  }

  #failed(key: string, change: Change, error: HearsayError): Progress {
    const { store, entries, conflicts, faults } = this.#node.device
    const { code, message } = error
    if (this.#node.isOver) return 'stuck'
    if (code === 'ERR_VERSION_CHANGED') {
      this.#outdated.add(key)
      return 'moved'
    }
    if (!REFUSALS.includes(code)) {
      this.#hasFailed ||= error.maybeApplied === true
      if (code !== faults.send?.code) conflicts.report(error)
      faults.send = error
      return 'stuck'
    }
    store.addNote({ ...conflictOf(key, change, entries.get(key)?.value, 'theirs'), error: { code, message } })
    store.settle(key, change, undefined)
    return 'moved'
  }
}
