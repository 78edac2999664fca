// One worker, for node:cluster and for PM2.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'hearsay/client'

const kv = connect(process.env.HEARSAY_URL ?? 'ws://127.0.0.1:7070', { secret: process.env.HEARSAY_SECRET })
const server = createServer(async (_, response) => {
  try {
    response.end(`Hello, visitor ${await kv.counter('visits').add(1)}`)
  } catch (error) {
    response.writeHead(503).end(error.message)
  }
})
server.listen(process.env.PORT ?? 3000, '127.0.0.1')

await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
setTimeout(() => server.closeAllConnections(), 2_000).unref() // browsers keep unused connections open
await once(server.close(), 'close')
await kv.close()
process.exit() // the channel to the primary process would keep a worker running
