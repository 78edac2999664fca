/**
 * For each release, upgrades three nodes to this version, one after the other, while a client of each version writes,
 * reads and watches, and while the workloads in `upgrade/` use the other features of that release. In between, both
 * versions share the cluster, and the command of each version talks to nodes of the other. The new nodes open the data
 * folders of the release; one more opens its backup.
 */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { quoteWord } from '../../src/diagnosis/advised-commands.ts'
import { freePorts } from '../support/free-ports.ts'
import type { Say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { BASE64, contentsOf } from '../support/served-node.ts'
import { Subprocess } from '../support/subprocess.ts'
import type { FollowedLoad } from './followed-load.ts'
import { type Build, CURRENT, RELEASES, type Release } from './release.ts'
import { startReleaseCluster } from './release-cluster.ts'
import { NODES, type ServedCluster } from './served-cluster.ts'
import { labelled } from './upgrade/workload.ts'
import { startWorkloads } from './upgrade/workloads.ts'

/** Slows the load of plain keys down where other workloads need processor time too. */
const SHARED_PAUSE_MS = 200
/** The node that opens the backup of n3. The first release does not read these names from the data folder. */
const RESTORED = { name: 'n3', cluster: 'copy', listen: '127.0.0.1:0', logLevel: 'silent' } as const

interface UpgradeFlags {
  /** The least duration of the load for each release. */
  readonly seconds?: number
  /** The commit of a release, to run only this one. */
  readonly release?: string
}

export async function upgrade(say: Say, _: Scope, { seconds = 30, release }: UpgradeFlags): Promise<void> {
  const chosen = RELEASES.filter(({ commit }) => release === undefined || commit === release)
  if (chosen.length === 0) throw new Error(`the releases are ${RELEASES.map(({ commit }) => commit).join(', ')}`)
  for (const one of chosen) {
    say(`from ${one.commit}:`)
    await using scope = new Scope()
    await upgradeFrom(one, (line) => say(`  ${line}`), scope, (1_000 * seconds) / (NODES + 1))
  }
}

/** A phase is the time between two restarts. It lasts at least `phaseMs`, and until every workload has succeeded. */
async function upgradeFrom(release: Release, say: Say, scope: Scope, phaseMs: number): Promise<void> {
  const { features } = release
  const redisPorts = await freePorts(NODES)
  const flagsOf = (at: number): string[] =>
    features.includes('agreement') ? ['--resp', `127.0.0.1:${redisPorts[at]}`] : []
  const pauseMs = features.length === 0 ? 0 : SHARED_PAUSE_MS
  const { released, cluster, loads } = await startReleaseCluster(scope, release, { flagsOf, pauseMs })
  const { urls } = cluster
  const [first = '', , last = ''] = urls
  await cluster.untilLinked()
  const workloads = await startWorkloads(scope, { released, features, urls, redisPorts })
  const runPhase = async (upgraded: number): Promise<void> => {
    await cluster.untilLinked()
    const when = `with ${upgraded} of ${NODES} nodes upgraded`
    const exercises = workloads.map((workload) => labelled(workload, when, workload.exercise()))
    await Promise.all([sleep(phaseMs), ...exercises])
  }

  const upgradeNode = (at: number): Promise<void> => cluster.restart(at, { main: CURRENT.main })
  const backup = join(cluster.folder, 'backup.log')

  await runPhase(0)
  await Promise.all([upgradeNode(0), run(released.main, ['backup', last, backup])])
  // Now the first node runs this version, and the last one the release. By default `doctor` reads the node's log, but a
  // release may refuse the records of a later version.
  const otherFolder = `--data-dir ${quoteWord(join(cluster.folder, 'unused'))}`
  await Promise.all([runPhase(1), runVerbs(released, first, otherFolder), runVerbs(CURRENT, last)])
  for (let at = 1; at < NODES; at++) {
    await upgradeNode(at)
    await runPhase(at + 1)
  }

  await Promise.all(loads.map((load) => load.stop()))
  const summaries = workloads.map(async (workload) => {
    const summary = await labelled(workload, 'after the upgrade', workload.judge())
    return `${workload.name}: ${summary}`
  })
  for (const summary of await Promise.all(summaries)) say(summary)
  await judgePlainKeys(say, cluster, loads)
  await openBackup(say, released, backup, cluster.folder)
}

async function judgePlainKeys(say: Say, cluster: ServedCluster, loads: readonly FollowedLoad[]): Promise<void> {
  const differing = await cluster.keysThatDiffer()
  for (const [at, load] of loads.entries()) {
    say(`plain keys, client of ${at === 0 ? 'the release' : 'this version'}:`)
    await load.judge((line) => say(`  ${line}`))
  }
  say(`keys that differ between the nodes: ${differing}`)
  // A node of the release may close before it reads the last writes of a client. Nodes that started less than five
  // seconds ago cannot tell whether it applied them. The ledger has judged these writes.
  const refused = loads.reduce((sum, load) => sum + load.failed - load.unknown, 0)
  if (differing + refused > 0) throw new Error(`${refused} calls were refused, and ${differing} keys differ`)
}

/** Runs common verbs with the command of one version. */
function runVerbs({ name, main }: Build, url: string, doctorFlags = ''): Promise<void> {
  const key = `command/${name}`
  const ofKey = [`put ${key} text --ack majority`, `get ${key}`, `ls ${key} --values`, `export ${key}`]
  const ofCluster = ['status --all', 'members', 'sync', 'conflicts', `doctor ${doctorFlags}`]
  return run(main, ['repl', '--url', url], [...ofKey, ...ofCluster, `del ${key}`])
}

/** Runs a command to its end, with the verbs of its prompt as input. */
async function run(main: string, argv: readonly string[], verbs: readonly string[] = []): Promise<void> {
  const command = new Subprocess(process.execPath, [main, ...argv])
  command.child.stdin?.end(verbs.join('\n'))
  const { code } = await command.ended
  if (code !== 0)
    throw new Error(`hearsay ${argv.join(' ')}: exit code ${code}: ${command.stderr.text || command.stdout.text}`)
}

/** Restores the backup with each version, in a cluster of its own. Both must find the same entries. */
async function openBackup(say: Say, released: Build, backup: string, folder: string): Promise<void> {
  const restoreWith = async ({ name, main, createNode }: Build): Promise<ReadonlyMap<string, string>> => {
    const dataDir = join(folder, `restored-by-${name}`)
    await run(main, ['restore', backup, dataDir, '--cluster', RESTORED.cluster])
    await using node = await createNode({ ...RESTORED, dataDir, codec: BASE64 })
    return await contentsOf(node)
  }
  const [expected, found] = await Promise.all([restoreWith(released), restoreWith(CURRENT)])
  say(`backup of the release: ${found.size} of ${expected.size} keys restored`)
  const isComplete = expected.size > 0 && isDeepStrictEqual(found, expected)
  if (!isComplete) throw new Error('this version restores other entries from the backup than the release')
}
