/**
 * Five nodes in network namespaces, whose firewall drops packets between two sides, in one direction, or between two
 * nodes. All nodes keep writing. A node that is reachable through other nodes must not be considered dead, and must
 * receive all writes. After each fault all nodes must link, be alive and hold the same data without help.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { CommandModule } from 'yargs'
import { until as poll } from '../../src/platform/poll.ts'
import { ChildCluster } from '../proof/child-cluster.ts'
import { machineMs } from '../support/machine-clock.ts'
import { type OptionsOf, say } from '../support/part.ts'
import { chaosPart } from './chaos-part.ts'
import { type Fate, NETWORK, OwnNetwork } from './own-network.ts'

const FLAGS = {
  'cut-seconds': { type: 'number', default: 120, describe: 'duration of the partition between two and three nodes, s' },
  'link-seconds': { type: 'number', default: 30, describe: 'duration of each broken link, s' },
} as const

interface Trial {
  readonly about: string
  readonly seconds: number
  readonly fate: Fate
  /** Pairs of node names, sender first. */
  readonly lost: readonly (readonly [string, string])[]
  /** Some nodes are not reachable through other nodes either. */
  readonly isPartition: boolean
}

const NODES = 5
const WRITE_EVERY_MS = 100
const HEAL_WAIT_MS = 60_000
/** Late detections of dead members show within this time, ms. */
const AFTERMATH_MS = 5_000

export const namespaces: CommandModule = chaosPart({
  name: 'namespaces',
  about: 'drop packets between nodes in network namespaces',
  flags: FLAGS,
  need: NETWORK,
  async run(options, scope) {
    const network = new OwnNetwork(scope, NODES)
    const cluster = await ChildCluster.start(scope, network.hosts)
    let faults = 0
    let keys = 0
    const haveAll = async (): Promise<boolean> => {
      const all = await cluster.statuses()
      return all.every((status) => status.keys === keys && status.fingerprint === all[0]?.fingerprint)
    }
    for (const trial of trials(options)) {
      say(`${trial.about}, ${trial.seconds} s:`)
      const beganMs = machineMs()
      const indexOf = (name: string): number => cluster.nodes.findIndex((node) => node.name === name)
      for (const [from, to] of trial.lost) network.cut(indexOf(from), indexOf(to), trial.fate)
      const [unlinkedMs, written] = await Promise.all([unlinked(cluster, trial), writeAll(cluster, trial)])
      keys += written
      say(`  nodes closed the broken links after ${unlinkedMs}`)
      if (!trial.isPartition) faults += await within(cluster, 'all nodes have all writes', haveAll)
      network.heal()
      const isWhole = async (): Promise<boolean> => (await cluster.areAlive()) && (await haveAll())
      faults += await within(cluster, 'after the heal all nodes are linked, alive and equal', isWhole)
      await sleep(AFTERMATH_MS)
      faults += await falseDeaths(cluster, trial, beganMs)
    }
    say(`namespaces: ${faults} false detections, lost writes or failed recoveries`)
    return faults
  },
})

function trials({ cutSeconds, linkSeconds: seconds }: OptionsOf<typeof FLAGS>): readonly Trial[] {
  const one = { seconds, fate: 'DROP', isPartition: false } as const
  return [
    {
      about: 'n1 and n2 are cut off from n3, n4 and n5',
      seconds: cutSeconds,
      fate: 'DROP',
      lost: between(['n1', 'n2'], ['n3', 'n4', 'n5']),
      isPartition: true,
    },
    { ...one, about: 'packets from n2 to n1 are lost', lost: [['n2', 'n1']] },
    { ...one, about: 'packets between n1 and n2 are lost', lost: between(['n1'], ['n2']) },
    { ...one, about: 'n1 and n2 refuse connections from each other', lost: between(['n1'], ['n2']), fate: 'REJECT' },
    { ...one, about: 'n5 reaches only n4', lost: between(['n5'], ['n1', 'n2', 'n3']) },
  ]
}

/** All pairs between two groups, in both directions. */
function between(some: readonly string[], others: readonly string[]): [string, string][] {
  return some.flatMap((a) =>
    others.flatMap((b): [string, string][] => [
      [a, b],
      [b, a],
    ]),
  )
}

/** Measures how long each end of a broken link takes to close it. */
async function unlinked({ nodes }: ChildCluster, { lost, seconds }: Trial): Promise<string> {
  const open = new Set(lost.flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`]))
  const took: number[] = []
  const beganMs = machineMs()
  await poll(seconds * 1_000, async () => {
    for (const node of nodes)
      for (const { name, linked } of await node.ask('members'))
        if (!linked && open.delete(`${node.name} ${name}`)) took.push(Math.round(machineMs() - beganMs))
    return open.size === 0
  })
  const words = `${took[0] ?? Number.NaN} to ${took.at(-1) ?? Number.NaN} ms`
  return open.size === 0 ? words : `${words}, ${open.size} of ${open.size + took.length} ends stayed open`
}

/** Writes keys of each node's own, and keys that all nodes write. Returns the number of keys. */
async function writeAll({ nodes }: ChildCluster, { about, seconds }: Trial): Promise<number> {
  const count = (seconds * 1_000) / WRITE_EVERY_MS
  await Promise.all(
    nodes.flatMap((node) =>
      [`${about} ${node.name} `, `${about} `].map((prefix) => node.ask('putSteadily', prefix, count, WRITE_EVERY_MS)),
    ),
  )
  return (nodes.length + 1) * count
}

/** Waits for a condition. Returns the number of failures. */
async function within(cluster: ChildCluster, what: string, holds: () => Promise<boolean>): Promise<number> {
  const tookMs = await poll(HEAL_WAIT_MS, holds)
  if (tookMs !== undefined) {
    say(`  ${what} after ${Math.round(tookMs)} ms`)
    return 0
  }
  say(`FAILED: not within ${HEAL_WAIT_MS / 1_000} s: ${what}`)
  for (const { name, links, keys, fingerprint, members } of await cluster.statuses())
    say(`  ${name}: ${links} links, ${keys} keys, ${fingerprint}, ${JSON.stringify(members)}`)
  return 1
}

async function falseDeaths(cluster: ChildCluster, { isPartition, lost }: Trial, sinceMs: number): Promise<number> {
  const isApart = (a: string, b: string): boolean => isPartition && lost.some(([from, to]) => from === a && to === b)
  const wrong = (await cluster.deathsSince(sinceMs)).filter(({ observer, member }) => !isApart(member, observer))
  for (const { observer, member, atMs } of wrong)
    say(`  FALSE DETECTION: ${observer} considered ${member} dead after ${Math.round(atMs - sinceMs)} ms`)
  return wrong.length
}
