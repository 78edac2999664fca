/** An idle client retains no block of the pool of `Buffer`, however large these blocks are. */

import { once } from 'node:events'
import { createConnection } from 'node:net'
import { expect, it } from 'vitest'
import { CONNECTION_BYTES } from '../../src/budget/budget-size.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { applicationFolder, importOf } from './programs.ts'

const CLIENTS = 20
/** For each line of its input, the node uses up a block of the pool, and prints the size of all its buffers. */
const NODE = `
  import { createInterface } from 'node:readline'
  Buffer.poolSize = 2 ** 20
  const { createNode } = ${importOf('hearsay')}
  const node = await createNode({ listen: '127.0.0.1:0', resp: '127.0.0.1:0', logLevel: 'error' })
  await node.put('key', 1)
  console.log(node.url, node.redisUrl)
  for await (const line of createInterface(process.stdin)) {
    for (let part = 0; part < 4; part++) Buffer.allocUnsafe(Buffer.poolSize / 3)
    if (line.startsWith('measure')) gc(), gc()
    console.log(line, process.memoryUsage().arrayBuffers)
  }`
const LONG_COMMAND = `*3\r\n$6\r\nEXISTS\r\n$3\r\nkey\r\n$5000\r\n${'x'.repeat(5_000)}\r\n`

type Visit = (url: string, redisUrl: string) => Promise<unknown>

/** Sends each part, and waits for a reply to it. */
async function send(url: string, ...parts: readonly string[]): Promise<void> {
  const socket = createConnection(Number(new URL(url).port), '127.0.0.1').on('error', () => {})
  atEnd(() => socket.destroy())
  for (const part of parts) {
    socket.write(part)
    await once(socket, 'data')
  }
}

const VISITS: Readonly<Record<string, Visit>> = {
  'a long Redis command': (_, redisUrl) => send(redisUrl, LONG_COMMAND),
  'an inline command': (_, redisUrl) => send(redisUrl, 'PING\r\n'),
  'a command in two parts': (_, redisUrl) => send(redisUrl, 'PING\r\n*1\r\n$4\r\nPI', 'NG\r\n'),
  'half of a command': (_, redisUrl) => send(redisUrl, 'PING hello\r\n*1\r\n$4\r\nPI'),
  'an open transaction': (_, redisUrl) => send(redisUrl, 'WATCH key\r\n', 'MULTI\r\n', 'SET key 2\r\n'),
  'a Redis subscription': (_, redisUrl) => send(redisUrl, 'CLIENT SETNAME me\r\n', 'PSUBSCRIBE news*\r\n'),
  'an HTTP request': (url) => send(url, 'GET /kv/key HTTP/1.1\r\nHost: localhost\r\n\r\n'),
  'an HTTP watch': (url) => send(url, 'GET /watch HTTP/1.1\r\nHost: localhost\r\n\r\n'),
  'a mirror over WebSocket': (url) => startClient(url).mirror({ prefix: 'key' }).ready,
}

it('idle clients retain no more buffers than they are charged', async () => {
  const node = spawnProgram(process.execPath, ['--expose-gc', 'app.mjs'], { cwd: applicationFolder(NODE) })
  const [, url = '', redisUrl = ''] = await node.until(/(\S+) (\S+)\n/)
  let orders = 0
  const order = async (verb: string): Promise<number> => {
    const line = `${verb}-${orders++}`
    node.write(`${line}\n`)
    return Number((await node.until(new RegExp(`${line} (\\d+)\n`)))[1])
  }
  for (const [name, visit] of Object.entries(VISITS)) {
    await visit(url, redisUrl)
    const formerBytes = await order('measure')
    for (let client = 0; client < CLIENTS; client++) {
      await visit(url, redisUrl)
      await order('churn')
    }
    // The node itself may keep a few blocks.
    const bytesMax = CLIENTS * CONNECTION_BYTES + 3 * 2 ** 20
    expect.soft((await order('measure')) - formerBytes, `after ${name}`).toBeLessThan(bytesMax)
  }
})
