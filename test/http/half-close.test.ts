/** Clients that close their sending side after a request, as `nc -N` does. */

import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { startNode } from '../support/nodes.ts'

const PUT = 'PUT /kv/k HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1\r\n\r\n1'
const WATCH = 'GET /watch HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n'

/** Returns everything that the node sends until it closes the connection. */
async function sendAndEnd(requests: string): Promise<string> {
  const { url } = await startNode()
  return text(connect(Number(new URL(url).port), '127.0.0.1').end(requests))
}

it('every write gets its response', async () => {
  expect((await sendAndEnd(PUT.repeat(20))).match(/HTTP\/1.1 20/g)).toHaveLength(20)
})

it.each([0, 20])('a watch ends after %i earlier requests', async (count) => {
  await expect(sendAndEnd(PUT.repeat(count) + WATCH)).resolves.toMatch(/^HTTP\/1.1 20/)
})
