/**
 * A web service whose workers share one port and one node. The node runs in the primary process, and each worker is a client
 * with a copy of the flags in memory. A worker must not run a node of its own: a flag would reach only one of them.
 *
 *   node scripts/examples/workers.js 8081 7181
 *   curl localhost:8081                                              prints: Hello.
 *   curl -X PUT localhost:7181/kv/flags/friendly -d true
 *   curl localhost:8081                                              prints: Hello, nice to see you!
 *
 * With PM2, which is the primary process itself, `hearsay serve` runs beside the workers: see docs/frameworks.md.
 */

import cluster from 'node:cluster'
import { createServer } from 'node:http'
import { createNode } from 'hearsay'
import { connect } from 'hearsay/client'

const [httpPort = '8081', nodePort = '7181'] = process.argv.slice(2)

if (cluster.isPrimary) {
  await createNode({ name: 'web', listen: `127.0.0.1:${nodePort}`, logLevel: 'error' })
  for (let count = 0; count < 2; count++) cluster.fork()
  cluster.on('exit', () => cluster.fork())
} else {
  const kv = connect(`ws://127.0.0.1:${nodePort}`)
  const flags = await kv.mirror('flags/').ready
  const server = createServer((_, response) => {
    response.end(flags.get('flags/friendly') ? 'Hello, nice to see you!\n' : 'Hello.\n')
  })
  server.listen(Number(httpPort), () => console.log(`worker ${cluster.worker.id}: http://localhost:${httpPort}`))
}
