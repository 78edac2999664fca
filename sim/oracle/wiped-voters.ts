/** Detects when a user's program has erased a majority of the voters, so that only an operator can restore the quorum. */

import type { SimNode } from '../cluster/sim-node.ts'
import { isShop } from '../network/sites.ts'
import { isOperation, type Plan } from '../plan/plan.ts'
import { type Scene, serving } from './checker.ts'
import { linkDelayMsMax } from './line-delays.ts'

/** A fault may prevent the hand-over of a node that stops less than this before or after it. */
const SETTLE_MS = 30_000
/** Over a longer line, two voters can compete for the same change until the time limit of a shutdown has passed. */
const LINE_DELAY_MS_MAX = 50

export class WipedVoters {
  readonly #scene: Pick<Scene, 'plan' | 'nodes' | 'world'>
  readonly #wiped = new Set<string>()
  /** Whether every removed node had to hand over its seat, undisturbed by faults. Such stops never cost the quorum. */
  #isOrderly = true
  #activeFaults = 0
  #healedMs = Number.NEGATIVE_INFINITY
  #stoppedMs = Number.NEGATIVE_INFINITY

  constructor(scene: Pick<Scene, 'plan' | 'nodes' | 'world'>) {
    this.#scene = scene
  }

  get isQuorumLost(): boolean {
    if (this.#isOrderly) return false
    return [...serving(this.#scene.nodes)].some(({ replica }) => {
      const { holders } = replica.voting.election.seats
      const wiped = holders.filter(({ node }) => this.#wiped.has(node))
      const unable = holders.filter(({ node }) => this.#wiped.has(node) || this.#isRecovering(node))
      return wiped.length > 0 && unable.length >= holders.length / 2
    })
  }

  /** A voter that has restarted may need all other voters to recover its promises. */
  #isRecovering(name: string): boolean {
    return [...serving(this.#scene.nodes)].some(
      ({ node, replica }) =>
        node.name === name && replica.voting.election.votingIncarnation(node.clock.monoMs()) === undefined,
    )
  }

  has(name: string): boolean {
    return this.#wiped.has(name)
  }

  /** The program has caused a fault, which may prevent a hand-over. */
  noteFault(): void {
    this.#activeFaults++
    this.#isOrderly &&= this.#isLongAgo(this.#stoppedMs)
  }

  noteHealed(): void {
    this.#activeFaults--
    this.#healedMs = this.#scene.world.nowMs
  }

  /** If the node has no disk, call `noteKill` too. */
  noteCrash({ name }: SimNode): void {
    this.#isOrderly &&= !this.#votesBesideWipedSeat(name)
  }

  noteKill(node: SimNode): void {
    this.#isOrderly = false
    this.#add(node)
  }

  /** Call it before the shutdown begins. */
  noteStop(node: SimNode): void {
    this.#isOrderly &&= this.#activeFaults === 0 && this.#isLongAgo(this.#healedMs) && this.#mustHandOver(node)
    this.#stoppedMs = this.#scene.world.nowMs
    this.#add(node)
  }

  /** While a removed node keeps its seat, a voter that crashes may never vote again. */
  #votesBesideWipedSeat(name: string): boolean {
    const holders = [...serving(this.#scene.nodes)].flatMap(({ replica }) => replica.voting.election.seats.holders)
    return holders.some(({ node }) => node === name) && holders.some(({ node }) => this.#wiped.has(node))
  }

  #isLongAgo(atMs: number): boolean {
    return this.#scene.world.nowMs - atMs >= SETTLE_MS
  }

  /** A node that votes again has recovered its promises, so its loss does not add to this one. */
  #add({ name }: SimNode): void {
    for (const { node, replica } of serving(this.#scene.nodes))
      if (replica.voting.election.votingIncarnation(node.clock.monoMs()) !== undefined) this.#wiped.delete(node.name)
    this.#wiped.add(name)
  }

  #mustHandOver({ name, host, isDiskless }: SimNode): boolean {
    const { plan, nodes } = this.#scene
    const isCalm = isFastMesh(plan) && plan.steps.every(isOperation) && nodes.every((node) => node.isServing)
    if (!isCalm || host === undefined) return false
    const { seats, hasMovableSeat } = host.replica.voting.election
    if (seats.holders.every(({ node }) => node !== name)) return true
    // A voter with a disk expects to return, and does not give its seat to a node without one.
    return hasMovableSeat && (isDiskless || nodes.every((node) => !node.isDiskless))
  }
}

/** Whether every node can take a seat over a line that is short, and that no program can saturate. */
function isFastMesh(plan: Plan): boolean {
  const { sites } = plan
  if (sites === undefined) return true
  const hasShop = sites.some(({ nodes }) => nodes.some((name) => isShop(sites, name)))
  const hasNarrowLine = sites.some(({ bytesPerSecond }) => bytesPerSecond !== undefined)
  const lineDelayMs = linkDelayMsMax(plan, 0) - linkDelayMsMax({ ...plan, sites: [] }, 0)
  return !hasShop && !hasNarrowLine && lineDelayMs <= LINE_DELAY_MS_MAX
}
