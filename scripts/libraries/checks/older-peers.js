/** Libraries whose latest version needs node-redis 4 or Keyv 5. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import KeyvRedis from '@keyv/redis'
import createHandler from '@neshca/cache-handler/redis-strings'
import { createCache } from 'cache-manager'
import Keyv from 'keyv'
import { createClient } from 'redis'
import { a, b, replicated } from './cluster.js'
import { checkPageCache } from './page-cache.js'

const clients = await Promise.all([a, b].map((node) => createClient({ url: node.redisUrl }).connect()))

test('@neshca/cache-handler', () => checkPageCache(clients.map((client) => createHandler({ client }))))

test('cache-manager with @keyv/redis', async () => {
  const [one, two] = [a, b].map(({ redisUrl }) =>
    createCache({ stores: [new Keyv({ store: new KeyvRedis(redisUrl), namespace: 'pages' })] }),
  )
  await one.wrap('home', () => 'first', 600_000)
  await replicated()
  assert.equal(await two.wrap('home', () => 'second'), 'first')
  await two.clear()
  assert.equal(await two.wrap('home', () => 'third'), 'third')
})
