/** Redis commands reach the history by several paths, and all keep the name of the token, as the other ports do. */

import { Redis } from 'ioredis'
import { expect, it } from 'vitest'
import { run } from '../cli/command.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient, startRedisNode } from '../support/nodes.ts'

const secret = '0123456789abcdef'.repeat(4)

it('the history names the writer at every port', async () => {
  const node = await startRedisNode({ historyPrefixes: ['shop/'], secret })
  await node.setVoters([node.name])
  const token = await node.token({ name: 'ada', write: ['shop/'] })
  const client = startClient(node.url, { token })
  const redis = new Redis(node.redisUrl, { password: token, enableReadyCheck: false })
  atEnd(() => redis.disconnect())
  await client.put('shop/client', 1)
  await client.put('shop/agreed', 1, { agree: true })
  await redis.set('shop/set', '1')
  await redis.getset('shop/getset', '1')
  await redis.set('shop/nx', '1', 'NX')
  await redis.multi().set('shop/multi', '1').del('shop/set').exec()
  const headers = { authorization: `Bearer ${token}` }
  await fetch(`${node.url.replace(/^wss?/, 'http')}/kv/shop/http`, { method: 'PUT', body: '1', headers })
  const { stdout } = await run(['history', '--json', '--url', node.url], { env: { HEARSAY_SECRET: secret } })
  expect(
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).by),
  ).toEqual(Array(8).fill('ada'))
})
