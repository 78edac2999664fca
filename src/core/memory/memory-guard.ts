/**
 * Keeps a node within its memory limit. At the limit it refuses the writes of clients that add data. Replication
 * continues up to the ceiling, beyond which the process would be killed. `README.md` in this folder has the rules.
 */

import type { Refusal } from '../errors.ts'
import type { ReplicaContext } from '../membership/replica-context.ts'
import { elementKeyOf, shardPrefixOf } from '../model/hidden-key.ts'
import { RESERVED_PREFIX } from '../model/key.ts'
import { lettersOf } from '../model/origin.ts'
import { type Change, changeSize, newValueOf } from '../model/write-request.ts'
import type { MemoryReport } from '../protocol/report.ts'
import type { Now } from '../protocol/step.ts'
import { Backlog } from './backlog.ts'
import { MemoryLimits } from './memory-limits.ts'
import { TransferRoom } from './transfer-room.ts'

/** Transfers may exceed the limit by this share. A cache is always nearly full, and must be able to serve a new node. */
const TRANSFER_SHARE = 1 / 4
/** Smaller snapshots stay even at the ceiling, since an exchange may bring the deletes that end the shortage. */
const SNAPSHOT_SHARE_MIN = 1 / 16
/** Above this share of the limit the store tolerates less dead space. */
const TIGHT_SHARE = 2 / 3
/** The reserve of a full node is this share of the limit, and is renewed after this time, ms. */
const RESERVE_SHARE = 1 / 16
const RESERVE_RENEWED_MS = 60_000
/** A larger entry below `hearsay/` counts as data, bytes. */
const CLUSTER_ENTRY_BYTES_MAX = 4_096
/** The memory of a small entry beside its key and value, bytes. */
const ENTRY_BYTES = 110
/** Even an empty store exceeds a limit of a few bytes, which clients set to test their handling of a full one. */
const EMPTY_STORE_BYTES = 100
/** The log tells of a change of the state at most this often, ms. */
const LOGGED_EVERY_MS = 10_000

/** `reserve`: the change needs a new entry, but must work at the limit. */
type Growth = 'none' | 'reserve' | 'data'

const STATE_TEXTS: Readonly<Record<MemoryReport['state'], string>> = {
  ok: 'The node is below its memory limit again, and accepts all writes',
  full: 'The memory limit is reached: the node refuses writes that add data. Delete keys, or raise the limit',
  exhausted:
    'Memory is exhausted: the node accepts no more values from other nodes, and falls behind. Delete keys, or give it more memory',
}

interface Parts {
  hasMergedValue(key: string): boolean
  /** The memory of the pull or reconciliation that this node receives, bytes. */
  stagedBytes(): number
}

export class MemoryGuard {
  readonly counters = { writesRefusedForMemory: 0, contentsShedForMemory: 0 }
  readonly limits: MemoryLimits
  readonly backlog: Backlog
  readonly transfers: TransferRoom
  readonly #context: ReplicaContext
  readonly #parts: Parts
  #reserveUsedBytes = 0
  #reserveRenewedMs = 0
  #loggedState: MemoryReport['state'] = 'ok'
  #loggedMs = Number.NEGATIVE_INFINITY

  constructor(context: ReplicaContext, parts: Parts) {
    this.#context = context
    this.#parts = parts
    this.limits = new MemoryLimits(context)
    this.transfers = new TransferRoom(context, this.limits, parts.stagedBytes)
    this.backlog = new Backlog(context, this.limits)
  }

  get #isFull(): boolean {
    const limit = this.limits.smallest.bytes
    if (limit === Number.POSITIVE_INFINITY) return false
    const memoryBytes = Math.max(this.#context.state.store.memoryBytes, EMPTY_STORE_BYTES)
    return memoryBytes >= limit || memoryBytes + this.transfers.usedBytes >= (1 + TRANSFER_SHARE) * limit
  }

  get isExhausted(): boolean {
    const { options, state } = this.#context
    if (options.memoryCeilingBytes === 0 || this.limits.ownBytes === 0) return false
    const ceiling = Math.max(options.memoryCeilingBytes, (1 + TRANSFER_SHARE) * this.limits.ownBytes)
    return state.store.memoryBytes + this.transfers.usedBytes >= ceiling
  }

  get report(): MemoryReport {
    const { options, state } = this.#context
    const { bytes, member } = this.limits.smallest
    return {
      usedBytes: state.store.memoryBytes,
      transferBytes: this.transfers.usedBytes,
      limitBytes: finite(bytes),
      limitedBy: member,
      ownLimitBytes: this.limits.ownBytes || undefined,
      state: this.#state,
      backlogBytes: state.store.backlogBytes,
      backlogBudgetBytes: finite(this.backlog.budgetBytes),
      evictPrefixes: options.evictPrefixes,
    }
  }

  get #state(): MemoryReport['state'] {
    if (this.isExhausted) return 'exhausted'
    return this.#isFull ? 'full' : 'ok'
  }

  /** The rule `refuse`: why a client cannot make these changes now; `undefined` if it can. */
  refusalOf(changes: readonly Change[]): Refusal | undefined {
    if (!this.#isFull) return undefined
    let reserveBytes = 0
    for (const change of changes) {
      const growth = this.#growthOf(change)
      if (growth === 'data') return this.#refusal()
      if (growth === 'reserve') reserveBytes += ENTRY_BYTES + changeSize(change)
    }
    const isReserveLeft = this.#reserveUsedBytes < RESERVE_SHARE * this.limits.smallest.bytes
    if (reserveBytes > 0 && !isReserveLeft) return this.#refusal()
    this.#reserveUsedBytes += reserveBytes
    return undefined
  }

  /** Why a client cannot add data now; `undefined` if it can. */
  refusalOfGrowth(): Refusal | undefined {
    return this.#isFull ? this.#refusal() : undefined
  }

  /** Whether the copies of a backup take more than transfers may. */
  isOutgrownBy(copiedBytes: number): boolean {
    const limit = this.limits.smallest.bytes
    const freeBytes = Math.max(0, limit - this.#context.state.store.memoryBytes)
    return copiedBytes > freeBytes + TRANSFER_SHARE * limit
  }

  /** The rule `ceiling`: whether the node drops a push or a piece with these entries. A later pull brings them. */
  sheds(entries: readonly { readonly kind: string }[]): boolean {
    if (!this.isExhausted) return false
    if (!entries.some(({ kind }) => kind === 'live')) return false
    this.counters.contentsShedForMemory++
    return true
  }

  /** The rule `ceiling`: whether the exchanges that keep snapshots must end. */
  get hasNoRoomForSnapshots(): boolean {
    return this.#context.state.store.snapshotBytes > SNAPSHOT_SHARE_MIN * this.limits.smallest.bytes && this.isExhausted
  }

  /** Before each record of the log: there are no ticks yet, and a replay overwrites as much as a running node. */
  beforeReplay(): void {
    const { store } = this.#context.state
    const { ownBytes } = this.limits
    store.records.isTight = ownBytes > 0 && store.memoryBytes > TIGHT_SHARE * ownBytes
  }

  tick({ monoMs }: Now): void {
    const { state, effects } = this.#context
    const { store } = state
    store.records.isTight = store.memoryBytes > TIGHT_SHARE * this.limits.smallest.bytes
    if (monoMs - this.#reserveRenewedMs >= RESERVE_RENEWED_MS) {
      this.#reserveRenewedMs = monoMs
      this.#reserveUsedBytes = 0
    }
    if (this.#state === this.#loggedState || monoMs - this.#loggedMs < LOGGED_EVERY_MS) return
    this.#loggedState = this.#state
    this.#loggedMs = monoMs
    const { usedBytes, limitBytes, limitedBy } = this.report
    const level = this.#loggedState === 'ok' ? 'info' : 'warn'
    effects.log(level, { usedBytes, limitBytes, limitedBy }, STATE_TEXTS[this.#loggedState])
  }

  #growthOf(change: Change): Growth {
    const { state, run } = this.#context
    const { store } = state
    const { key } = change
    switch (change.kind) {
      case 'touch':
      case 'removeElement':
        return 'none'
      case 'delete':
        return store.held(key) !== undefined || this.#parts.hasMergedValue(key) ? 'none' : 'reserve'
      case 'add': {
        const ownShard = store.held(shardPrefixOf(key, change.element) + lettersOf(run.origin))
        if (ownShard?.kind === 'live') return 'none'
        // The first addition of this run to a counter that exists.
        return change.element === '' && this.#parts.hasMergedValue(key) ? 'reserve' : 'data'
      }
      case 'put':
      case 'putElement': {
        const held = store.held(change.kind === 'put' ? key : elementKeyOf(key, change.element))
        if ((newValueOf(change)?.length ?? 0) <= (held?.value?.length ?? -1)) return 'none'
        return key.startsWith(RESERVED_PREFIX) && this.#hasRoomForClusterKey(change) ? 'reserve' : 'data'
      }
    }
  }

  /** These entries may stay for ever, so the renewed reserve alone would not bound them. */
  #hasRoomForClusterKey(change: Change): boolean {
    const excessBytes = this.#context.state.store.memoryBytes - (1 + TRANSFER_SHARE) * this.limits.smallest.bytes
    return changeSize(change) <= CLUSTER_ENTRY_BYTES_MAX && excessBytes < 0
  }

  #refusal(): Refusal {
    this.counters.writesRefusedForMemory++
    const { options, state } = this.#context
    const { bytes, member } = this.limits.smallest
    const owner = member === options.name ? 'this node' : `the member ${member}`
    const used = `entries take ${inMiB(state.store.memoryBytes + this.transfers.usedBytes)}`
    const backlog = `${inMiB(state.store.backlogBytes)} of them deleted or expired`
    const reason = `the memory limit of ${owner} (${inMiB(bytes)}) is reached: ${used}, ${backlog}`
    return { code: 'ERR_MEMORY_FULL', reason }
  }
}

function finite(bytes: number): number | undefined {
  return Number.isFinite(bytes) ? Math.round(bytes) : undefined
}

function inMiB(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
