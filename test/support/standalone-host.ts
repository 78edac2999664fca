/**
 * A diskless single-node host for tests, which serves immediately. Tests can delay its replies, and inject peers and
 * errors that such a node would never have. Operator commands are recorded instead of executed.
 */

import { onTestFinished } from 'vitest'
import type { Access } from '../../src/access/secret.ts'
import { universalClock, universalTimers } from '../../src/client/universal-timers.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import { type Entry, removalEvent } from '../../src/core/model/entry.ts'
import { formatIdempotencyKey } from '../../src/core/model/idempotency-key.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { Change, WriteRequestOptions } from '../../src/core/model/write-request.ts'
import type { Clock, Timers } from '../../src/core/ports.ts'
import type { MemberReport, StatusReport } from '../../src/core/protocol/report.ts'
import type { OperatorCommand } from '../../src/core/protocol/step.ts'
import type { Backup } from '../../src/host/disk/backups.ts'
import { Host } from '../../src/host/host.ts'
import type { CommandDone, Scan, WriteDone } from '../../src/host/host-api.ts'
import { testOptions } from '../host/disk-stage.ts'
import { MemoryNet } from './memory-net.ts'
import { memberReport, PEER_ORIGIN } from './peer.ts'

/** `VirtualTime`, or the time of this machine. */
export interface HostTime extends Clock, Timers {
  readonly rng: Rng
  after(ms: number, call: () => void, isOfHost?: boolean): () => void
  afterTurn(call: () => void, isOfHost?: boolean): void
}

export const REAL_TIME: HostTime = { ...universalClock, ...universalTimers, rng: Math.random }

/** The run that founded the cluster. */
export const FOUNDER = 'n0/1/0/aaaaaaaaaa'

export class StandaloneHost extends Host {
  /** While true, writes are applied, but the replies to writes and commands wait for `release`. */
  holdAnswers = false
  /** The idempotency keys of all writes that have taken effect. */
  readonly idempotencyKeys = new Set<string>()
  /** Backups that have begun and were not closed. */
  backupsOpen = 0
  /** The received operator commands, such as `forget n2`. */
  readonly commands: string[] = []
  /** The error with which operator commands fail. */
  commandError: HearsayError | undefined
  readonly #time: HostTime
  readonly #scans: Scan[] = []
  readonly #peerListeners: (() => void)[] = []
  #peers: readonly MemberReport[] = []
  #held: (() => void)[] = []
  #notReady: HearsayError | undefined
  #hasLostDisk = false

  constructor(
    time: HostTime = REAL_TIME,
    { cluster = 'test', access }: { cluster?: string; access?: Access | undefined } = {},
  ) {
    const startTurns: (() => void)[] = []
    let isStarted = false
    const timers: Timers = {
      after: (ms, call) => time.after(ms, call, true),
      afterTurn: (call) => void (isStarted ? time.afterTurn(call, true) : startTurns.push(call)),
    }
    super(testOptions('n1', { cluster }), {
      clock: time,
      timers,
      rng: time.rng,
      disk: undefined,
      transport: new MemoryNet(timers),
      logger: { debug() {}, info() {}, warn() {}, error() {} },
      access,
      onFatal() {},
      onLeft() {},
    })
    this.#time = time
    const scan = this.reads.scan.bind(this.reads)
    this.reads.scan = (range, options) => {
      const opened = scan(range, options)
      this.#scans.push(opened)
      return opened
    }
    // All standalone hosts belong to one cluster, as if they had met before, so a client may move between them.
    this.replica.recover({ kind: 'founders', runs: [FOUNDER] }, { wallMs: time.wallMs(), monoMs: time.monoMs() })
    this.start(() => {})
    // Running a turn may add further ones.
    for (const turn of startTurns) turn()
    isStarted = true
    onTestFinished(() => this.close(() => {}))
  }

  /** The number of subscriptions. */
  get listeners(): number {
    return this.reads.subscriptions.size
  }

  override get notReady(): HearsayError | undefined {
    return this.#notReady ?? super.notReady
  }

  override set notReady(error: HearsayError | undefined) {
    this.#notReady = error
  }

  override get isReadOnly(): boolean {
    return this.#hasLostDisk
  }

  /** Ends all subscriptions, as a host does after a permanent disk failure. */
  loseDisk(error: HearsayError): void {
    this.#hasLostDisk = true
    this.reads.subscriptions.end(error)
  }

  override write<T>(changes: readonly Change[], done: WriteDone<T>, options?: WriteRequestOptions, ticket?: T): void {
    const { idempotencyKey } = options ?? {}
    const written: WriteDone = (error, result) => {
      if (error === undefined && idempotencyKey) this.idempotencyKeys.add(formatIdempotencyKey(idempotencyKey))
      this.#answer(() => done(error, result, ticket as T))
    }
    super.write(changes, written, options)
  }

  override command(command: OperatorCommand, done: CommandDone): void {
    const { kind, ...rest } = command
    this.commands.push([kind, ...Object.values(rest)].join(' '))
    const error = this.commandError
    const report =
      error === undefined && command.kind === 'sync'
        ? { peer: command.peer, pulled: 1, differed: 2, taken: 1, removed: 1, bytes: 3_000 }
        : undefined
    this.#time.afterTurn(() => this.#answer(() => done(error, report)))
  }

  /** Sends the delayed replies, and stops delaying new ones. */
  release(): void {
    this.holdAnswers = false
    for (const answer of this.#held.splice(0)) answer()
  }

  #answer(call: () => void): void {
    if (this.holdAnswers) this.#held.push(call)
    else call()
  }

  /** Puts this value under all keys in one write. */
  put(keys: string | readonly string[], value: string | Uint8Array = 'x'): void {
    const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value
    const changes = [keys].flat().map((key): Change => ({ kind: 'put', key, value: bytes }))
    this.write(changes, () => {})
  }

  delete(key: string): void {
    this.write([{ kind: 'delete', key }], () => {})
  }

  /** Applies entries as if they came from other nodes, and notifies watchers. */
  merge(entries: readonly Entry[]): void {
    const { store, coverage } = this.replica
    const shown = entries.filter((entry) => store.apply(entry))
    for (const { origin, time } of entries) coverage.noteWrite(origin, time)
    this.reads.subscriptions.notify(shown)
    this.reads.advanceTo(store.newestTime)
  }

  /** Removes an entry without a delete, as a reconciliation does, and notifies watchers. */
  takeAway(key: string): void {
    const { store } = this.replica
    const entry = store.held(key)
    if (entry === undefined) return
    store.clear(key)
    store.collected.floor = store.newestTime
    this.reads.subscriptions.notify([removalEvent(entry, undefined)])
  }

  /** The open scans. */
  get scans(): readonly Scan[] {
    return this.#scans.filter(({ rest }) => rest !== undefined)
  }

  override backup(): Backup {
    const backup = super.backup()
    this.backupsOpen++
    return {
      next: (bytesMax) => backup.next(bytesMax),
      get isOutpaced() {
        return backup.isOutpaced
      },
      close: () => {
        this.backupsOpen--
        backup.close()
      },
    }
  }

  get backupBytes(): number {
    const backup = super.backup()
    const all = backup.next(Number.MAX_SAFE_INTEGER)
    backup.close()
    return all?.length ?? 0
  }

  /** Overrides these fields in all later status reports. */
  pretend(fields: Partial<StatusReport>): void {
    this.status = () => ({ ...super.status(), ...fields })
  }

  /** Fake members that `members` also reports. */
  get peers(): readonly MemberReport[] {
    return this.#peers
  }

  set peers(peers: readonly MemberReport[]) {
    this.#peers = peers
    for (const listener of this.#peerListeners) listener()
  }

  override onMembersChanged(listener: () => void): void {
    super.onMembersChanged(listener)
    this.#peerListeners.push(listener)
  }

  /** Reports alive members at these addresses, which clients then discover. */
  announce(...addresses: readonly string[]): void {
    this.peers = addresses.map((address, at) => memberReport({ name: `m${at}`, origin: PEER_ORIGIN, address }))
  }

  /** Merges the entry of a key that another host holds. */
  copy(key: string, from: StandaloneHost): void {
    this.merge([from.reads.get(key) as Entry])
  }

  override members(): readonly MemberReport[] {
    return [...super.members(), ...this.peers]
  }
}
