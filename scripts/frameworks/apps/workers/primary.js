import cluster from 'node:cluster'
import { once } from 'node:events'
import { createNode } from 'hearsay'

const node = await createNode({
  name: process.env.HEARSAY_NAME,
  dataDir: process.env.HEARSAY_DATA_DIR,
  listen: process.env.HEARSAY_LISTEN,
  seeds: process.env.HEARSAY_SEEDS?.split(',') ?? [],
  secret: process.env.HEARSAY_SECRET,
})

cluster.setupPrimary({ exec: 'web.js' })
const workers = [1, 2].map(() => cluster.fork({ HEARSAY_URL: node.url }))
const exits = workers.map((worker) => once(worker, 'exit'))

await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
for (const worker of workers) worker.process.kill('SIGTERM')
await Promise.all(exits)
await node.close()
