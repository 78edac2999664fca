/** A client that has both a token and the secret gets the rights of its token, and never sends it in clear text. */

import { connect as connectTcp, createServer } from 'node:net'
import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient, startNode } from '../support/nodes.ts'

const S = 'S'.repeat(40)
const T = 'T'.repeat(40)
const JOB = { name: 'job', write: 'jobs/' }

it.each([
  ['the secret', S],
  ['the secret and none', `${S},none`],
])('the token applies if both sides list %s', async (_, secret) => {
  const node = await startNode({ secret })
  const kv = startClient(node.url, { secret, token: await node.token(JOB) })
  await kv.put('jobs/1', 1)
  await expect(kv.put('orders/1', 1)).rejects.toThrow(/does not allow.*omit the token/)
})

it('a client that falls back to plaintext is refused, although the node lists none', async () => {
  const node = await startNode({ secret: `${S},none` })
  const kv = startClient(node.url, { secret: `${T},none`, token: await node.token(JOB) })
  await expect(kv.put('orders/1', 1)).rejects.toThrow('the token was not sent')
})

it('a client that falls back to plaintext can use a node that has no secret yet', async () => {
  const node = await startNode()
  await startClient(node.url, { secret: `${S},none`, token: 'any' }).put('jobs/1', 1)
  expect(await node.get('jobs/1')).toBe(1)
})

it('a client without a token may fall back to plaintext, although it signs one for a wss:// address', async () => {
  const node = await startNode({ secret: `${S},none` })
  await startClient([node.url, node.url.replace('ws:', 'wss:')], { secret: `${T},none` }).put('orders/1', 1)
  expect(await node.get('orders/1')).toBe(1)
})

it('the secret still encrypts the connection', async () => {
  const node = await startNode({ secret: S })
  await node.put('jobs/1', 'confidential')
  const replies: Buffer[] = []
  const proxy = createServer((socket) => {
    const toNode = connectTcp(Number(new URL(node.url).port), '127.0.0.1')
    toNode.on('data', (bytes: Buffer) => replies.push(bytes))
    for (const end of [socket, toNode]) end.on('error', () => end.destroy())
    socket.pipe(toNode).pipe(socket)
  })
  const [port] = await freePorts(1)
  proxy.listen(port, '127.0.0.1')
  atEnd(() => void proxy.close())
  const kv = startClient(`127.0.0.1:${port}`, { secret: S, token: await node.token(JOB), discover: false })
  expect(await kv.get('jobs/1')).toBe('confidential')
  expect(Buffer.concat(replies).includes('confidential')).toBe(false)
})
