/** Nodes embedded in child processes. They are controlled over IPC, which reaches them in any network namespace. */

import type { StatusReport } from '../../src/client/index.ts'
import { type ChildNode, childNode } from '../bench/remote-node.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { CustomCluster, type NodeSettings } from './custom-cluster.ts'

const GATHER_WAIT_MS = 120_000

/** The address and environment of a node. */
export interface NodeHost {
  /** host:port at which the node listens and other nodes reach it. */
  readonly address: string
  /** A command that starts the node, such as `ip netns exec`. It must not fork. */
  readonly inside?: readonly string[]
}

export interface Death {
  readonly observer: string
  readonly member: string
  readonly atMs: number
}

export class ChildCluster extends CustomCluster<ChildNode> {
  readonly #scope: Scope
  readonly #hosts: readonly NodeHost[]

  private constructor(scope: Scope, hosts: readonly NodeHost[]) {
    super(
      scope.folder('proof'),
      hosts.map(({ address }) => address),
    )
    this.#scope = scope
    this.#hosts = hosts
  }

  /** Resolves when all nodes know each other. */
  static async start(scope: Scope, hosts: readonly NodeHost[]): Promise<ChildCluster> {
    const cluster = new ChildCluster(scope, hosts)
    await cluster.startAll()
    await until('all nodes see each other', GATHER_WAIT_MS, async () => {
      const isStable = (await cluster.statuses()).every(({ stalenessMs }) => stalenessMs !== undefined)
      return isStable && (await cluster.areAlive())
    })
    return cluster
  }

  protected async launch({ name, ...options }: NodeSettings, at: number): Promise<ChildNode> {
    const node = childNode(this.#scope, name, this.#hosts[at]?.inside)
    await node.ask('open', name, options)
    await node.ask('followMembers')
    return node
  }

  statuses(nodes: readonly ChildNode[] = this.nodes): Promise<readonly StatusReport[]> {
    return Promise.all(nodes.map((node) => node.ask('status')))
  }

  /** Returns which of these nodes considered which member dead since `sinceMs`. */
  async deathsSince(sinceMs: number, nodes: readonly ChildNode[] = this.nodes): Promise<readonly Death[]> {
    const ofNode = async (node: ChildNode): Promise<Death[]> =>
      (await node.ask('deathsSince', sinceMs)).map((death) => ({ ...death, observer: node.name }))
    return (await Promise.all(nodes.map(ofNode))).flat()
  }
}
