/**
 * I35: the lists of voters. Each epoch has one list. Voters that an operator has named stay, and automatic ones end up
 * on running members without the option `dialOnly`: three if there are three, with disks and in different zones as far as possible. New nodes that their
 * cluster rejects have no voters.
 */

import type { Seats } from '../../../src/core/protocol/election-message.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { siteOf } from '../../network/sites.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { votersWithoutPromises } from '../../oracle/lost-promises.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { sharesWrongSecret } from '../../oracle/wrong-secret.ts'

/** The voters that a command requests. Demands are compared by identity, so each command has its own object. */
type Demand = { readonly kind: 'automatic' } | { readonly kind: 'fixed'; readonly nodes: readonly string[] }

interface OpenCommand {
  readonly demand: Demand
  /** The demands of concurrent commands. */
  readonly rivals: Demand[]
}

export class VoterLists extends SceneChecker implements Checker {
  readonly id = 'I35'
  readonly rule = 'automatic voters follow the membership, and voters that an operator has named stay'
  readonly needsWholeCluster = true
  readonly handles: Handles = {
    inputs: ['nameVoters', 'autoVoters', 'replaceVoter'],
    effects: ['election', 'done', 'refuse'],
  }
  /** The nodes that `voters replace` named as replacements. That command changes the list within an epoch. */
  readonly #replacements = new Set<string>()
  /** Epoch → its voters, by seat. */
  readonly #lists = new Map<number, readonly string[]>()
  /** The commands in progress, keyed by process and operation number. */
  readonly #open = new Map<string, OpenCommand>()
  /** The demand of the latest command that succeeded, and those of all commands that may have taken effect since. */
  #possible: readonly Demand[] = [
    this.scene.plan.voters === undefined ? { kind: 'automatic' } : { kind: 'fixed', nodes: this.scene.plan.voters },
  ]

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const idOf = (op: number): string => `${node.name} ${node.starts} ${op}`
    if (input.kind === 'nameVoters') this.#begin(idOf(input.op), { kind: 'fixed', nodes: input.nodes })
    else if (input.kind === 'autoVoters') this.#begin(idOf(input.op), { kind: 'automatic' })
    else if (input.kind === 'replaceVoter') this.#replacements.add(input.next)
    for (const effect of effects) {
      if (effect.kind === 'done') this.#end(idOf(effect.op), 'done')
      else if (effect.kind === 'refuse') this.#end(idOf(effect.op), effect.maybeApplied ? 'maybe' : 'refused')
      else if (effect.kind === 'append' && effect.record.kind === 'election' && effect.record.change.kind === 'seats')
        this.#checkList(node, effect.record.change.seats)
    }
  }

  /** A cluster that has lost every copy of its voter list begins again with automatic voters. */
  diskReplaced(emptied: SimNode): void {
    if (this.#lists.size === 0 || this.scene.plan.voters !== undefined) return
    const mayKnowVoters = ({ host, isServing, isDiskless }: SimNode): boolean =>
      host?.hasVoters === true || (!isServing && !isDiskless)
    if (this.scene.nodes.some((node) => node !== emptied && mayKnowVoters(node))) return
    this.#possible = [...this.#possible, { kind: 'automatic' }]
  }

  isWaiting(): boolean {
    // While all nodes restart, none of them shows whether the voters still have to move.
    const isUnknown = this.#lists.size > 0 && !this.scene.nodes.some(({ isServing }) => isServing)
    // A node that is still leaving will change the voters, and again when it returns.
    const isLeaving = [...this.scene.history.openCommands].some(({ kind }) => kind === 'leave')
    const willChange = this.#lists.size > 0 && isLeaving
    // An interrupted change may already be decided, and is then finished before the voters can follow the members again.
    const isFrozen = [...serving(this.scene.nodes)].some(({ replica }) => !replica.voting.election.mayGrant)
    return isUnknown || willChange || isFrozen || this.#findMismatch() !== undefined
  }

  finish(): void {
    const trouble = this.#findMismatch()
    if (trouble !== undefined) throw this.broken(trouble)
  }

  #begin(id: string, demand: Demand): void {
    const others = [...this.#open.values()]
    for (const { rivals } of others) rivals.push(demand)
    this.#open.set(id, { demand, rivals: others.map((other) => other.demand) })
    this.#possible = [...this.#possible, demand]
  }

  #end(id: string, outcome: 'done' | 'maybe' | 'refused'): void {
    const command = this.#open.get(id)
    if (command === undefined) return
    this.#open.delete(id)
    const { demand, rivals } = command
    if (outcome === 'done') this.#possible = [demand, ...this.#possible.filter((other) => rivals.includes(other))]
    else if (outcome === 'refused') this.#possible = this.#possible.filter((other) => other !== demand)
  }

  #checkList(node: SimNode, { epoch, holders }: Seats): void {
    const { name } = node
    const voters = holders.map((holder) => holder.node)
    if (sharesWrongSecret(node, this.scene))
      throw this.broken(`${name} has the voters ${voters.join(', ')}, although it has a wrong secret and started empty`)
    const known = this.#lists.getOrInsertComputed(epoch, () => voters)
    if (`${known}` === `${voters}`) return
    const isExplained = (voter: string, seat: number): boolean => voter === known[seat] || this.#replacements.has(voter)
    if (this.isExempt('votersReplacedByOperator', voters.length === known.length && voters.every(isExplained))) return
    throw this.broken(
      `${name} knows ${voters.join(', ')} as the voters of an epoch, and another node ${known.join(', ')}`,
    )
  }

  /** Why the current voters satisfy none of the possible demands. */
  #findMismatch(): string | undefined {
    if (this.#lists.size === 0) return undefined
    for (const { node, replica } of serving(this.scene.nodes)) {
      const voters = replica.voting.election.seats.holders.map((holder) => holder.node)
      const troubles = this.#possible.map((demand) => this.#mismatchOf(voters, demand))
      if (troubles.includes(undefined)) continue
      if (this.isExempt('votersWithLostDisks', this.scene.hasProgramWipedQuorum)) continue
      const hasReplacement = voters.some((voter) => this.#replacements.has(voter))
      if (this.isExempt('votersReplacedByOperator', hasReplacement)) continue
      return `${node.name} knows the voters ${voters.join(', ')}, ${troubles[0]}`
    }
    return undefined
  }

  #mismatchOf(voters: readonly string[], demand: Demand): string | undefined {
    if (demand.kind === 'automatic') return this.#mismatchOfAutomatic(voters)
    const isSame = `${voters.toSorted()}` === `${demand.nodes.toSorted()}`
    return isSame ? undefined : `but an operator has named ${demand.nodes.join(', ')}`
  }

  /** A single voter that has lost its disk cannot vote for its successors, and waits for an operator. */
  #hasLostItsPromises([voter = '']: readonly string[]): boolean {
    return this.isExempt('votersWithLostDisks', votersWithoutPromises(this.scene).includes(voter))
  }

  #mismatchOfAutomatic(names: readonly string[]): string | undefined {
    const nodes = this.scene.nodes.filter(({ name }) => siteOf(this.scene.plan.sites, name)?.dialOnly !== true)
    const voters = nodes.filter(({ name }) => names.includes(name))
    if (voters.length < names.length) return 'and one of them is gone, or has the option dialOnly'
    const withDisks = nodes.filter(({ isDiskless }) => !isDiskless)
    const disks = voters.filter(({ isDiskless }) => !isDiskless).length
    // A single voter with a disk grows to three only if they all have disks.
    const mayGrow = disks === 0 ? nodes.length >= 3 : withDisks.length >= 3
    if (voters.length === 1 && mayGrow && this.#hasLostItsPromises(names)) return undefined
    if (voters.length > 3 || (voters.length === 1 && mayGrow)) return `among ${nodes.length} members`
    if (disks < Math.min(voters.length, withDisks.length)) return 'although more members have disks'
    const peers = withDisks.length >= 3 ? withDisks : withDisks.length === 0 ? nodes : []
    const zonesOf = (some: readonly SimNode[]): number => new Set(some.map(({ zone }) => zone)).size
    return zonesOf(voters) < Math.min(voters.length, zonesOf(peers)) ? 'although members run in more zones' : undefined
  }
}
