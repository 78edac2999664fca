/** An embedded node compares its entries on command, and detects other workers of node:cluster. */

import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { connect as connectTcp, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { encodeClientFrame } from '../../src/wire/client/codec.ts'
import { VALUE_BYTES_LIMIT } from '../../src/wire/encoding/limits.ts'
import { encodePeerHello } from '../../src/wire/peer/codec.ts'
import { describeTogether, scratchFolder } from '../support/cleanup.ts'
import { eventually, listen, startClient, startCluster, startNode, startWaitingNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { collect } from '../support/store-suite.ts'

describeTogether('an embedded node', () => {
  it('compares its entries on command, and reports an acknowledged value that a concurrent write has replaced', async () => {
    const [a, b] = await startCluster('ab', { faults: true, conflictValues: true })
    await a.put('x', 0)
    await eventually(async () => (await b.get('x')) === 0)
    for (const reports of [await b.sync(), await b.sync('a')])
      expect(reports).toMatchObject([{ peer: 'a', differed: 0, taken: 0, removed: 0 }])
    const operator = startClient(a.url)
    await operator.admin.fault(['b'])
    await eventually(() => a.members().every(({ linked }) => !linked))
    const lost = await a.put('x', 'lost')
    const writtenMs = Date.now()
    await eventually(() => Date.now() > writtenMs)
    const kept = await b.put('x', 'kept')
    await operator.admin.fault([])
    await eventually(async () => (await a.get('x')) === 'kept')
    await eventually(() => a.conflicts().length + b.conflicts().length > 0)
    const [conflict] = [...a.conflicts({ prefix: 'x' }), ...b.conflicts({ prefix: 'x' })]
    expect(conflict).toMatchObject({
      key: 'x',
      lost: { node: 'a', time: lost.time },
      kept: { node: 'b', time: kept.time },
    })
    expect(Buffer.from(conflict?.lost.value ?? '', 'base64').toString()).toBe('"lost"')
    expect([...a.conflicts({ prefix: 'y' }), ...b.conflicts({ prefix: 'y' })]).toEqual([])
  })

  it('refuses to start without seeds if another worker of node:cluster runs a node', async () => {
    const [port] = await freePorts(1)
    const program = `
      import cluster from 'node:cluster'
      import { createNode } from ${JSON.stringify(new URL('../../dist/src/library/hearsay.js', import.meta.url).href)}
      if (cluster.isPrimary) for (const _ of [1, 2]) cluster.fork()
      else for (const options of [{ listen: '127.0.0.1:0' }, { listen: '127.0.0.1:${port}', seeds: ['127.0.0.1:1'] }])
        await createNode({ joinTimeoutMs: 0, logLevel: 'silent', ...options }).then(
          () => console.log('runs;'),
          ({ code, message }) => console.log(code, /connect\\(\\)/.test(message), ';'),
        )`
    const path = join(scratchFolder(), 'program.mjs')
    await writeFile(path, program)
    const workers = spawnProgram(process.execPath, [path])
    const [text] = await workers.until(/^([^;]*;){4}/)
    expect(text.split('\n').toSorted()).toEqual([
      'ERR_ADDRESS_IN_USE true ;',
      'ERR_INVALID_ARGUMENT true ;',
      'runs;',
      'runs;',
    ])
  })

  it('forgets a lost member after a command to any node', async () => {
    const [a, gone] = await startCluster('ab')
    await gone.close()
    await a.put('x', 1)
    await a.forget('b')
    expect(a.members().map(({ name }) => name)).toEqual(['a'])
    await eventually(() => a.status().stalenessMs !== undefined)
    await expect(a.forget('b')).rejects.toMatchObject({ code: 'ERR_NO_SUCH_MEMBER' })
  })

  it('leaves permanently on command: the other members have its writes, and forget it', async () => {
    const a = await startNode({ dataDir: scratchFolder() })
    let left = 0
    const b = await startNode({ name: 'b', dataDir: scratchFolder(), seeds: [a.url], onLeft: () => left++ })
    await eventually(() => a.members().some(({ name, linked }) => name === 'b' && linked))
    await b.put('x', 1)
    const operator = startClient(b.url)
    await expect(operator.admin.fault(['a'])).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    const leaving = operator.admin.leave()
    // The node has answered this request after it began to leave.
    await operator.admin.status()
    await expect(b.leave()).rejects.toMatchObject({ code: 'ERR_NOT_READY' })
    await leaving
    expect(await a.get('x')).toBe(1)
    expect(a.members().map(({ name }) => name)).toEqual(['a'])
    await expect(b.get('x')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await eventually(() => left === 1)
    await expect(a.leave()).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    await a.put('x', 2)
  })

  it('tells clients that it waits for its seeds', async () => {
    const [port = 0] = await freePorts(1)
    const mute = createServer()
    const seeds = [await listen(mute)]
    startWaitingNode({ name: 'new', listen: `127.0.0.1:${port}`, seeds, joinTimeoutMs: 600_000 })
    // The node listens before it dials its seed.
    await once(mute, 'connection')
    const ask = (path = '') => fetch(`http://127.0.0.1:${port}/${path}`).catch(() => undefined)
    await eventually(async () => {
      const answer = await ask()
      return answer?.status === 503 && (await answer.text()).includes('it has no data, and reaches 0 of 1 seed')
    })
    expect((await ask('healthz'))?.status).toBe(200)
    expect((await ask('readyz'))?.status).toBe(503)
    const early = () => startClient(`ws://127.0.0.1:${port}`, { failFast: true })
    expect(await early().admin.status()).toMatchObject({ name: 'new', state: 'joining', disk: 'ok' })
    await expect(early().get('x')).rejects.toMatchObject({ code: 'ERR_NOT_READY', retryable: true })
  })

  it('serves clients with `startAlone` after it has waited for its seeds in vain, but is not ready without a member', async () => {
    const seeds = [await listen(createServer())]
    const kv = await startNode({ name: 'new', seeds, joinTimeoutMs: 100, startAlone: true })
    const ask = (path = '') => fetch(`${kv.url.replace('ws:', 'http:')}/${path}`)
    expect(kv.status()).toMatchObject({ state: 'running', recovery: undefined })
    expect((await ask('readyz'))?.status).toBe(503)
    expect((await ask())?.status).toBe(426)
    expect(kv.status().unmetSeeds).toContain(seeds[0])
    await kv.put('x', 1)
    const member = await startNode({ name: 'member', seeds: [kv.url] })
    await eventually(async () => (await ask('readyz'))?.status === 200)
    expect(kv.status().unmetSeeds).toBeUndefined()
    expect(await member.get('x')).toBe(1)
  })
})

describe('nodes', () => {
  it('replicate values of the greatest size', async () => {
    const options = { valueBytesMax: VALUE_BYTES_LIMIT, codec: bytes }
    const a = await startNode({ ...options })
    // Together they exceed the queue of a link.
    const keys = ['1', '2', '3', '4', '5']
    for (const key of keys) await a.put(key, new Uint8Array(VALUE_BYTES_LIMIT))
    const b = await startNode({ name: 'b', seeds: [a.url], joinTimeoutMs: 60_000, ...options })
    expect(await collect(b.keys())).toEqual(keys)
  })
})

describe('bad input', () => {
  it('answers a plain HTTP GET, closes on garbage, wrong versions and oversized frames, and still serves clients', async () => {
    const kv = await startNode()
    await kv.put('x', 1)
    const http = kv.url.replace('ws:', 'http:')
    expect((await fetch(http)).status).toBe(426)
    await garbage(new URL(kv.url))
    const good = kv.status().origin
    const row = {
      origin: good.replace('a/', 'n9/'),
      sequence: 1,
      incarnation: 0,
      zone: '',
      address: '',
      lastWrite: 0,
      closedTime: 0,
      localStableTime: 0,
      viewHash: '0'.repeat(16),
      wallMs: 0,
      forgottenHash: '0'.repeat(16),
      joining: false,
    }
    const hello = { kind: 'hello', wire: 99, cluster: 'hearsay', heartbeat: row, words: [] } as const
    expect(await sent(`${kv.url}/peer`, encodePeerHello(hello))).toMatch(/version/)
    expect(await sent(`${kv.url}/peer`, Buffer.from('garbage'))).toMatch(/protocol/)
    expect(await sent(kv.url, Buffer.from('garbage'))).not.toBe('')
    expect(await sent(kv.url, encodeClientFrame({ kind: 'hello', wire: 99, cluster: '', client: '' }))).not.toBe('')
    expect(await sent(kv.url, Buffer.alloc(33 * 1024 * 1024))).toMatch(/1009|large|long|payload/i)
    expect(await sent(kv.url, 'text')).not.toBe('')
    expect((await fetch(http)).status).toBe(426)
    expect(await startClient(kv.url).get('x')).toBe(1)
  })
})

/** Sends bytes that are no HTTP. */
async function garbage({ hostname, port }: URL): Promise<void> {
  const socket = connectTcp(Number(port), hostname)
  await once(socket, 'connect')
  socket.on('error', () => {})
  socket.end(Buffer.from(Array.from({ length: 4_096 }, (_, i) => (i * 37) % 256)))
  socket.resume()
  await once(socket, 'close')
}

/** Sends one frame on a new WebSocket, and returns the reason with which the node closed it. */
async function sent(url: string, frame: Uint8Array | string): Promise<string> {
  const socket = new WebSocket(url, { perMessageDeflate: false })
  socket.on('error', () => {})
  await once(socket, 'open')
  socket.send(frame)
  const [code, reason] = (await once(socket, 'close')) as [number, Buffer]
  return `${code} ${reason}`
}
