/** One turn of a store: starts a cluster and an application, measures rows, and removes all processes and folders. */

import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../support/free-ports.ts'
import { NarrowLink } from '../../support/narrow-link.ts'
import { RemoteModule } from '../../support/remote-module.ts'
import { Scope } from '../../support/scope.ts'
import type { BenchOptions } from '../options.ts'
import type * as Application from './application.ts'
import type { Column } from './columns.ts'
import type { Workload } from './rows.ts'
import { type Cluster, HOST, type Member, WAIT_MS } from './store.ts'
import { STORES } from './stores/list.ts'
import { ROUND_TRIP_MS } from './trial.ts'

const APPLICATION = new URL('./application.js', import.meta.url)

interface Processes {
  readonly application: RemoteModule<typeof Application>
  readonly serverPids: readonly number[]
}

/** Resolves when the application has filled the cluster. A distant one stays empty. */
export async function startCluster(
  scope: Scope,
  { store, home }: Column,
  options: BenchOptions,
  isDistant: boolean,
): Promise<Processes> {
  const place = (name: string): Promise<Member> => placeMember(scope, name, options.dir, isDistant)
  const cluster: Cluster = { home, isDistant, members: [await place('n1'), await place('n2'), await place('n3')] }
  const servers = await STORES[store].start(scope, cluster)
  const serverPids = servers.flatMap(({ child }) => child.pid ?? [])
  const application = new RemoteModule<typeof Application>(scope, 'application', APPLICATION)
  await application.ask('open', store, { cluster, serverPids, options })
  return { application, serverPids }
}

/** Adds the readings to the column. Either all rows are distant, or none. */
export async function takeTurn(column: Column, rows: readonly Workload[], options: BenchOptions): Promise<void> {
  await using scope = new Scope()
  const isDistant = rows.some(({ group }) => group === 'distant')
  const { application } = await startCluster(scope, column, options, isDistant)
  const { readings } = column
  const limitMs = 2 * (WAIT_MS + options.warmUpMs + options.roundMs)
  for (const row of rows) {
    const late = sleep(limitMs, undefined, { ref: false })
    const reading = await Promise.race([application.ask('measure', row.what), late]).catch((cause: Error) => {
      throw new Error(`${row.what}: ${cause.message}`, { cause })
    })
    if (reading === undefined) throw new Error(`${row.what}: no result within ${limitMs} ms`)
    readings.set(row, [...(readings.get(row) ?? []), reading])
  }
}

async function placeMember(scope: Scope, name: string, dir: string, isDistant: boolean): Promise<Member> {
  const [port = 0, secondPort = 0, proxyPort = 0] = await freePorts(3)
  if (isDistant) {
    const link = new NarrowLink()
    link.delayMs = ROUND_TRIP_MS / 2
    await link.open(scope, 0, port, { host: HOST, port: proxyPort })
  }
  return { name, folder: scope.folder('peers', dir), port, secondPort, advertisedPort: isDistant ? proxyPort : port }
}
