/**
 * A node crashes with a write that no other node has. It recovers that write from its log, and fetches what it missed.
 *
 *   node scripts/examples/crash-recovery.js
 */

import { startCluster } from 'hearsay/local'

const cluster = await startCluster({ nodes: 3 })
const n1 = cluster.connect('n1', { discover: false })
const n3 = cluster.connect('n3', { discover: false })

await cluster.partition(['n1', 'n2'], ['n3'])
await n3.put('order/1', 'tea')
await cluster.crash('n3')
await cluster.heal()
await n1.put('order/2', 'cake')
console.log('orders without n3:', await n1.count('order/')) // prints orders without n3: 1

await cluster.start('n3')
await cluster.converged()
console.log('n1 has received', await n1.get('order/1')) // prints n1 has received tea
console.log('n3 has received', await n3.get('order/2')) // prints n3 has received cake
await cluster.close()
