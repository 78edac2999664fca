/**
 * The copy that a joining node has begun to receive. It proves that the cluster has data, so if the link breaks, the node
 * must not mistake its empty store, or that of another new node, for the state of the cluster.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { Version } from '../model/entry.ts'
import { birthOf } from '../model/origin.ts'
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
  #unfinished: Unfinished | undefined

  constructor(context: ReplicaContext, antiEntropy: AntiEntropy) {
    this.#context = context
    this.#antiEntropy = antiEntropy
  }

  /** The member that has sent a part of the data, until the node has all of it. */
  get source(): string | undefined {
    return this.#unfinished?.source
  }

  /** Called after each step until the node is ready. */
  update(): void {
    if (this.#unfinished !== undefined && this.#isFinished(this.#unfinished)) this.#unfinished = undefined
    if (this.#context.run.isJoining) this.#unfinished ??= this.#inProgress()
  }

  /** The source no longer runs, so waiting would not save its data. */
  abandon(): void {
    this.#unfinished = undefined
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
