/** A Valkey primary and two replicas that sync each write, with a sentinel beside each. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Scope } from '../../../support/scope.ts'
import type { Subprocess } from '../../../support/subprocess.ts'
import { flagsOf, startServer } from '../installation.ts'
import { type Cluster, HOST, type Member, type Store } from '../store.ts'

const PROGRAM = 'valkey-server'
const GROUP = 'bench'
/** The election timeout of etcd. The default of a sentinel is 30 s. */
const DOWN_AFTER_MS = 1_000

export const valkey: Store = {
  requirements: {
    program: PROGRAM,
    // For SET with IFEQ.
    versionMin: '8.1',
    advice: (home) =>
      `run \`micromamba create -p ${home} -c conda-forge ${PROGRAM}\` before you put anything else there`,
    packages: {},
  },
  async start(scope, cluster) {
    const servers: Subprocess[] = []
    for (const member of cluster.members) servers.push(await startMember(scope, cluster, member))
    // Sentinels would reconnect the replicas past the proxy.
    if (cluster.isDistant) return servers
    const sentinels = await Promise.all(cluster.members.map((member) => startSentinel(scope, cluster, member)))
    return [...servers, ...sentinels]
  },
  async open({ members }) {
    // The applications of other stores do not load ioredis.
    const { ValkeyConnection } = await import('./valkey-connection.ts')
    const [primary] = members
    const sentinels = members.map(({ secondPort }) => ({ host: HOST, port: secondPort }))
    const discovered = { name: GROUP, sentinels, failoverDetector: true, retryStrategy: () => 50 }
    return {
      findLeader: async () => primary,
      async connect(member) {
        const writePort = member === primary ? primary.port : primary.advertisedPort
        return new ValkeyConnection({ host: HOST, port: member.port }, { host: HOST, port: writePort })
      },
      connectWithFailover: async () => new ValkeyConnection(discovered, discovered),
    }
  },
}

function startMember(scope: Scope, { home, members: [primary] }: Cluster, member: Member): Promise<Subprocess> {
  const flags = flagsOf({
    bind: HOST,
    port: member.port,
    dir: member.folder,
    save: '',
    appendonly: 'yes',
    appendfsync: 'always',
    'repl-diskless-sync-delay': 0,
  })
  if (member === primary) return startServer(scope, home, [PROGRAM, ...flags], /Ready to accept connections/)
  flags.push('--replicaof', HOST, String(primary.advertisedPort))
  return startServer(scope, home, [PROGRAM, ...flags], /sync: Finished with success/)
}

/** Resolves when the sentinel knows the other two. */
function startSentinel(scope: Scope, { home, members: [primary] }: Cluster, member: Member): Promise<Subprocess> {
  const file = join(member.folder, 'sentinel.conf')
  const lines = [
    `bind ${HOST}`,
    `port ${member.secondPort}`,
    `sentinel monitor ${GROUP} ${HOST} ${primary.port} 2`,
    `sentinel down-after-milliseconds ${GROUP} ${DOWN_AFTER_MS}`,
    `sentinel failover-timeout ${GROUP} ${3 * DOWN_AFTER_MS}`,
  ]
  writeFileSync(file, lines.join('\n'))
  return startServer(scope, home, [PROGRAM, file, '--sentinel'], /\+sentinel .*\+sentinel /s)
}
