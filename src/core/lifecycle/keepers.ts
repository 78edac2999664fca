/**
 * Finds a keeper for a leaving node: a member with a data folder that has confirmed the hand-over, and was not leaving
 * when it did. If the keeper leaves later, it needs a keeper of its own. Each link of such a chain began its leave after
 * the previous one, so the chain cannot be a cycle, and ends at a disk that stays.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { firstFew } from '../election/base/advice.ts'
import type { Election } from '../election/election.ts'
import type { Refusal } from '../errors.ts'
import { isDialOnly, isPresent, type Member } from '../membership/member-table.ts'
import type { StoppingRuns } from '../membership/stopping-runs.ts'
import type { VolatileRuns } from '../membership/volatile-runs.ts'
import { PREVIOUS_RELEASE } from '../protocol/release.ts'
import type { Now } from '../protocol/step.ts'
import type { HandOver } from './hand-over.ts'

/** How long a node looks for a keeper while every linked member with a data folder is leaving too, or there is none. */
const SEARCH_MS = 10_000
/** A node of the previous release does not say that it is leaving, but forgets its run within this time of a hand-over. */
const PREVIOUS_RELEASE_MS = 1_500

/** The refusal for the only member with a data folder. */
export function lastFolderRefusal(name: string): Refusal {
  const reason = `no other member has a data folder, so ${name} has the last copy on disk: add a member with a data folder first, or stop the nodes to end the cluster`
  return { code: 'ERR_NOT_ALLOWED', reason }
}

export interface KeeperParts {
  readonly handOver: HandOver
  readonly election: Election
  readonly stoppingRuns: StoppingRuns
  readonly volatileRuns: VolatileRuns
}

export class Keepers {
  readonly #context: ReplicaContext
  readonly #parts: KeeperParts
  /** When the current leave began, or last had a linked candidate that might stay, monotonic ms. */
  #searchSinceMs = 0
  /** When `hasKeeper` first found only keepers of the previous release, monotonic ms. */
  #previousSinceMs: number | undefined

  constructor(context: ReplicaContext, parts: KeeperParts) {
    this.#context = context
    this.#parts = parts
  }

  /** Whether this node has a data folder, and all other members, of which there is at least one, have none. */
  get hasLastDataDir(): boolean {
    return this.#hasOwnFolder && this.#context.membership.members.size > 0 && this.#withFolder.length === 0
  }

  /** Why no member can become the keeper; `undefined` if one may, or if none is needed. */
  get refusal(): Refusal | undefined {
    if (!this.#needsKeeper || this.#candidates.length > 0) return undefined
    return this.hasLastDataDir ? lastFolderRefusal(this.#context.options.name) : this.#unavailable
  }

  begin({ monoMs }: Now): void {
    this.#searchSinceMs = monoMs
    this.#previousSinceMs = undefined
  }

  /** Called at each tick of the hand-over. Dials members if necessary, and returns a refusal when it gives up. */
  search(now: Now): Refusal | undefined {
    const { refusal } = this
    if (refusal !== undefined || !this.#needsKeeper) return refusal
    if (this.#linkedAndStaying(now).length > 0) {
      this.#searchSinceMs = now.monoMs
      return undefined
    }
    const unlinked = this.#staying(now)
    const mustYield = unlinked.length === 0 && this.#isFirstOfLeavers
    if (mustYield || now.monoMs - this.#searchSinceMs >= SEARCH_MS) return this.#unavailable
    this.#parts.handOver.dialSome(unlinked)
    return undefined
  }

  /** The rule `keeper`. Called once nothing else delays the hand-over. */
  hasKeeper(now: Now): boolean {
    if (!this.#needsKeeper) return true
    const keepers = this.#linkedAndStaying(now).filter((name) => this.#parts.handOver.isConfirmedBy(name))
    if (keepers.length === 0) return false
    if (!keepers.every((name) => this.#runsPreviousRelease(name))) return true
    this.#previousSinceMs ??= now.monoMs
    return now.monoMs - this.#previousSinceMs >= PREVIOUS_RELEASE_MS
  }

  /** A node without a folder relies only on what it has seen, or a killed pod would keep all others from leaving. */
  get #needsKeeper(): boolean {
    return this.#hasOwnFolder || this.#withFolder.some((member) => this.#context.metMembers.isCurrent(member))
  }

  get #hasOwnFolder(): boolean {
    return this.#context.options.isVolatile !== true
  }

  /** The members that have a data folder, or may have one because this node has not met them. */
  get #withFolder(): readonly Member[] {
    return [...this.#context.membership.members.values()].filter((member) => !this.#parts.volatileRuns.hasRunOf(member))
  }

  /** Those of them that are running, and that have a link or can be dialled. */
  get #candidates(): readonly string[] {
    const isRunning = (member: Member): boolean => isPresent(member.status) && !this.#parts.stoppingRuns.has(member)
    const canLink = ({ name, heartbeat }: Member): boolean => this.#context.linked.has(name) || !isDialOnly(heartbeat)
    return this.#withFolder.filter((member) => isRunning(member) && canLink(member)).map(({ name }) => name)
  }

  /** The candidates that have not said that they are leaving. */
  #staying(now: Now): readonly string[] {
    const { handOver, election } = this.#parts
    const isLeaving = (name: string): boolean =>
      this.#runsPreviousRelease(name) ? election.isRetiring(name, now) : handOver.isLeaving(name)
    return this.#candidates.filter((name) => !isLeaving(name))
  }

  /** Only the hello of a linked process proves that it has a data folder. */
  #linkedAndStaying(now: Now): readonly string[] {
    const { handOver, volatileRuns } = this.#parts
    const peers = handOver.peers().filter((peer) => !volatileRuns.has(peer))
    return this.#staying(now).filter((name) => peers.includes(name))
  }

  /** If all disks are leaving, the first by name stays for the others. A node of the previous release would not. */
  get #isFirstOfLeavers(): boolean {
    const mayYield = this.#candidates.filter((name) => !this.#runsPreviousRelease(name))
    return this.#hasOwnFolder && mayYield.every((name) => this.#context.options.name < name)
  }

  #runsPreviousRelease(name: string): boolean {
    return this.#context.metMembers.releaseOf(name) === PREVIOUS_RELEASE
  }

  get #unavailable(): Refusal {
    const names = firstFew(this.#withFolder.map(({ name }) => name)) || 'none remains'
    const reason = `this node needs a staying member with a data folder to take over, but the others are leaving, stopped or unreachable: ${names}`
    return { code: 'ERR_UNREACHABLE', reason }
  }
}
