/** Compares three durable nodes of hearsay, etcd, NATS KV and Valkey. Under load, the stores take turns. */

import { availableParallelism, loadavg } from 'node:os'
import { messageOf, type Say } from '../../support/part.ts'
import { Scope } from '../../support/scope.ts'
import type { BenchOptions } from '../options.ts'
import type { Bench } from '../rounds.ts'
import { type Column, chosenColumns, hasRow, type Results } from './columns.ts'
import { IDLE_ROWS, measureIdle, startBareProcesses } from './idle.ts'
import { pairsOf, tablesOf } from './results.ts'
import { chosenWorkloads, isChosen, type PeerRow, type Workload } from './rows.ts'
import { startCluster, takeTurn } from './turn.ts'

export const peers: Bench = {
  name: 'peers',
  about: 'three nodes that sync each write; peers: etcd, NATS KV, Valkey',
  defaults: { rounds: 3, 'round-ms': 600, 'idle-ms': 60_000, keys: 10_000 },
  async run(options, _scope, say) {
    if (process.platform !== 'linux') {
      say('SKIPPED: this benchmark needs Linux')
      return []
    }
    const columns = chosenColumns(options, say)
    const workloads = chosenWorkloads(options)
    say(`Node.js ${process.version}, ${availableParallelism()} cores, load average ${loadavg()[0]?.toFixed(1)}`)

    const runRound = async (name: string, order: typeof columns, wanted: readonly Workload[]): Promise<void> => {
      for (const column of order) {
        const own = wanted.filter((row) => hasRow(column, row))
        if (own.length > 0) await attempt(`${name}, ${column.title}`, say, () => takeTurn(column, own, options))
      }
    }
    const nearby = workloads.filter(({ group }) => group !== 'distant')
    const distant = workloads.filter(({ group }) => group === 'distant')
    for (let round = 1; round <= options.rounds; round++)
      await runRound(`round ${round}`, round % 2 === 1 ? columns : columns.toReversed(), nearby)
    // These depend on the delay rather than on the machine, so one round suffices.
    await runRound('distant nodes', columns, distant)

    const rows: PeerRow[] = [...workloads]
    const results: Results[] = [...columns]
    if (isChosen('idle', options)) {
      const floor: Results = { title: 'bare Node.js', isPeer: true, readings: new Map() }
      await restSideBySide(columns, floor, options, say)
      rows.push(...IDLE_ROWS)
      results.push(floor)
    }
    say(`\n${tablesOf(rows, results)}`)
    return pairsOf(rows, results)
  },
}

/** The clusters are filled in turn. Each then rests for the same time, while the others are running too. */
async function restSideBySide(
  columns: readonly Column[],
  floor: Results,
  options: BenchOptions,
  say: Say,
): Promise<void> {
  say(`idle nodes rest for ${options.restMs / 1_000} s, and are then measured for ${options.idleMs / 1_000} s`)
  await using scope = new Scope()
  const measurements: Promise<void>[] = []
  const rest = (results: Results, pids: readonly number[]): void => {
    measurements.push(attempt(`idle, ${results.title}`, say, () => measureIdle(results, pids, options)))
  }
  for (const column of columns.filter((column) => hasRow(column, { group: 'idle' })))
    await attempt(`filling, ${column.title}`, say, async () => {
      const { application, serverPids } = await startCluster(scope, column, options, false)
      await application.ask('stayConnected')
      rest(column, serverPids)
    })
  rest(floor, await startBareProcesses(scope))
  await Promise.all(measurements)
}

/** Prints the duration or the failure, so that one store cannot spoil the results of the others. */
async function attempt(name: string, say: Say, run: () => Promise<void>): Promise<void> {
  const startMs = performance.now()
  try {
    await run()
    say(`${name}: ${Math.round((performance.now() - startMs) / 1_000)} s`)
  } catch (error) {
    say(`FAILED: ${name}: ${messageOf(error)}`)
    process.exitCode = 1
  }
}
