/** Two linked nodes with Redis ports and a client of the second one, which the checks of one file share. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from 'hearsay'
import { connect } from 'hearsay/client'

const PATIENCE_MS = 60_000
const OPTIONS = { listen: '127.0.0.1:0', resp: '127.0.0.1:0', logLevel: 'error' }

/** The rate limit that `checkSharedLimit` expects. */
export const LIMIT = 20

export const a = await createNode({ ...OPTIONS, name: 'a' })
export const b = await createNode({ ...OPTIONS, name: 'b', seeds: [a.url] })
export const client = connect(b.url)

/** Polls until the condition holds. */
export async function until(condition) {
  const deadlineMs = Date.now() + PATIENCE_MS
  while (!(await condition())) {
    if (Date.now() > deadlineMs) throw new Error(`this never became true: ${condition}`)
    await sleep(20)
  }
}

/** Resolves when each node has all writes of the other. */
export function replicated() {
  return Promise.all([a, b].map((node) => node.put(`barrier/${node.name}`, true, { ack: 'all' })))
}

/** Starts an HTTP server on a free port. */
export async function serve(listener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { server, url: `http://127.0.0.1:${server.address().port}` }
}

/** Two servers receive `LIMIT` requests at once. All must pass, and then each server must refuse. */
export async function checkSharedLimit(servers) {
  const statusOf = async (request) => (await request()).status
  const burst = Array.from({ length: LIMIT }, (_, at) => servers[at % servers.length])
  assert.deepEqual(await Promise.all(burst.map(statusOf)), Array(LIMIT).fill(200))
  await replicated()
  assert.deepEqual(await Promise.all(servers.map(statusOf)), [429, 429])
}
