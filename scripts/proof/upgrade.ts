/**
 * Upgrades three nodes of the latest release to this version, one after the other, and then downgrades them again.
 * Meanwhile a client of each version writes, reads and watches, and the workloads in `upgrade/` use the other features.
 * The command of each version talks to a node of the other, and each version opens the other's data folders and backup.
 */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { freePorts } from '../support/free-ports.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { BASE64, contentsOf } from '../support/served-node.ts'
import { Subprocess } from '../support/subprocess.ts'
import type { FollowedLoad } from './followed-load.ts'
import { type Build, CURRENT } from './release.ts'
import { startReleaseCluster } from './release-cluster.ts'
import { NODES, type ServedCluster } from './served-cluster.ts'
import { labelled } from './upgrade/workload.ts'
import { startWorkloads } from './upgrade/workloads.ts'

/** Slows the load of plain keys down, because the other workloads need processor time too. */
const SHARED_PAUSE_MS = 200
/** The node that opens a backup of n3. */
const RESTORED = { name: 'n3', cluster: 'copy', listen: '127.0.0.1:0', logLevel: 'silent' } as const

/** One before the first restart, and one after each upgrade and each downgrade. */
const PHASES = 2 * NODES + 1

/** A phase is the time between two restarts. It lasts its share of `seconds`, and until every workload has succeeded. */
export async function upgrade(say: Say, scope: Scope, { seconds = 30 }: { readonly seconds?: number }): Promise<void> {
  const redisPorts = await freePorts(NODES)
  const flagsOf = (at: number): string[] => ['--resp', `127.0.0.1:${redisPorts[at]}`]
  const { released, cluster, loads } = await startReleaseCluster(scope, { flagsOf, pauseMs: SHARED_PAUSE_MS })
  const { urls } = cluster
  const [first = '', , last = ''] = urls
  await cluster.untilLinked()
  const workloads = await startWorkloads(scope, { released, urls, redisPorts })
  const builds = urls.map(() => released)
  const runPhase = async (): Promise<void> => {
    await cluster.untilLinked()
    const when = `with nodes of ${builds.map(({ name }) => name).join(', ')}`
    const exercises = workloads.map((workload) => labelled(workload, when, workload.exercise()))
    await Promise.all([sleep((1_000 * seconds) / PHASES), ...exercises])
    say(`every workload succeeds ${when}`)
  }
  const replaceNode = (at: number, build: Build): Promise<void> => {
    builds[at] = build
    return cluster.restart(at, { main: build.main })
  }
  const backupOf = ({ name }: Build): string => join(cluster.folder, `backup-of-${name}`)
  const roll = async (from: Build, to: Build): Promise<void> => {
    await Promise.all([replaceNode(0, to), run(from.main, ['backup', last, backupOf(from)])])
    await Promise.all([runPhase(), runVerbs(from, first), runVerbs(to, last)])
    for (let at = 1; at < NODES; at++) {
      await replaceNode(at, to)
      await runPhase()
    }
  }

  await runPhase()
  await roll(released, CURRENT)
  await roll(CURRENT, released)

  await Promise.all(loads.map((load) => load.stop()))
  const summaries = workloads.map(async (workload) => {
    const summary = await labelled(workload, 'after the downgrade', workload.judge())
    return `${workload.name}: ${summary}`
  })
  for (const summary of await Promise.all(summaries)) say(summary)
  await judgePlainKeys(say, cluster, loads)
  await openBackup(say, backupOf(released), released, CURRENT)
  await openBackup(say, backupOf(CURRENT), CURRENT, released)
}

async function judgePlainKeys(say: Say, cluster: ServedCluster, loads: readonly FollowedLoad[]): Promise<void> {
  const differing = await cluster.keysThatDiffer()
  for (const [at, load] of loads.entries()) {
    say(`plain keys, client of ${at === 0 ? 'the release' : 'this version'}:`)
    await load.judge((line) => say(`  ${line}`))
  }
  say(`keys that differ between the nodes: ${differing}`)
  // A node may close before it reads the last writes of a client. Nodes that started less than five
  // seconds ago cannot tell whether it applied them. The ledger has judged these writes.
  const refused = loads.reduce((sum, load) => sum + load.failed - load.unknown, 0)
  if (differing + refused > 0) throw new Error(`${refused} calls were refused, and ${differing} keys differ`)
}

/** Runs common verbs with the command of one version. */
function runVerbs({ name, main }: Build, url: string): Promise<void> {
  const key = `command/${name}`
  const ofKey = [`put ${key} text --ack majority`, `get ${key}`, `ls ${key} --values`, `export ${key}`]
  const ofCluster = ['status --all', 'members', 'sync', 'conflicts', 'doctor']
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
async function openBackup(say: Say, backup: string, author: Build, other: Build): Promise<void> {
  const restoreWith = async ({ name, main, createNode }: Build): Promise<ReadonlyMap<string, string>> => {
    const dataDir = `${backup}-restored-by-${name}`
    await run(main, ['restore', backup, dataDir, '--cluster', RESTORED.cluster])
    await using node = await createNode({ ...RESTORED, dataDir, codec: BASE64 })
    return await contentsOf(node)
  }
  const [expected, found] = await Promise.all([restoreWith(author), restoreWith(other)])
  say(`backup of ${author.name}: ${other.name} restores ${found.size} of ${expected.size} keys`)
  const isComplete = expected.size > 0 && isDeepStrictEqual(found, expected)
  if (!isComplete) throw new Error(`${other.name} restores other entries from the backup than ${author.name}`)
}
