/** Compares three durable nodes of hearsay, etcd, NATS KV and Valkey. The stores take turns, one cluster at a time. */

import { availableParallelism, loadavg } from 'node:os'
import { messageOf } from '../../support/part.ts'
import type { Bench } from '../rounds.ts'
import { chosenColumns, hasRow } from './columns.ts'
import { pairsOf, tablesOf } from './results.ts'
import { chosenRows, type PeerRow } from './rows.ts'
import { takeTurn } from './turn.ts'

export const peers: Bench = {
  name: 'peers',
  about: 'three nodes that sync each write; peers: etcd, NATS KV, Valkey',
  defaults: { rounds: 3, 'round-ms': 600, 'idle-ms': 2_000, keys: 10_000 },
  async run(options, _scope, say) {
    if (process.platform !== 'linux') {
      say('SKIPPED: this benchmark needs Linux')
      return []
    }
    const columns = chosenColumns(options, say)
    const rows = chosenRows(options)
    say(`Node.js ${process.version}, ${availableParallelism()} cores, load average ${loadavg()[0]?.toFixed(1)}`)

    const runRound = async (name: string, order: typeof columns, wanted: readonly PeerRow[]): Promise<void> => {
      for (const column of order) {
        const own = wanted.filter((row) => hasRow(column, row))
        if (own.length === 0) continue
        const startMs = performance.now()
        try {
          await takeTurn(column, own, options)
          say(`${name}, ${column.title}: ${Math.round((performance.now() - startMs) / 1_000)} s`)
        } catch (error) {
          say(`FAILED: ${name}, ${column.title}: ${messageOf(error)}`)
          process.exitCode = 1
        }
      }
    }
    const nearby = rows.filter(({ group }) => group !== 'distant')
    const distant = rows.filter(({ group }) => group === 'distant')
    for (let round = 1; round <= options.rounds; round++)
      await runRound(`round ${round}`, round % 2 === 1 ? columns : columns.toReversed(), nearby)
    // These depend on the delay rather than on the machine, so one round suffices.
    await runRound('distant nodes', columns, distant)

    say(`\n${tablesOf(rows, columns)}`)
    return pairsOf(rows, columns)
  },
}
