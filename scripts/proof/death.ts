/**
 * Measures how soon the other nodes detect a killed process, with Serf on the same machine as a peer. Then pauses one
 * node for a long time. No node may consider any other node dead, and the cluster must recover without help.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { ChildNode } from '../bench/remote-node.ts'
import { quantile } from '../bench/rounds.ts'
import { freePorts } from '../support/free-ports.ts'
import { machineMs } from '../support/machine-clock.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { ChildCluster, type Death } from './child-cluster.ts'
import { hasSerf, killSerfAgents } from './serf.ts'

const NODES = 5
const STANDSTILL_MS = 20_000
/** Pause between two kills, ms, because a cluster that has just re-formed still opens links. */
const REST_MS = 2_000
/** Late detections of dead members show within this time, ms. */
const AFTERMATH_MS = 5_000
/** Few rounds, because Serf needs seconds for each detection. */
const SERF_ROUNDS_MAX = 5
const KNOWN_WAIT_MS = 60_000

export async function death(say: Say, scope: Scope, { rounds = 20 }: { rounds?: number }): Promise<void> {
  const hosts = (await freePorts(NODES)).map((port) => ({ address: `127.0.0.1:${port}` }))
  const cluster = await ChildCluster.start(scope, hosts)
  say(`hearsay: ${latencyText(await killOneByOne(cluster, rounds))}`)
  await standStill(say, cluster)
  for (const node of cluster.nodes) await node.kill()
  if (hasSerf()) say(`serf:    ${latencyText(await killSerfAgents(NODES, Math.min(rounds, SERF_ROUNDS_MAX)))}`)
  else say('serf: skipped: serf is not installed (Debian: serf)')
}

/** Returns the time from each kill until each other node detected it, ms. */
async function killOneByOne(cluster: ChildCluster, rounds: number): Promise<readonly number[]> {
  const took: number[] = []
  for (let round = 0; round < rounds; round++) {
    const victim = cluster.nodes[round % NODES] as ChildNode
    const others = cluster.nodes.filter((node) => node !== victim)
    await sleep(REST_MS)
    const killedMs = machineMs()
    await victim.kill()
    let deaths: readonly Death[] = []
    await until(`all nodes detect the end of ${victim.name}`, KNOWN_WAIT_MS, async () => {
      deaths = await cluster.deathsSince(killedMs, others)
      return others.every(({ name }) => deaths.some(({ observer }) => observer === name))
    })
    for (const { observer, member, atMs } of deaths) {
      if (member !== victim.name)
        throw new Error(`${observer} considered ${member} dead when ${victim.name} was killed`)
      took.push(atMs - killedMs)
    }
    await cluster.startNode(round % NODES)
    await until('all nodes are alive again', KNOWN_WAIT_MS, () => cluster.areAlive())
  }
  return took
}

async function standStill(say: Say, cluster: ChildCluster): Promise<void> {
  const still = cluster.nodes.at(-1) as ChildNode
  const others = cluster.nodes.filter((node) => node !== still)
  const pausedMs = machineMs()
  still.pause()
  await sleep(STANDSTILL_MS)
  const isDead = (await cluster.statuses(others)).every(({ members }) => members.dead === 1)
  still.resume()
  const tookMs = await until('all nodes are alive again', KNOWN_WAIT_MS, () => cluster.areAlive())
  await sleep(AFTERMATH_MS)
  const wrong = (await cluster.deathsSince(pausedMs)).filter(({ member }) => member !== still.name)
  for (const { observer, member, atMs } of wrong)
    say(`${observer} considered ${member} dead ${Math.round(atMs - pausedMs)} ms after the pause of ${still.name}`)
  say(
    `${still.name} was paused for ${STANDSTILL_MS / 1_000} s and ${isDead ? 'was' : 'was not'} dead for all other nodes; all nodes are alive ${Math.round(tookMs)} ms after the pause`,
  )
  if (wrong.length > 0 || !(await cluster.areAlive())) throw new Error('a running node was considered dead')
}

function latencyText(took: readonly number[]): string {
  const part = (share: number): string => `${Math.round(quantile(took, share))} ms`
  return `each other node detects a killed node after p50 ${part(0.5)}, p99 ${part(0.99)}, most ${part(1)} (${took.length} times)`
}
