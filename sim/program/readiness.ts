/** The states of a cluster for which a program waits: its nodes are linked, have voters, or have the same data. */

import { HearsayError } from '../../src/core/errors.ts'
import { haveConverged, notConverged } from '../../src/local/test-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { isShop } from '../network/sites.ts'
import { type Scene, serving } from '../oracle/checker.ts'

const POLL_MS = 10
/** The set-up ends after this time, even if a fault keeps it from succeeding. */
const SET_UP_MS_MAX = 30_000

type Sleep = (ms: number) => Promise<void>

/** Whether all running nodes serve, and are in contact wherever the network allows it. */
export function areLinked({ nodes, network, plan }: Scene): boolean {
  const running = nodes.filter(isRunning)
  const canLink = (a: string, b: string): boolean =>
    a !== b && !network.isShut(a, b) && !(isShop(plan.sites, a) && isShop(plan.sites, b))
  return running.every(({ name, host, isServing }) => {
    if (host === undefined || !isServing) return false
    const { members, linked, membership } = host.replica
    const { isMesh } = membership.topology
    const isInContact = (peer: string): boolean =>
      members.get(peer)?.status === 'alive' && (!isMesh || linked.has(peer))
    return running.every((peer) => !canLink(name, peer.name) || isInContact(peer.name))
  })
}

/** Whether each voter votes, if it reaches all others. After a crash, it may need them to recover its promises. */
export function haveVotersRecovered({ nodes, network }: Scene): boolean {
  const running = nodes.filter(isRunning)
  return [...serving(running)].every(({ node, replica }) => {
    const { election } = replica.voting
    const voters = election.seats.holders.map((holder) => holder.node)
    const isReached = (voter: string): boolean =>
      voter === node.name || (running.some(({ name }) => name === voter) && !network.isShut(node.name, voter))
    const canRecover = voters.includes(node.name) && voters.every(isReached)
    return !canRecover || election.votingIncarnation(node.clock.monoMs()) !== undefined
  })
}

/** Prepares a new cluster as `startCluster` does: waits for its links, and lets it select automatic voters. */
export async function setUp(scene: Scene, sleep: Sleep): Promise<void> {
  const { world, nodes } = scene
  const untilMs = world.nowMs + SET_UP_MS_MAX
  let isAsking = false
  while (!haveVoters(nodes) && world.nowMs < untilMs) {
    const host = nodes.find(isRunning)?.host
    if (host?.hasVoters === false && !isAsking && areLinked(scene)) {
      isAsking = true
      host.command({ kind: 'autoVoters' }, () => {
        isAsking = false
      })
    }
    await sleep(POLL_MS)
  }
}

/** Implements `converged` of a `TestCluster`. */
export async function untilConverged({ nodes, network, world }: Scene, timeoutMs: number, sleep: Sleep): Promise<void> {
  const untilMs = world.nowMs + timeoutMs
  for (;;) {
    const contents = nodes.filter(isRunning).map(({ name, host, isServing }) => ({
      name,
      fingerprint: isServing ? host?.replica.store.fingerprint() : undefined,
      isSaving: host?.unsavedBytes !== 0,
    }))
    if (contents.length === 0) throw new HearsayError('ERR_UNREACHABLE', 'no node is running')
    if (haveConverged(contents)) return
    if (world.nowMs >= untilMs) {
      const isPartitioned = contents.some(({ name }) => network.isAnyCut(name))
      throw notConverged(contents, timeoutMs, isPartitioned)
    }
    await sleep(POLL_MS)
  }
}

/** Includes a node that is still starting, but none that the program is stopping. */
function isRunning({ host, isPaused, isKeptDown }: SimNode): boolean {
  return host !== undefined && !isPaused && !isKeptDown
}

/** Whether every node knows the voters, and each of those votes. */
function haveVoters(nodes: readonly SimNode[]): boolean {
  return [...serving(nodes)].every(({ node, replica }) => {
    const { election } = replica.voting
    const isVoter = election.seats.holders.some((holder) => holder.node === node.name)
    return isVoter ? election.votingIncarnation(node.clock.monoMs()) !== undefined : election.hasVoters
  })
}
