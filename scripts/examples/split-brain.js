/**
 * Both sides of a partition keep accepting writes. After it heals, the later put has won, and a counter has kept the
 * increments of both sides.
 *
 *   node scripts/examples/split-brain.js
 */

import { startCluster } from 'hearsay/local'

const cluster = await startCluster({ nodes: 3 })
const left = cluster.connect('n1')
const right = cluster.connect('n3')

await cluster.partition(['n1', 'n2'], ['n3'])
await left.put('mode', 'day')
await left.counter('visits').add(2)
await right.counter('visits').add(3)
await right.put('mode', 'night')
console.log('apart:', await left.get('mode'), await right.get('mode')) // prints apart: day night

await cluster.heal()
await cluster.converged()
console.log('healed:', await left.get('mode'), await right.get('mode')) // prints healed: night night
console.log('visits:', await left.counter('visits').get()) // prints visits: 5
await cluster.close()
