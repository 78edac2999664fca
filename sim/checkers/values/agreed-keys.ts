/**
 * Part of I32: collects the calls of each key that has agreed calls. The simulator's own workloads keep such keys below
 * one prefix. A user's program may use any key in any way, so its keys are followed only up to the first call that
 * the guarantee does not cover. That is sound, since every beginning of a linearizable history is linearizable.
 */

import type { Change } from '../../../src/core/model/write-request.ts'
import { AGREED_PREFIX } from '../../faults/node/agreed-calls.ts'
import type { Scene } from '../../oracle/checker.ts'
import type { Call } from './agreed-history.ts'

/** Bounds the time that the check adds to the run of a program. */
const USER_CALLS_MAX = 500

interface KeyCalls {
  readonly calls: Call[]
  hasAgreedCall: boolean
  isFollowed: boolean
}

export class AgreedKeys {
  readonly #scene: Scene
  readonly #byKey = new Map<string, KeyCalls>()
  #hasAny = false

  constructor(scene: Scene) {
    this.#scene = scene
  }

  get hasAny(): boolean {
    return this.#hasAny
  }

  *entries(): IterableIterator<readonly [key: string, calls: readonly Call[]]> {
    // An unfinished part of a batch may depend on a later call of its key, so it must not bind the other parts.
    const detached = (call: Call): Call => (call.end === undefined ? { ...call, batch: undefined } : call)
    for (const [key, { calls, hasAgreedCall, isFollowed }] of this.#byKey)
      if (hasAgreedCall) yield [key, isFollowed ? calls : calls.map(detached)]
  }

  callsOf(key: string): readonly Call[] {
    return this.#byKey.get(key)?.calls ?? []
  }

  /** If not, the ends of its calls must not be recorded either, since they may depend on a later call. */
  isFollowed(key: string): boolean {
    return this.#byKey.get(key)?.isFollowed === true
  }

  addAgreed(key: string, call: Call): void {
    this.#hasAny = true
    this.#add(key, call).hasAgreedCall = true
  }

  addPlain(call: Call & { readonly change: Change }): void {
    const { change } = call
    if (this.#scene.hasUserProgram) {
      // Plain writes may prepare a key, but the manual forbids them once it has agreed calls.
      const ofKey = this.#byKey.get(change.key)
      if (ofKey?.hasAgreedCall === true) ofKey.isFollowed = false
      // Only its own node checks the condition of a plain write.
      this.#add(change.key, { ...call, change: { ...change, ifVersion: undefined } })
      return
    }
    const isAgreedKey = change.key.startsWith(AGREED_PREFIX) || this.#byKey.has(change.key)
    if (isAgreedKey && change.kind !== 'touch') this.addAgreed(change.key, call)
  }

  #add(key: string, call: Call): KeyCalls {
    const ofKey = this.#byKey.getOrInsertComputed(key, () => ({ calls: [], hasAgreedCall: false, isFollowed: true }))
    const { kind = 'read' } = call.change ?? {}
    const fitsRegister = ['read', 'check', 'put', 'delete'].includes(kind) && ofKey.calls.length < USER_CALLS_MAX
    if (this.#scene.hasUserProgram && !fitsRegister) ofKey.isFollowed = false
    if (ofKey.isFollowed) ofKey.calls.push(call)
    return ofKey
  }
}
