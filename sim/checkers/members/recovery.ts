/**
 * I45: once the faults have stopped, the cluster needs no operator. The members are exactly those that the manual
 * promises, and each node serves one call of every kind. For most runs, these calls are the first use of some feature.
 */

import type { HearsayError } from '../../../src/core/errors.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { CALL_MS, LAST_CALLS, type LastCall } from './last-calls.ts'

const POLL_MS = 100
/** The staleness of a healthy cluster is about a second. Differences between the clocks add to it. */
const STALENESS_MS_MAX = 5_000

export class Recovery extends SceneChecker {
  readonly id = 'I45'
  readonly rule =
    'after the last fault, and without an operator, the members are right and each node serves every kind of call';

  *probe(): Generator<number, void> {
    const { nodes, world } = this.scene
    yield* this.#until(() => this.#wrongMembership() ?? this.#wrongStaleness())
    const calls = LAST_CALLS.filter(({ needsVoters }) => !needsVoters || !this.scene.mayVotersBeStuck)
    const pending = new Set<string>()
    const failures: string[] = []
    for (const node of nodes) {
      for (const call of calls) {
        const what = `${call.name} on ${node.name}`
        pending.add(what)
        this.#make(call, node, (failure) => {
          if (pending.delete(what) && failure !== undefined) failures.push(`${what} fails: ${failure}`)
        })
      }
    }
    const untilMs = world.nowMs + 2 * CALL_MS
    while (pending.size > 0 && failures.length === 0 && world.nowMs < untilMs) yield world.nowMs + POLL_MS
    const [failure] = [...failures, ...[...pending].map((what) => `${what} gets no answer`)]
    if (failure !== undefined) throw this.broken(failure)
  }

  /** Gives gossip the time to spread the latest change. */
  *#until(finding: () => string | undefined): Generator<number, void> {
    const { world } = this.scene
    const untilMs = world.nowMs + CALL_MS
    for (let found = finding(); found !== undefined; found = finding()) {
      if (world.nowMs >= untilMs) throw this.broken(found)
      yield world.nowMs + POLL_MS
    }
  }

  #make(call: LastCall, { name, host, isServing }: SimNode, done: (failure: string | undefined) => void): void {
    if (host === undefined || !isServing) {
      done('the node does not serve')
      return
    }
    call.make(host, `last/${name}/${call.name}.`, (failure) => {
      if (typeof failure === 'object')
        done(this.#isExcused(failure) ? undefined : `${failure.code}, ${failure.message}`)
      else done(failure)
    })
  }

  #isExcused({ code }: HearsayError): boolean {
    return this.isExempt('refusalAfterWrongClock', code === 'ERR_CLOCK_SKEW' && this.scene.wasAnyClockFarAhead)
  }

  #wrongStaleness(): string | undefined {
    const offsetsMs = this.scene.nodes.map(({ clock }) => clock.offMs)
    const stalenessMsMax = STALENESS_MS_MAX + Math.max(...offsetsMs) - Math.min(...offsetsMs)
    for (const { name, host } of this.scene.nodes) {
      const stalenessMs = host?.reads.stalenessMs() ?? Number.POSITIVE_INFINITY
      if (stalenessMs > stalenessMsMax) return `${name} refuses reads with maxStaleness: it reports ${stalenessMs} ms`
    }
    return undefined
  }

  /** Each node that a plan removes has left, has stopped cleanly without a disk, or was forgotten by an operator. */
  #wrongMembership(): string | undefined {
    const running = [...serving(this.scene.nodes)]
    for (const { node, replica } of running) {
      for (const { node: other, replica: peer } of running) {
        const member = replica.members.get(other.name)
        const isKnown = member?.status === 'alive' && member.heartbeat.origin === peer.origin
        if (other !== node && !isKnown) return `${node.name} does not list the running ${other.name} as alive`
      }
      const absent = [...replica.members.values()].find(({ name }) => !running.some((one) => one.node.name === name))
      if (absent !== undefined) return `${node.name} still lists ${absent.name}, which has ended permanently`
    }
    return undefined
  }
}
