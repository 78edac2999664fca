/**
 * A node, a client and the command work under Bun and Deno, with the permissions that docs/compatibility.md lists.
 * `.ci/with` installs each runtime, and the tests fail if it cannot.
 */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { describe, expect } from 'vitest'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { startClient, startNode } from '../support/nodes.ts'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { importOf, projectFolder, startUnder } from './programs.ts'

const it = itNeeds('linux')

const CLIENT = ['--allow-net']
const NODE = [...CLIENT, '--allow-env', '--allow-sys']
const NODE_WITH_FOLDER = [...NODE, '--allow-read=data', '--allow-write=data']
const COMMAND = [...NODE, '--allow-read', '--allow-write=data']
const SERVE = [PROGRAM, 'serve', '--listen', '127.0.0.1:0', '--log-format', 'text']
const SERVING_AT = /node a of cluster hearsay at (ws:[^,]+)/

const COUNTING_NODE = `
  const { createNode } = ${importOf('hearsay')}
  const node = await createNode({ name: 'a', listen: '127.0.0.1:0', dataDir: 'data', logLevel: 'error' })
  console.log('start', await node.update('starts', (starts = 0) => starts + 1))`

describe.each(['bun', 'deno'])('under %s', (runtime) => {
  it('an embedded node without a folder stores a value, publishes a call for a tracer, and closes', async () => {
    const folder = projectFolder(`
      const { createNode } = ${importOf('hearsay')}
      const node = await createNode({ listen: '127.0.0.1:0', logLevel: 'error' })
      await node.put('greeting', 'hello')
      const { tracingChannel } = await import('node:diagnostics_channel')
      tracingChannel('hearsay:call').subscribe({ asyncEnd: (call) => console.log(call.operation, call.key) })
      console.log(await node.get('greeting'))
      await node.close()`)
    const program = startUnder(runtime, NODE, ['app.mjs'], folder)
    await program.ended
    expect(program.stdout.text).toBe('get greeting\nhello\n')
  })

  it('a local cluster pauses and stops its nodes, ignores `.env`, and takes actions from a shell', async () => {
    const folder = projectFolder(`
      const { startCluster } = ${importOf('local')}
      const cluster = await startCluster({ nodes: 1 })
      await cluster.pause('n1')
      await cluster.resume('n1')
      await cluster.connect().put('mode', 'day')
      await cluster.stop('n1')
      await cluster.start('n1')
      if (!(await cluster.connect().has('mode'))) throw new Error('the data is gone')
      await cluster.close()`)
    writeFileSync(join(folder, '.env'), 'HEARSAY_CLUSTER=production\n')
    expect(await startUnder(runtime, ['--allow-all'], ['app.mjs'], folder).ended).toMatchObject({ code: 0 })
    const action = [...(runtime === 'deno' ? ['deno', 'run', '--allow-all'] : ['bun']), PROGRAM, 'local', 'heal']
    await startUnder(
      runtime,
      ['--allow-all'],
      [PROGRAM, 'local', 'run', '--nodes', '1', '--', ...action],
      folder,
    ).until(/is whole/)
  })

  it('an embedded node locks its data folder, and recovers after a crash', async () => {
    const folder = projectFolder(COUNTING_NODE)
    const startCounting = (): Subprocess => startUnder(runtime, NODE_WITH_FOLDER, ['app.mjs'], folder)
    const first = startCounting()
    await first.until(/start 1/)
    await startCounting().until(/uses the data folder/)
    await expect(startNode({ dataDir: join(folder, 'data') })).rejects.toThrow(`pid ${first.child.pid}`)
    await first.kill()
    await startCounting().until(/start 2/)
  })

  it('an embedded node respects the lock of a node under Node.js', async () => {
    const folder = projectFolder(COUNTING_NODE)
    await startNode({ name: 'a', dataDir: join(folder, 'data') })
    await startUnder(runtime, NODE_WITH_FOLDER, ['app.mjs'], folder).until(new RegExp(`pid ${process.pid}`))
  })

  it('a client writes, and closes', async () => {
    const node = await startNode()
    const folder = projectFolder(`
      const { connect } = ${importOf('client')}
      const kv = connect('${node.url}')
      await kv.put('greeting', 'hello')
      await kv.close()`)
    const program = startUnder(runtime, CLIENT, ['app.mjs'], folder)
    expect((await program.ended).code, program.stdout.text).toBe(0)
    expect(await node.get('greeting')).toBe('hello')
  })

  it('the command serves peers, clients, HTTP and Redis, and shuts down cleanly', async () => {
    const folder = scratchFolder()
    const peer = await startNode({ name: 'b' })
    const flags = ['--name', 'a', '--data-dir', 'data', '--resp', '127.0.0.1:0', '--seeds', peer.url]
    const server = startUnder(runtime, COMMAND, [...SERVE, ...flags], folder)
    const [, url = ''] = await server.until(SERVING_AT)
    await startClient(url).put('greeting', 'hello')
    await expect.poll(() => peer.get('greeting')).toBe('hello')
    expect(await (await fetch(`${url.replace('ws', 'http')}/kv/greeting`)).json()).toBe('hello')

    const [, redisPort] = await server.until(/Redis clients.* port=(\d+)/)
    const redis = createConnection(Number(redisPort), '127.0.0.1')
    atEnd(() => redis.destroy())
    redis.end('PING\r\n')
    expect(String(await once(redis, 'data'))).toBe('+PONG\r\n')

    await startUnder(runtime, COMMAND, [PROGRAM, 'get', 'greeting', '--url', url], folder).until(/^"?hello/)
    server.child.kill('SIGTERM')
    expect((await server.ended).code).toBe(0)
  })
})

it('the command under Bun dials and accepts links with a secret', async () => {
  const folder = scratchFolder()
  const generator = spawnProgram(process.execPath, [PROGRAM, 'secret'])
  const [secret] = await generator.until(/\S+(?=\n)/)
  writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 })
  const peer = await startNode({ name: 'b', secret })
  await peer.put('greeting', 'hello')
  const server = startUnder(
    'bun',
    [],
    [...SERVE, '--in-memory', '--name', 'a', '--secret-file', 'secret', '--seeds', peer.url],
    folder,
  )
  const [, url = ''] = await server.until(SERVING_AT)
  const client = startClient(url, { secret, discover: false })
  await expect.poll(() => client.get('greeting')).toBe('hello')
})

it('Deno refuses a data folder whose path is too long for the socket of its lock', async () => {
  const folder = projectFolder(COUNTING_NODE.replace("'data'", `'data/${'x'.repeat(64)}'`))
  await startUnder('deno', NODE_WITH_FOLDER, ['app.mjs'], folder).until(/its path may have at most 64 bytes/)
})
