/**
 * I39: a mirror shows only values that were written, and never an older value of a key than before. It lacks no change of
 * its node for longer than `ageMs` admits, so in the end it equals its node. A closed mirror keeps its last state.
 */

import { compareWrites, type Entry, isExpired } from '../../../src/core/model/entry.ts'
import { isHiddenKey } from '../../../src/core/model/hidden-key.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Host } from '../../../src/host/host.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { OpenedMirror } from '../../history/history.ts'
import { type Checker, type Handles, isMerged } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { putsOf } from '../../oracle/shown-batches.ts'

/** The longest delay from a node to a mirror. For an expiry it includes the wait for the node's next tick. */
const IN_FLIGHT_MS = 1_000
/** A client closes a connection after 8 s of silence, which it checks every 2 s. */
const SILENCE_MS_MAX = 11_000
/** After the nodes have converged, a mirror must be in sync within this time, ms. */
const SYNC_WITHIN_MS = 30_000

interface Connection {
  readonly client: string
  readonly openedMs: number
  readonly node: SimNode
  /** The process of the node at that time. */
  readonly host: Host | undefined
}

interface MirrorState extends OpenedMirror {
  /** Key → the latest value that the mirror has shown, even if it has removed the key since. */
  readonly latest: Map<string, string>
  /** The keys that have had no value since the mirror reported that its node was behind. */
  forgotten: Set<string>
  /** Key → the time since which the node shows a change that the mirror lacks. */
  readonly missedSinceMs: Map<string, number>
  /** Key → the connection that delivered its latest change. */
  readonly deliveredBy: Map<string, Connection | undefined>
  /** The connection on which the mirror was last in sync. */
  source: Connection | undefined
  receivedBytes: number
  /** The client has received a frame after this time. */
  heardMs: number
  /** The contents of a mirror that has ended. */
  lastState: string | undefined
}

export class Mirrors extends SceneChecker implements Checker {
  readonly id = 'I39'
  readonly rule =
    'a mirror shows only written values, never goes back, and lacks no change of its node for longer than its age admits'
  readonly handles: Handles = { effects: ['notify'] }
  readonly #mirrors: MirrorState[] = []
  readonly #connections: Connection[] = []
  /** An error in a listener of a mirror would not end the run, so the next sample reports it. */
  #finding: string | undefined
  #sampledMs = 0
  #finishedMs = Number.POSITIVE_INFINITY

  mirrorOpened(opened: OpenedMirror): void {
    const state: MirrorState = {
      ...opened,
      latest: new Map(),
      forgotten: new Set(),
      missedSinceMs: new Map(),
      deliveredBy: new Map(),
      source: undefined,
      receivedBytes: 0,
      heardMs: 0,
      lastState: undefined,
    }
    this.#mirrors.push(state)
    const { mirror } = opened
    mirror.subscribe((key) => {
      const connection = this.#connections.findLast(({ client }) => client === state.name)
      state.deliveredBy.set(key, connection)
      state.missedSinceMs.delete(key)
      this.#finding ??= this.#faultOfChange(state, key)
    })
    void mirror.closed.then(({ code }) => {
      state.lastState = JSON.stringify([...mirror])
      if (code !== 'ERR_CLOSED') this.#finding ??= `the mirror of ${state.name} ends with ${code}`
    })
  }

  mirrorConnected(client: string, name: string): void {
    const node = this.nodeOf(name)
    if (node !== undefined) this.#connections.push({ client, openedMs: this.scene.world.nowMs, node, host: node.host })
  }

  mirrorFellBehind(mirror: OpenedMirror['mirror']): void {
    for (const state of this.#mirrors) if (state.mirror === mirror) state.forgotten = new Set(state.latest.keys())
  }

  /** A node may undo a change that the mirror has missed, and change the key again before the next sample. */
  stepped({ host }: SimNode, _now: Now, _input: Input, effects: readonly Effect[]): void {
    const entries = effects.flatMap((effect) => (effect.kind === 'notify' ? effect.entries : []))
    for (const { source, mirror, missedSinceMs } of this.#mirrors) {
      if (source?.host !== host) continue
      for (const entry of entries) {
        const isUndone = missedSinceMs.has(entry.key) && mirror.get(entry.key) === textOf(entry)
        if (isUndone && !isMerged(this.scene, entry.key)) missedSinceMs.delete(entry.key)
      }
    }
  }

  sample(): void {
    if (this.#finding !== undefined) throw this.broken(this.#finding)
    for (const state of this.#mirrors) {
      if (state.lastState !== undefined) this.#checkEnded(state)
      else {
        this.#observeConnection(state)
        this.#compareWithNode(state)
        this.#checkAge(state)
      }
    }
    this.#sampledMs = this.scene.world.nowMs
  }

  finish(): void {
    this.#finishedMs = this.scene.world.nowMs
  }

  isUndecided(): boolean {
    const open = this.#mirrors.filter(({ lastState }) => lastState === undefined)
    return open.some(({ mirror, missedSinceMs }) => mirror.ageMs > 0 || missedSinceMs.size > 0)
  }

  #faultOfChange({ name, prefix, mirror, latest, forgotten }: MirrorState, key: string): string | undefined {
    const { ledger } = this.scene
    const value = mirror.get(key)
    if (!key.startsWith(prefix)) return `${name} mirrors ${prefix}, and shows ${key}`
    // The nodes compute the contents of merged values, so those are only compared with the node.
    if (value === undefined || isMerged(this.scene, key)) return undefined
    if (ledger.requestedValues.get(key)?.has(value) !== true)
      return `the mirror of ${name} shows ${show(value)} at ${key}, but no client wrote it`
    const before = latest.get(key)
    latest.set(key, value)
    const wasForgotten = forgotten.delete(key)
    if (before === undefined || !this.#isOlder(key, value, before)) return undefined
    if (this.isExempt('mirrorAtNodeBehind', wasForgotten)) return undefined
    if (putsOf(this.scene, key, before).some((write) => ledger.isCornerCase(key, write))) return undefined
    return `the mirror of ${name} goes back from ${show(before)} to ${show(value)} at ${key}`
  }

  /** A mirror shows no versions, and some values are written several times. So all writes of both values are compared. */
  #isOlder(key: string, value: string, other: string): boolean {
    const writes = putsOf(this.scene, key, value)
    const others = putsOf(this.scene, key, other)
    const isBelowOthers = (write: Entry): boolean => others.every((one) => compareWrites(write, one) < 0)
    return writes.length > 0 && others.length > 0 && writes.every(isBelowOthers)
  }

  #checkEnded({ name, mirror, lastState }: MirrorState): void {
    if (JSON.stringify([...mirror]) !== lastState) throw this.broken(`the mirror of ${name} changes after its end`)
    if (Number.isFinite(mirror.ageMs)) throw this.broken(`the mirror of ${name} has ended, but its age is finite`)
  }

  #observeConnection(state: MirrorState): void {
    const { client, mirror } = state
    if (client.traffic.receivedBytes > state.receivedBytes) state.heardMs = this.#sampledMs
    state.receivedBytes = client.traffic.receivedBytes
    const inSyncMs = this.scene.world.nowMs - mirror.ageMs
    const source = this.#connections.findLast(({ client, openedMs }) => client === state.name && openedMs < inSyncMs)
    // The new node need not have the changes of the previous one.
    if (source?.host !== state.source?.host) state.missedSinceMs.clear()
    else if (source !== state.source && !isReadable(source)) this.#dropUndoneChanges(state)
    state.source = source
  }

  /** The mirror has been in sync with its process again, which can no longer be asked. Its store shows what it had. */
  #dropUndoneChanges({ source, mirror, missedSinceMs }: MirrorState): void {
    if (source?.host === undefined) return
    const { host, node } = source
    for (const key of missedSinceMs.keys()) {
      const held = host.replica.store.held(key)
      const isVisible = held !== undefined && !isExpired(held, node.readMsOf(host))
      if (mirror.get(key) === (isVisible ? textOf(held) : undefined)) missedSinceMs.delete(key)
    }
  }

  #compareWithNode(state: MirrorState): void {
    const { source, mirror, prefix, missedSinceMs } = state
    const { world, ledger, valueLedger, phase } = this.scene
    if (source?.host === undefined || !isReadable(source)) return
    for (const key of new Set([...ledger.keys, ...valueLedger.keys, ...mirror.keys()])) {
      if (!key.startsWith(prefix) || isHiddenKey(key)) continue
      // Reading a merged value steps the replica, which would influence the run while faults are being injected.
      if (phase === 'chaos' && isMerged(this.scene, key)) continue
      const shown = source.host.reads.get(key)
      const isInSync = mirror.get(key) === textOf(shown)
      const isLeftOver = !isInSync && shown?.kind !== 'live' && this.#mayKeepReturnedValue(state, key)
      if (isInSync || isLeftOver) missedSinceMs.delete(key)
      else if (!missedSinceMs.has(key)) missedSinceMs.set(key, world.nowMs)
    }
  }

  /** A deleted value may have reappeared at a previous node of the mirror, and its current node has no event for that. */
  #mayKeepReturnedValue({ mirror, source, deliveredBy }: MirrorState, key: string): boolean {
    const value = mirror.get(key)
    if (value === undefined || deliveredBy.get(key)?.host === source?.host) return false
    return putsOf(this.scene, key, value).some((write) => this.scene.ledger.isCornerCase(key, write))
  }

  #checkAge({ name, mirror, missedSinceMs, heardMs, source }: MirrorState): void {
    const { nowMs } = this.scene.world
    const { ageMs } = mirror
    if (ageMs > 0 && nowMs > this.#finishedMs + SYNC_WITHIN_MS)
      throw this.broken(`the mirror of ${name} is still not in sync at the end of the run`)
    const completeUntilMs = ageMs > 0 ? nowMs - ageMs : Math.max(heardMs, nowMs - SILENCE_MS_MAX)
    for (const [key, sinceMs] of missedSinceMs) {
      if (sinceMs + IN_FLIGHT_MS >= completeUntilMs) continue
      const missed = `has missed a change of ${key} at ${source?.node.name} for ${Math.round(nowMs - sinceMs)} ms`
      throw this.broken(
        `the mirror of ${name} ${missed}: it shows ${show(mirror.get(key))}, and its age is ${ageMs} ms`,
      )
    }
  }
}

/** Whether the process behind this connection still answers reads. */
function isReadable(connection: Connection | undefined): boolean {
  if (connection === undefined) return false
  const { host, node } = connection
  return host === node.host && node.isServing && !node.isPaused
}

function textOf(entry: Entry | undefined): string | undefined {
  return entry?.kind === 'live' ? Buffer.from(entry.value).toString() : undefined
}

function show(value: string | undefined): string {
  return value === undefined ? 'nothing' : JSON.stringify(value.slice(0, 40))
}
