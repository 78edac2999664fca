/**
 * Part of I19: when a node becomes ready, it has the writes that its peers had at its start. If the faults of the plan
 * delay no message for long, it also has all but the latest writes of its peers, and of their peers. A new node with a
 * wrong secret is not ready, even if it reaches another one with the same secret.
 */

import type { VectorEntries } from '../../../src/core/model/version-vector.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { sharesWrongSecret } from '../../oracle/wrong-secret.ts'
import { isOperation, type Step } from '../../plan/plan.ts'

/** The number of recent samples whose writes a ready node may lack. Samples are one second apart. */
const RECENT_SAMPLES = 6
/** The same for an author that is still writing: a busy member may lag by ten seconds more. */
const BUSY_SAMPLES = RECENT_SAMPLES + 10
/** On a slower link, heartbeats wait too long behind the data. */
const BYTES_PER_SECOND_MIN = 4_000
const PROMPT_FAULTS: ReadonlySet<string> = new Set(['join', 'crash', 'fullDisk', 'partition'])

/** The writes and links of each serving process at one moment. */
type Sample = ReadonlyMap<Replica, { readonly writes: VectorEntries; readonly peers: readonly string[] }>

export class ReadyNodes {
  readonly #scene: Scene
  readonly #isPrompt: boolean
  readonly #hasPartitions: boolean
  /** For each node that is not ready yet, the cluster at its start. */
  readonly #atStart = new Map<SimNode, Sample>()
  #recent: readonly Sample[] = []
  #sampledSecond = -1

  constructor(scene: Scene) {
    this.#scene = scene
    this.#isPrompt = scene.plan.steps.every(isPrompt)
    this.#hasPartitions = scene.plan.steps.some(({ kind }) => kind === 'partition')
  }

  started(node: SimNode): void {
    this.#atStart.set(node, this.#sample())
  }

  sample(): void {
    // While the nodes converge, checkers are called more often.
    const second = Math.floor(this.#scene.world.nowMs / 1_000)
    if (!this.#isPrompt || second === this.#sampledSecond) return
    this.#sampledSecond = second
    this.#recent = [...this.#recent, this.#sample()].slice(-BUSY_SAMPLES)
  }

  /** Checks a node in the first step in which it is ready. Returns the finding, if any. */
  checkReady(node: SimNode, replica: Replica): string | undefined {
    const atStart = this.#atStart.get(node)
    if (atStart === undefined) return undefined
    this.#atStart.delete(node)
    if (sharesWrongSecret(node, this.#scene))
      return `${node.name} is ready, although it has a wrong secret and started empty`
    for (const { node: other, replica: peer } of serving(this.#scene.nodes)) {
      const known = replica.members.get(other.name)?.heartbeat
      // The link under this name may lead to a duplicate node.
      if (known?.origin !== peer.origin || this.#scene.duplicatedNames.has(other.name)) continue
      // The rule `exhausted`: nodes that lack the memory for each other's data would wait for ever.
      const haveBothRestarted = node.starts > 1 && other.starts > 1
      if (haveBothRestarted && replica.memory.lacksRoomFor(other.name)) continue
      const early = replica.linked.has(other.name) ? (atStart.get(peer)?.writes ?? []) : []
      const due = [...early, ...this.#olderWritesOf(peer, replica)]
      const lacked = due.find(([origin, time]) => replica.coverage.versionVector.get(origin) < time)
      if (lacked !== undefined)
        return `${node.name} is ready, but lacks the write of ${lacked.join(' at ')}, which ${other.name} has`
    }
    return undefined
  }

  #olderWritesOf(peer: Replica, replica: Replica): VectorEntries {
    const older = this.#recent.at(-RECENT_SAMPLES)?.get(peer)
    if (older === undefined) return []
    if (replica.linked.has(peer.options.name)) return older.writes.flatMap((write) => this.#dueOf(write, peer))
    const hasStayedLinked = (name: string): boolean =>
      peer.linked.has(name) &&
      this.#recent.slice(-RECENT_SAMPLES).every((sample) => sample.get(peer)?.peers.includes(name))
    const isKnownThroughPeer = older.peers.some((name) => replica.linked.has(name) && hasStayedLinked(name))
    if (!isKnownThroughPeer) return []
    // Without a way to link to a member, a node learns only of that member's own writes, from its heartbeats.
    const canLink = !this.#hasPartitions && replica.membership.topology.isMesh
    return canLink ? older.writes : older.writes.filter(([origin]) => origin === peer.origin)
  }

  /** Of an author that is still writing, only an even older write is due. */
  #dueOf([origin, time]: VectorEntries[number], peer: Replica): VectorEntries {
    const writesOf = (sample: Sample | undefined): VectorEntries =>
      sample?.get(peer)?.writes.filter(([author]) => author === origin) ?? []
    const latestTime = peer.coverage.latestWrites.get(origin)
    const isWriting = writesOf(this.#recent.at(-2)).some(([, earlierTime]) => earlierTime < latestTime)
    return isWriting ? writesOf(this.#recent.at(-BUSY_SAMPLES)) : [[origin, time]]
  }

  #sample(): Sample {
    return new Map(
      [...serving(this.#scene.nodes)].map(({ replica }) => [
        replica,
        { writes: replica.coverage.latestWrites.toEntries(), peers: [...replica.linked] },
      ]),
    )
  }
}

function isPrompt(step: Step): boolean {
  if (step.kind === 'bandwidth') return step.bytesPerSecond >= BYTES_PER_SECOND_MIN
  return isOperation(step) || PROMPT_FAULTS.has(step.kind)
}
