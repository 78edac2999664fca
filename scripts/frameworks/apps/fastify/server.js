import Fastify from 'fastify'
import { createNode } from 'hearsay'

const node = await createNode({
  name: process.env.HEARSAY_NAME,
  dataDir: process.env.HEARSAY_DATA_DIR,
  listen: process.env.HEARSAY_LISTEN,
  seeds: process.env.HEARSAY_SEEDS?.split(',') ?? [],
  secret: process.env.HEARSAY_SECRET,
})

const app = Fastify()
app.decorate('store', node)
app.addHook('onClose', () => node.close())
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => app.close())

app.get('/', async () => `Hello, visitor ${await app.store.counter('visits').add(1)}`)
await app.listen({ port: Number(process.env.PORT ?? 3000), host: '127.0.0.1' })
