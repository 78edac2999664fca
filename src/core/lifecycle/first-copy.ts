/**
 * The copy that a joining node has begun to receive. It proves that the cluster has data, so if the link breaks, the node
 * must not mistake its empty store, or that of another new node, for the state of the cluster. Before the first piece, and
 * after a restart, that proof is missing, so a node without data assumes that an unfamiliar member has some.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { Member } from '../membership/member-table.ts'
import type { Version } from '../model/entry.ts'
import { birthOf, type OriginId } from '../model/origin.ts'
import type { AntiEntropy } from '../sync/anti-entropy.ts'

interface Unfinished {
  readonly source: string
  /** The first write that has arrived. */
  readonly version: Version
  /** The members that had already joined, and can therefore replace the source. */
  readonly established: readonly string[]
}

export class FirstCopy {
  readonly #context: ReplicaContext
  readonly #antiEntropy: AntiEntropy
  /** The members whose addresses have refused a connection. */
  readonly #exited = new Set<string>()
  /** The runs of this process. The writes of earlier runs under the same name can only have come from a member. */
  readonly #ownRuns = new Set<OriginId>()
  #unfinished: Unfinished | undefined
  #startedEmpty = false

  constructor(context: ReplicaContext, antiEntropy: AntiEntropy) {
    this.#context = context
    this.#antiEntropy = antiEntropy
  }

  /** The member that has sent a part of the data, until the node has all of it. */
  get source(): string | undefined {
    return this.#unfinished?.source
  }

  /** Whether the node started empty, and has not received any write from another node since. */
  get isMissing(): boolean {
    if (!this.#startedEmpty) return false
    const { latestWrites } = this.#context.state.coverage
    for (const [author] of latestWrites) if (!this.#ownRuns.has(author)) return false
    return true
  }

  /** Whether this member may have the data that the node has not copied yet. */
  isExpectedFrom({ name, heartbeat: { origin } }: Member): boolean {
    if (name === this.source) return true
    if (!this.isMissing || this.#exited.has(name)) return false
    // A completed copy advances the version vector for its source, even in a cluster without data.
    return this.#context.state.coverage.versionVector.get(origin) <= birthOf(origin)
  }

  /** Called once the log has been replayed. */
  start(): void {
    const { state, options } = this.#context
    this.#startedEmpty = options.hasSeeds && state.coverage.latestWrites.size === 0
  }

  /** Called after each step until the node is ready. */
  update(): void {
    this.#ownRuns.add(this.#context.run.origin)
    if (this.#unfinished !== undefined && this.#isFinished(this.#unfinished)) this.#unfinished = undefined
    if (this.#context.run.isJoining) this.#unfinished ??= this.#inProgress()
  }

  /** The member no longer runs, so waiting would not save its data. */
  abandon(name: string): void {
    this.#exited.add(name)
    if (name === this.source) this.#unfinished = undefined
  }

  #isFinished({ version, established }: Unfinished): boolean {
    const { versionVector } = this.#context.state.coverage
    if (versionVector.covers(version)) return true
    // A member that started alone after its own copy was cut off has never heard from the author.
    const knowsAuthor = versionVector.get(version.origin) > birthOf(version.origin)
    return knowsAuthor && established.some((name) => this.#antiEntropy.compared.has(name))
  }

  #inProgress(): Unfinished | undefined {
    const source = this.#antiEntropy.pullSource
    const first = this.#antiEntropy.staged?.entries.next({ next: 0 })
    if (source === undefined || first === undefined) return undefined
    const members = [...this.#context.membership.members.values()]
    const established = members.filter(({ heartbeat }) => !heartbeat.joining).map(({ name }) => name)
    return { source, version: { time: first.time, origin: first.origin }, established }
  }
}
