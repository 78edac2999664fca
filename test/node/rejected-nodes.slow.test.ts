/** A node recognizes each kind of rejection by the errors of real sockets, and then selects no voters. */

import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { scratchFolder } from '../support/cleanup.ts'
import { eventually, listen, startNode } from '../support/nodes.ts'
import { LOCALHOST } from '../transport/certificates.ts'

const SECRET = 'S'.repeat(40)
const withTls = ({ url }: { readonly url: string }): string => url.replace('ws:', 'wss:')
const proxyAnswering = (status: number): Promise<string> =>
  listen(createServer((_, response) => response.writeHead(status).end()))

async function untrustedSeed(): Promise<string> {
  const file = join(scratchFolder(), 'node.pem')
  writeFileSync(file, `${LOCALHOST.cert}\n${LOCALHOST.key}`)
  return withTls(await startNode({ tlsCert: file, tlsKey: file }))
}

/** Starts three nodes. Returns the last one, which has this seed, once it has logged that it cannot link to it. */
async function startBeside(seed: string, secret?: string) {
  const options = secret === undefined ? {} : { secret }
  const { url } = await startNode({ ...options, name: 'x' })
  await startNode({ ...options, name: 'y', seeds: [url] })
  let hasFailed = false
  const warn = (_: object, text: string): void => {
    hasFailed ||= text.startsWith('Cannot reach a seed')
  }
  const logger = { debug() {}, info() {}, warn, error() {} }
  const node = await startNode({ ...options, name: 'z', seeds: [url, seed], logger })
  await eventually(() => hasFailed)
  return node
}

it.each<[string, () => Promise<string>, string?]>([
  ['has another secret', async () => (await startNode({ secret: SECRET })).url, 'T'.repeat(40)],
  ['needs a secret', async () => (await startNode({ secret: SECRET })).url],
  ['has no secret', async () => (await startNode()).url, SECRET],
  ['has no TLS', async () => withTls(await startNode())],
  ['has a secret, but no certificate', async () => withTls(await startNode({ secret: SECRET })), SECRET],
  ['has an untrusted certificate', untrustedSeed],
  ['is behind a proxy that denies access', () => proxyAnswering(403)],
])('selects no voters if a seed %s', async (_, startSeed, secret) => {
  const node = await startBeside(await startSeed(), secret)
  await expect(node.get('k', { agree: true, timeout: 500 })).rejects.toThrow()
  await expect(node.acquire('job')).rejects.toThrow('may be outside its cluster')
})

it('selects voters if the node behind a proxy is down', async () => {
  const node = await startBeside(await proxyAnswering(502))
  await node.autoVoters()
  expect(node.status().voters).toHaveLength(3)
})
