/** Three processes that each embed a node with a disk, and reach each other through links that can be slowed down. */

import type { Scope } from '../../../support/scope.ts'
import { CURRENT } from '../../release.ts'
import { boundTo } from '../event.ts'
import { type Shape, TWO_COPIES } from '../shape.ts'
import { untilAllHaveAll, untilAllVote, untilTombstonesAreCollected } from '../waits.ts'
import { AuditedNode } from './audited-node.ts'
import { BatchWorkload } from './batch-workload.ts'
import { DocumentWorkload } from './document-workload.ts'
import { EVERYDAY_EVENTS } from './events.ts'
import { RushWorkload } from './rush-workload.ts'

const NAMES = ['n1', 'n2', 'n3']

export async function embeddedShape(scope: Scope): Promise<Shape> {
  const nodes = NAMES.map((name) => new AuditedNode(scope, name))
  for (const node of nodes) await node.choosePorts()
  for (const node of nodes) await node.start(nodes.slice(0, 1).map(({ address }) => address))
  const urls = nodes.map(({ url }) => url)
  const callers = nodes.map(({ name, url, ports }) => ({
    name,
    build: CURRENT,
    client: scope.keep(CURRENT.connect(url, { discover: false })),
    redisUrl: `redis://127.0.0.1:${ports.redisPort}`,
  }))
  const rushers = urls.map((url) => scope.keep(CURRENT.connect([...new Set([url, ...urls])], { discover: false })))
  const rush = new RushWorkload(rushers, callers)
  const batches = await BatchWorkload.start(scope, nodes)
  const document = await DocumentWorkload.start(nodes, scope.folder('devices'))
  return {
    durable: TWO_COPIES,
    callers,
    failoverClients: [{ name: CURRENT.name, build: CURRENT, client: scope.keep(CURRENT.connect(urls)) }],
    firstEvents: [],
    everydayEvents: boundTo({ nodes, batches, document, rush }, EVERYDAY_EVENTS),
    startWorkloads: () => [batches, document, rush],
    untilComplete: () => untilAllVote(callers),
    untilReplicated: () => untilAllHaveAll(callers),
    async finish(say) {
      say(await untilTombstonesAreCollected(callers))
    },
    runningUrls: () => urls,
    logs: () => new Map(nodes.map(({ name, log }) => [name, log])),
  }
}
