/** The machines of an application, each with a node, a Redis port and a clock that can be set. The last has no disk. */

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { faketimeVariables, writeClockOffset } from '../../../support/faketime.ts'
import { freePorts } from '../../../support/free-ports.ts'
import { messageOf } from '../../../support/part.ts'
import type { Scope } from '../../../support/scope.ts'
import { until } from '../../../support/until.ts'
import type { Build } from '../../release.ts'
import { ServedCluster } from '../../served-cluster.ts'
import { PATIENCE_MS } from '../../upgrade/workload.ts'
import { untilEqual } from '../waits.ts'

/** The indexes of the nodes. */
export const MACHINES: readonly number[] = [0, 1, 2, 3]
export const DISKLESS = 3

export class Site {
  readonly cluster: ServedCluster
  readonly redisPorts: readonly number[]
  readonly #clockFiles: readonly string[]

  private constructor(cluster: ServedCluster, redisPorts: readonly number[], clockFiles: readonly string[]) {
    this.cluster = cluster
    this.redisPorts = redisPorts
    this.#clockFiles = clockFiles
  }

  /** The nodes run this build until they restart. */
  static async start(scope: Scope, { main }: Build): Promise<Site> {
    const redisPorts = await freePorts(MACHINES.length)
    const folder = scope.folder('clocks')
    const clockFiles = MACHINES.map((at) => join(folder, `${at}`))
    for (const file of clockFiles) writeClockOffset(file, 0)
    const faketime = faketimeVariables()
    const optionsOf = (at: number) => ({
      flags: ['--faults', '--resp', `127.0.0.1:${redisPorts[at]}`],
      env: { ...faketime, FAKETIME_TIMESTAMP_FILE: clockFiles[at] ?? '' },
      isDiskless: at === DISKLESS,
    })
    const cluster = await ServedCluster.start(scope, { main }, optionsOf, MACHINES.length)
    await cluster.untilLinked()
    return new Site(cluster, redisPorts, clockFiles)
  }

  nameOf(at: number): string {
    return this.cluster.names[at] ?? ''
  }

  async stop(at: number): Promise<void> {
    const node = this.cluster.nodes[at]
    if (node === undefined) throw new Error(`machine ${at} has no node`)
    await node.stopCleanly()
  }

  /** Resolves when the node has noticed the step. An offset of 0 makes the clock right again. */
  async setClock(at: number, offsetSeconds: number): Promise<void> {
    writeClockOffset(this.#clockFiles[at] ?? '', offsetSeconds)
    const isWrong = offsetSeconds !== 0
    await until(`${this.nameOf(at)} ${isWrong ? 'ignores' : 'follows'} its clock`, PATIENCE_MS, async () => {
      const { clockIgnoredMs } = await this.cluster.withClient(at, (client) => client.admin.status())
      return isWrong === (clockIgnoredMs !== undefined)
    })
  }

  /** Waits until all nodes are linked, and none of them still counts a former node as a member. */
  async untilComplete(): Promise<void> {
    await this.cluster.untilLinked()
    const expected = this.cluster.names.toSorted()
    let views: readonly (readonly string[])[] = []
    await until(`the members are ${expected.join(', ')}`, PATIENCE_MS, async () => {
      const reports = await this.cluster.atEach((client) => client.admin.members())
      views = reports.map((members) => members.map(({ name }) => name))
      return views.every((names) => isDeepStrictEqual(names.toSorted(), expected))
    }).catch((error) => {
      throw new Error(`${messageOf(error)}; the nodes list ${views.join(' / ')}`)
    })
  }

  untilThreeVote(): Promise<void> {
    return untilEqual(
      'every node finds three available voters',
      MACHINES.map(() => 3),
      async () => {
        const statuses = await this.cluster.statuses()
        return statuses.map(({ quorum }) => quorum?.available.length)
      },
    )
  }
}
