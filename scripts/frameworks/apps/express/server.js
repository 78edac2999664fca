import { once } from 'node:events'
import express from 'express'
import { createNode } from 'hearsay'

const node = await createNode({
  name: process.env.HEARSAY_NAME,
  dataDir: process.env.HEARSAY_DATA_DIR,
  listen: process.env.HEARSAY_LISTEN,
  seeds: process.env.HEARSAY_SEEDS?.split(',') ?? [],
  secret: process.env.HEARSAY_SECRET,
})

const app = express()
app.get('/', async (_, response) => response.send(`Hello, visitor ${await node.counter('visits').add(1)}`))
const server = app.listen(process.env.PORT ?? 3000, '127.0.0.1')

await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
setTimeout(() => server.closeAllConnections(), 2_000).unref() // browsers keep unused connections open
await once(server.close(), 'close')
await node.close()
