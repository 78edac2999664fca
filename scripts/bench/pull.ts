/**
 * The longest pause of a serving node that pulls many keys after a partition. The node holds a counter, which the pull
 * changes too, and an application keeps reading and incrementing it.
 */

import { join } from 'node:path'
import { connect } from 'hearsay/client'
import { machineMs } from '../support/machine-clock.ts'
import { childNode } from './remote-node.ts'
import type { Bench } from './rounds.ts'

export const pull: Bench = {
  name: 'pull',
  about: 'a node that holds a counter and is being read pulls --keys keys after a partition',
  async run({ dir, keys }, scope) {
    const folder = scope.folder('bench', dir)
    const source = childNode(scope, 'a')
    const reader = childNode(scope, 'b')
    const { url } = await source.ask('open', 'a', { dataDir: join(folder, 'a'), fsync: 'never', faults: true })
    const client = scope.keep(connect(url, { discover: false }))
    await client.counter('visits').add(1)
    await reader.ask('open', 'b', { dataDir: join(folder, 'b'), fsync: 'never', seeds: [url] })
    await client.admin.fault(['b'])
    await source.ask('putBatches', keys)
    await client.counter('visits').add(1)
    await reader.ask('holds')
    const beganMs = machineMs()
    await Promise.all([reader.ask('useUntilKeys', 'visits', keys + 1), client.admin.fault([])])
    const ms = machineMs() - beganMs
    const { ownMs, gcMs } = await reader.ask('holds')
    return [
      { what: 'until the node has merged all', unit: 'ms', ours: [ms], bare: [] },
      { what: 'hold', unit: 'ms', ours: [ownMs], bare: [] },
      { what: 'GC pause', unit: 'ms', ours: [gcMs], bare: [] },
    ]
  },
}
