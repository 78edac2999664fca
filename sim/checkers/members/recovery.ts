/**
 * I45: once the faults have stopped, the cluster needs no operator. The members are exactly those that the manual
 * promises, and each node serves one call of every kind. For most runs, these calls are the first use of some feature.
 */

import type { HearsayError } from '../../../src/core/errors.ts'
import { MESH_MAX } from '../../../src/core/membership/topology.ts'
import { SMALL_LIMITS } from '../../cluster/sim-limits.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { anyOf } from '../../faults/family/draw.ts'
import { serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { CALL_MS, LAST_CALLS, type LastCall } from './last-calls.ts'

const POLL_MS = 100
/** Enough for a node to link to all members. */
const RETRY_MS = 2_000
/** Agreed calls may pause for `maxClockSkewMs` and a few seconds after a voter has believed a clock that was far ahead. */
const PAUSE_MS = 65_000
/** The share of runs that end with the shutdown of a node. */
const STOPPED_SHARE = 0.25
/** Peers wait three seconds for the restart of a node without a disk, and act at their next heartbeat. */
const FORGOTTEN_WITHIN_MS = 5_000
/** The staleness of a healthy cluster is about a second. A member whose clock is behind adds one or two. */
const STALENESS_MS_MAX = 5_000

export class Recovery extends SceneChecker {
  readonly id = 'I45'
  readonly rule =
    'after the last fault, and without an operator, the members are right and each node serves every kind of call';

  *probe(): Generator<number, void> {
    yield* this.#until(() => this.#wrongMembership() ?? this.#wrongStaleness())
    const rng = this.scene.world.rng('last calls')
    const calls = LAST_CALLS.filter(({ needsVoters }) => !needsVoters || !this.scene.mayVotersBeStuck)
    // The first merged value also enables touches, so a touch is a first use only if it comes first.
    const first = rng() < 0.5 ? calls.filter(({ name }) => name === 'a touch') : []
    yield* this.#serve(first)
    yield* this.#serve(calls.filter((call) => !first.includes(call)))
    if (rng() < STOPPED_SHARE) yield* this.#stopOne(anyOf(rng, this.scene.nodes))
  }

  /** Makes these calls on all nodes concurrently. */
  *#serve(calls: readonly LastCall[]): Generator<number, void> {
    const { nodes, world } = this.scene
    const pending = new Set<string>()
    const failures: string[] = []
    // Beyond a full mesh, a node refuses the cluster's first touch or merged value once, while it links to all members.
    const isLinking = nodes.length > MESH_MAX
    for (const node of nodes) {
      for (const call of calls) {
        const what = `${call.name} on ${node.name}`
        pending.add(what)
        this.#make(call, node, isLinking, (failure) => {
          if (pending.delete(what) && failure !== undefined) failures.push(`${what} fails: ${failure}`)
        })
      }
    }
    const untilMs = world.nowMs + 2 * CALL_MS + (this.scene.wasAnyClockFarAhead ? PAUSE_MS : 0)
    while (pending.size > 0 && failures.length === 0 && world.nowMs < untilMs) yield world.nowMs + POLL_MS
    const [failure] = [...failures, ...[...pending].map((what) => `${what} gets no answer`)]
    if (failure !== undefined) throw this.broken(failure)
  }

  /** A node that shuts down cleanly stays a member if it has a disk or is still a voter. Otherwise it is forgotten. */
  *#stopOne(stopping: SimNode): Generator<number, void> {
    const { nodes, world } = this.scene
    stopping.stop(() => {})
    yield* this.#until(() => (stopping.host === undefined ? undefined : `${stopping.name} does not stop`))
    yield world.nowMs + FORGOTTEN_WITHIN_MS
    for (const { node, replica } of serving(nodes)) {
      const isVoter = replica.voting.election.seats.holders.some((holder) => holder.node === stopping.name)
      const isMember = replica.members.get(stopping.name) !== undefined
      if (isMember === (!stopping.isDiskless || isVoter)) continue
      throw this.broken(
        `${node.name} ${isMember ? 'still lists' : 'has forgotten'} ${stopping.name}, which has stopped`,
      )
    }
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

  #make(call: LastCall, node: SimNode, isLinking: boolean, done: (failure: string | undefined) => void): void {
    const { nodes, world, limits } = this.scene
    const peer = nodes[(nodes.indexOf(node) + 1) % nodes.length]?.host
    if (node.host === undefined || peer === undefined) {
      done('a node does not run')
      return
    }
    const retry = (isStillLinking: boolean): void =>
      world.schedule(RETRY_MS, () => this.#make(call, node, isStillLinking, done))
    const end = (failure?: HearsayError | string): void => {
      if (typeof failure !== 'object') done(failure)
      // The calls of many nodes can exceed the small limits of a scenario. A lasting refusal ends as "no answer".
      else if (failure.code === 'ERR_OVERLOADED' && limits === SMALL_LIMITS) retry(isLinking)
      else if (failure.code === 'ERR_NO_MAJORITY' && this.scene.wasAnyClockFarAhead) retry(isLinking)
      else if (failure.code === 'ERR_UNREACHABLE' && isLinking && call.needsAllLinks) retry(false)
      else done(this.#isExcused(failure) ? undefined : `${failure.code}, ${failure.message}`)
    }
    call.make(node.host, `last/${node.name}/${call.name}.`, end, peer)
  }

  #isExcused({ code }: HearsayError): boolean {
    return this.isExempt('refusalAfterWrongClock', code === 'ERR_CLOCK_SKEW' && this.scene.wasAnyClockFarAhead)
  }

  #wrongStaleness(): string | undefined {
    for (const { name, host } of this.scene.nodes) {
      const stalenessMs = host?.reads.stalenessMs() ?? Number.POSITIVE_INFINITY
      if (stalenessMs > STALENESS_MS_MAX) return `${name} refuses reads with maxStaleness: it reports ${stalenessMs} ms`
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
