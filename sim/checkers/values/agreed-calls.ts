/**
 * I32: all agreed calls of a key fit one order that respects their beginnings and ends. A plain write, an expiry, and a
 * write that may have been applied can come at any later time, or never. A cluster names only one first list of
 * voters itself: every other list begins with the promises of a former one.
 */

import type { Entry } from '../../../src/core/model/entry.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { ElectionChange } from '../../../src/core/protocol/election-message.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { AGREED_PREFIX } from '../../faults/node/agreed-calls.ts'
import { getOrInsert } from '../../get-or-insert.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { isLinearizable, NO_VALUE, type RegisterCall } from '../../oracle/linearizability.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

interface Call {
  readonly node: string
  /** `undefined`: a read. */
  readonly change: Change | undefined
  readonly begin: number
  readonly beginMs: number
  /** Missing while the call may still take effect. */
  end?: { readonly at: number; readonly atMs: number; readonly outcome: Outcome; readonly found: string }
}

type Outcome = 'done' | 'changed' | 'failed'

export class AgreedCalls extends SceneChecker implements Checker {
  readonly id = 'I32'
  readonly rule = 'all agreed calls of a key fit one order that respects their beginnings and ends'
  readonly handles: Handles = { inputs: ['agree', 'write'], effects: ['agreed', 'refuse', 'election'] }
  readonly #byKey = new Map<string, Call[]>()
  /** By process and number. */
  readonly #open = new Map<string, Call>()
  /** Founding → its first voters. */
  readonly #voters = new Map<number, string>()
  /** The foundings for which a reconfiguration has installed promises. */
  readonly #successors = new Set<number>()
  #events = 0

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const idOf = (op: number): string => `${node.name} ${node.starts} ${op}`
    if (input.kind === 'agree') this.#open.set(idOf(input.op), this.#begin(node, input.key, input.changes[0]))
    else if (input.kind === 'write')
      for (const change of input.changes)
        if (change.key.startsWith(AGREED_PREFIX) && change.kind !== 'touch') this.#begin(node, change.key, change)
    for (const effect of effects) {
      if (effect.kind === 'agreed') this.#end(idOf(effect.op), 'done', effect.entry)
      else if (effect.kind === 'refuse' && !effect.maybeApplied)
        this.#end(idOf(effect.op), effect.code === 'ERR_VERSION_CHANGED' ? 'changed' : 'failed')
      else if (effect.kind === 'append' && effect.record.kind === 'election') this.#named(node, effect.record.change)
    }
  }

  finish(): void {
    for (const [key, calls] of this.#byKey) {
      const history = calls.flatMap((call) => this.#registerCalls(key, call))
      if (!isLinearizable(history))
        throw this.broken(`the calls of ${key} fit no order:\n  ${history.map(({ words }) => words).join('\n  ')}`)
    }
  }

  #begin({ name }: SimNode, key: string, change: Change | undefined): Call {
    const call = { node: name, change, begin: ++this.#events, beginMs: this.scene.world.nowMs }
    getOrInsert(this.#byKey, key, () => []).push(call)
    return call
  }

  #end(id: string, outcome: Outcome, entry?: Entry): void {
    const call = this.#open.get(id)
    if (call !== undefined)
      call.end = { at: ++this.#events, atMs: this.scene.world.nowMs, outcome, found: textOf(entry) }
  }

  #named({ name, host }: SimNode, change: ElectionChange): void {
    if (change.kind === 'incoming') this.#successors.add(change.founding)
    const { founding = 0, holders = [] } = host?.replica.election.seats ?? {}
    if (founding === 0 || this.#voters.has(founding) || this.#successors.has(founding)) return
    const voters = holders.map(({ node }) => node).join(', ')
    const other = [...this.#voters.values()].find((former) => former !== voters)
    if (other !== undefined && this.#byKey.size > 0)
      throw this.broken(`${name} knows the voters ${voters}, and another node ${other}`)
    this.#voters.set(founding, voters)
  }

  #registerCalls(key: string, { node, change, begin, beginMs, end }: Call): readonly RegisterCall[] {
    const { ledger } = this.scene
    const call = (words: string, fits: RegisterCall['fits'], writes?: string, isSure = true): RegisterCall => {
      const ended = isSure ? end : undefined
      const times = `${beginMs.toFixed(1)} to ${ended?.atMs.toFixed(1) ?? '?'} ms`
      return { words: `${times}, ${node}: ${words}`, begin, end: ended?.at, fits, writes }
    }
    if (end?.outcome === 'failed') return []
    if (change === undefined)
      return end === undefined ? [] : [call(`reads "${end.found}"`, (value) => value === end.found)]
    const { ifVersion } = change
    // A value may get a new version, so a condition on a version may fail for any value.
    if (end?.outcome === 'changed')
      return ifVersion === null ? [call('finds a value', (value) => value !== NO_VALUE)] : []
    const written = textOf(change)
    if (end === undefined && !ledger.writesOf(key).some((write) => textOf(write) === written)) return []
    const expected =
      ifVersion === undefined ? undefined : textOf(ifVersion === null ? undefined : ledger.writeAt(ifVersion))
    const words = `writes "${written}"${expected === undefined ? '' : ` over "${expected}"`}`
    const write = call(words, (value) => (expected ?? value) === value, written)
    if (change.kind !== 'put' || change.ttlMs === undefined) return [write]
    return [write, call(`"${written}" expires`, (value) => value === written, NO_VALUE, false)]
  }
}

function textOf(write: Entry | Change | undefined): string {
  return write !== undefined && 'value' in write ? Buffer.from(write.value ?? []).toString() : NO_VALUE
}
