/**
 * A node misses a delete, and returns with the old value. The value does not come back to the cluster.
 *
 *   node scripts/examples/permanent-delete.js
 */

import { startCluster } from 'hearsay/local'

const cluster = await startCluster({ nodes: 3 })
const n1 = cluster.connect('n1', { discover: false })
const n3 = cluster.connect('n3', { discover: false })

await n1.put('user/eve', 'admin', { ack: 'all' })
await cluster.stop('n3')
await n1.delete('user/eve')

await cluster.partition(['n1', 'n2'], ['n3'])
await cluster.start('n3')
console.log('n3 returns with:', await n3.get('user/eve')) // prints n3 returns with: admin

await cluster.heal()
await cluster.converged()
console.log('healed:', await n1.get('user/eve'), await n3.get('user/eve')) // prints healed: undefined undefined
await cluster.close()
