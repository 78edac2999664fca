/**
 * On every runtime, the same answers at a seed keep a new node from selecting voters, however the runtime words its
 * errors. A server that rejects the node may belong to its cluster. A proxy whose node is down says nothing.
 */

import { writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { createServer as createTlsServer } from 'node:tls'
import { expect } from 'vitest'
import { WebSocketServer } from 'ws'
import { listen } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { LOCALHOST, OTHER } from '../transport/certificates.ts'
import { importOf, projectFolder, ROOT } from './programs.ts'

const it = itNeeds('linux')

const APPLICATION = `
  const { createNode } = ${importOf('hearsay')}
  async function isRejected(seed) {
    const node = await createNode({ listen: '127.0.0.1:0', seeds: [seed], joinTimeoutMs: 100, startAlone: true, logLevel: 'silent' })
    while (node.status().seedFailures.length === 0) await new Promise((wake) => setTimeout(wake, 50))
    const error = await node.put('key', 1, { agree: true, timeout: 1_000 }).then(() => '', String)
    await node.close()
    return error.includes('it is rejected at')
  }
  const seeds = Object.entries(JSON.parse(process.env.SEEDS))
  const verdicts = await Promise.all(seeds.map(async ([name, seed]) => [name, await isRejected(seed)]))
  console.log(JSON.stringify(Object.fromEntries(verdicts)))
  process.exit()`

const answering = (status: number): Promise<string> =>
  listen(createHttpServer((_, response) => response.writeHead(status).end()))
const ignoreError = (): void => {}

function sendingText(): Promise<string> {
  const server = createHttpServer()
  new WebSocketServer({ server }).on('connection', (ws) => ws.on('error', ignoreError).send('hello'))
  return listen(server)
}

async function rejectingSeeds(): Promise<Record<string, string>> {
  return {
    denial: await answering(403),
    textFrame: await sendingText(),
    noTls: `wss://${await answering(200)}`,
    unknownIssuer: `wss://${await listen(createTlsServer(LOCALHOST))}`,
    otherName: `wss://${await listen(createTlsServer(OTHER))}`,
    noCertificate: `wss://${await listen(createTlsServer({ maxVersion: 'TLSv1.2' }))}`,
  }
}

async function silentSeeds(): Promise<Record<string, string>> {
  return {
    closedPort: '127.0.0.1:1',
    redirect: await answering(302),
    badGateway: await answering(502),
    garbage: await listen(createTcpServer((socket) => socket.on('error', ignoreError).end('SSH-2.0\r\n'))),
    hangUp: `wss://${await listen(createTcpServer((socket) => socket.destroy()))}`,
  }
}

const all = (seeds: object, verdict: boolean) => Object.fromEntries(Object.keys(seeds).map((name) => [name, verdict]))

it.each([
  ['Node.js', [process.execPath]],
  ['Bun', [join(ROOT, '.ci/with'), 'bun', 'bun']],
  ['Deno', [join(ROOT, '.ci/with'), 'deno', 'deno', 'run', '--allow-all']],
])('under %s, a node tells a rejection from silence', async (_, [command = '', ...args]) => {
  const [rejecting, silent] = [await rejectingSeeds(), await silentSeeds()]
  const cwd = projectFolder(APPLICATION)
  writeFileSync(join(cwd, 'trusted.pem'), OTHER.cert)
  const settings = { SEEDS: JSON.stringify({ ...rejecting, ...silent }), NODE_EXTRA_CA_CERTS: 'trusted.pem' }
  const env = { ...process.env, ...settings, DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1' }
  const program = spawnProgram(command, [...args, 'app.mjs'], { cwd, env })
  await program.ended
  expect(JSON.parse(program.stdout.text)).toEqual({ ...all(rejecting, true), ...all(silent, false) })
})
