/** `hearsay/socket.io` makes socket.io servers on several nodes act as one. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Server } from 'socket.io'
import { Manager, type Socket } from 'socket.io-client'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { createAdapter } from '../../src/adapters/socket-io.ts'
import { msgpack } from '../../src/client/store/msgpack-codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { atEnd } from '../support/cleanup.ts'
import { listen, startClient, startCluster, startNode, until } from '../support/nodes.ts'

let node: HearsayNode<unknown>
let client: Store<unknown>

beforeEach(async () => {
  const [a, b] = await startCluster('ab')
  node = a
  client = startClient(b.url)
})

interface Served {
  readonly server: Server
  /** Connects a browser, and resolves with it and all that it hears. */
  join(path?: string): Promise<{ socket: Socket; heard: unknown[] }>
}

async function serve(store: Store<unknown>, options?: { timeout: number }): Promise<Served> {
  const http = createServer()
  const url = `http://${await listen(http)}`
  const server = new Server(http, { adapter: createAdapter(store, options) })
  atEnd(() => server.close())
  const join: Served['join'] = async (path = '/') => {
    const socket = new Manager(url, { transports: ['websocket'] }).socket(path)
    atEnd(() => socket.close())
    const heard: unknown[] = []
    socket.onAny((...words) => heard.push(words))
    await once(socket as never, 'connect')
    return { socket, heard }
  }
  return { server, join }
}

/** Two servers that know each other, at two nodes; the second one through a client. */
async function servePair(): Promise<[Served, Served]> {
  const pair: [Served, Served] = [await serve(node), await serve(client)]
  const counts = () => Promise.all(pair.map(({ server }) => server.of('/').adapter.serverCount()))
  await until('the servers know each other', async () => (await counts()).every((count) => count === 2))
  return pair
}

describe('hearsay/socket.io', () => {
  it('broadcasts a payload as it was at the call', async () => {
    const { server, join } = await serve(node)
    const { heard } = await join()
    const moves = [1, 2]
    server.emit('moves', moves)
    moves.length = 0
    await until('the message arrives', () => heard.length > 0)
    expect(heard).toEqual([['moves', [1, 2]]])
  })

  it('applies broadcasts, direct messages and changes of rooms in the order of their calls', async () => {
    const { server, join } = await serve(node)
    const { socket, heard } = await join()
    const [served] = await server.local.fetchSockets()
    server.to('red').emit('too early')
    served?.join('red')
    server.to('red').emit('first')
    served?.emit('second')
    server.socketsLeave('red')
    server.to('red').emit('too late')
    server.socketsJoin('blue')
    server.to('blue').emit('third')
    server.disconnectSockets()
    server.emit('disconnected')
    await once(socket as never, 'disconnect')
    expect(heard.map(String)).toEqual(['first', 'second', 'third'])
  })

  it('broadcasts JSON and binary data to the browsers of all servers', async () => {
    const [one, two] = await servePair()
    const [near, far] = [await one.join(), await two.join()]
    const at = new Date(0)
    one.server.emit('news', { at, nothing: undefined, call: () => {} }, new Float32Array([1]), Buffer.from('bytes'))
    two.server.emit('last')
    const expected = [
      ['news', { at: at.toJSON() }, Buffer.from(new Float32Array([1]).buffer), Buffer.from('bytes')],
      ['last'],
    ]
    for (const { heard } of [near, far]) {
      await until('both messages arrive', () => heard.length === 2)
      expect(heard).toEqual(expect.arrayContaining(expected))
    }
  })

  it('drops messages that lack the fields of their type, with a warning for each', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    atEnd(() => warn.mockRestore())
    const one = await serve(node)
    const { heard } = await one.join()
    const typesWithData = [3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    const wrongData = [undefined, null, { opts: { rooms: 1 }, packet: 1, sockets: [null] }]
    const wrong = [
      null,
      ...typesWithData.flatMap((type) => wrongData.map((data) => ({ uid: 'x', nsp: '/', type, data }))),
    ]
    const data = { opts: { rooms: [], except: [] }, packet: { type: 2, data: ['last'] } }
    for (const message of [...wrong, { uid: 'x', nsp: '/', type: 3, data }])
      await node.sub('socket.io', msgpack).publish('/#', [JSON.stringify(message)])
    await until('the valid message arrives', () => heard.length > 0)
    expect(warn).toHaveBeenCalledTimes(wrong.length)
  })

  it('reaches a room on all servers, and no other room or namespace', async () => {
    const [one, two] = await servePair()
    for (const { server } of [one, two])
      for (const name of ['/chat', '/chat#2'])
        server.of(name).on('connection', (socket) => void socket.on('join', (room, done) => done(socket.join(room))))
    const [near, far, elsewhere] = [await one.join('/chat'), await two.join('/chat'), await two.join('/chat#2')]
    for (const { socket } of [near, far, elsewhere]) await socket.emitWithAck('join', 'red')
    const idle = await two.join('/chat')
    one.server.of('/chat').to('red').emit('hello')
    // The later message to all shows that the first one has not reached the others.
    for (const name of ['/chat', '/chat#2']) one.server.of(name).emit('end')
    for (const { heard } of [near, far, elsewhere, idle])
      await until('the last message arrives', () => heard.length > 0 && String(heard.at(-1)) === 'end')
    expect([near, far, elsewhere, idle].map(({ heard }) => heard.map(String))).toEqual([
      ['hello', 'end'],
      ['hello', 'end'],
      ['end'],
      ['end'],
    ])
  })

  it('finds, moves and asks the browsers of the other server', async () => {
    const [one, two] = await servePair()
    two.server.on('connection', (socket) => Object.assign(socket.data, { name: 'ada', secret: Buffer.from('x') }))
    const { socket } = await two.join()
    socket.on('question', (answer) => answer('yes'))
    const [found, ...others] = await one.server.fetchSockets()
    expect(found?.id).toEqual(socket.id)
    expect(found?.data).toEqual({ name: 'ada', secret: Buffer.from('x') })
    expect(others).toEqual([])
    expect(await one.server.timeout(5_000).emitWithAck('question')).toEqual(['yes'])
    one.server.socketsJoin('blue')
    await until('the browser is in the room', async () => (await one.server.in('blue').fetchSockets()).length === 1)
    two.server.on('ping', (answer) => answer('pong'))
    expect(await one.server.serverSideEmitWithAck('ping')).toEqual(['pong'])
  })

  it('finds the other servers without a call of `init`, which socket.io makes only since 4.8.2', async () => {
    await serve(node)
    const adapter = createAdapter(client)(new Server().of('/'))
    atEnd(() => adapter.close())
    await expect.poll(() => adapter.serverCount()).toBe(2)
  })

  it("works on an application's wrapper of a store", async () => {
    await serve(node)
    const hidingSymbols: ProxyHandler<object> = {
      get: (store, name) => (typeof name === 'symbol' ? undefined : Reflect.get(store, name).bind(store)),
    }
    const sub = (prefix: string, codec: never) => new Proxy(client.sub(prefix, codec), hidingSymbols)
    const { server } = await serve({ sub } as never)
    await expect.poll(() => server.of('/').adapter.serverCount()).toBe(2)
  })

  it('serves more namespaces than a client has subscriptions, also after one has closed', async () => {
    const [one, two] = await servePair()
    const names = Array.from({ length: 300 }, (_, index) => `/customer-${index}`)
    const heard: string[] = []
    for (const name of names) two.server.of(name).on('news', () => heard.push(name))
    await two.server.of('/closed').adapter.close()
    await expect.poll(() => one.server.of('/customer-299').adapter.serverCount()).toBe(2)
    for (const name of names) one.server.of(name).serverSideEmit('news')
    await expect.poll(() => heard).toEqual(names)
  })

  it('serves many namespaces with a token that covers only those', async () => {
    const guarded = await startNode({ secret: 'S'.repeat(40) })
    const token = await guarded.token({ name: 'shop', ttl: 600_000, write: ['socket.io/#', 'socket.io/shop-'] })
    const [one, two] = [await serve(guarded), await serve(startClient(guarded.url, { token }))]
    for (let index = 1; index <= 20; index++) for (const { server } of [one, two]) server.of(`/shop-${index}`)
    await expect.poll(() => two.server.of('/shop-20').adapter.serverCount()).toBe(2)
  })

  it('emits an error if it cannot subscribe', async () => {
    await Promise.all(Array.from({ length: 256 }, () => client.subscribe('other').ready))
    const adapter = createAdapter(client)(new Server().of('/'))
    atEnd(() => adapter.close())
    const [error] = await once(adapter, 'error')
    expect(error.cause.code).toBe('ERR_OVERLOADED')
  })

  it('calls acknowledgements in the async context of their emit', async () => {
    const [one, two] = await servePair()
    const { socket } = await two.join()
    socket.on('question', (answer) => answer())
    two.server.on('question', (answer) => answer())
    const user = new AsyncLocalStorage<string>()
    const userAfter = (emit: (ack: () => void) => void): Promise<unknown> =>
      new Promise((resolve) => user.run('ada', emit, () => resolve(user.getStore())))
    expect(await userAfter((ack) => one.server.timeout(600_000).emit('question', ack))).toBe('ada')
    expect(await userAfter((ack) => one.server.serverSideEmit('question', ack))).toBe('ada')
    user.disable()
  })

  it('does not wait for a server that has stopped', async () => {
    const [one, two] = await servePair()
    await two.server.close()
    await client.close()
    await until('the other server knows', async () => (await one.server.of('/').adapter.serverCount()) === 1)
    expect(await one.server.fetchSockets()).toEqual([])
  })

  it('throws from `emit` if the payload cannot be encoded, as the default adapter does', async () => {
    const { server } = await serve(node)
    server.of('/').adapter.on('error', () => {})
    expect(() => server.emit('row', { id: 1n })).toThrow(/BigInt/)
  })

  it('does not wait for a server that has broadcast after it closed', async () => {
    const [one, two] = await servePair()
    const { heard } = await one.join()
    await two.server.of('/').adapter.close()
    two.server.emit('left')
    await until('the message arrives', () => heard.length > 0)
    expect(await one.server.fetchSockets()).toHaveLength(1)
  })

  it('answers a question that is pending when it closes', async () => {
    const [one, two] = await servePair()
    await one.join()
    const sockets = two.server.fetchSockets()
    await two.server.of('/').adapter.close()
    await client.close()
    expect(await sockets).toHaveLength(1)
  })

  it('answers a question after it has closed', async () => {
    const [one, two] = await servePair()
    await one.join()
    await two.server.of('/').adapter.close()
    expect(await two.server.fetchSockets()).toHaveLength(1)
  })

  it('keeps working when a socket has data that cannot be sent', async () => {
    const [one, two] = await servePair()
    const { socket } = await two.join()
    const [held] = await two.server.local.fetchSockets()
    Object.assign(held!.data, { self: held!.data })
    await expect(one.server.timeout(100).fetchSockets()).rejects.toThrow('missing 1 responses')
    held!.data.self = 'ada'
    expect((await one.server.fetchSockets()).map(({ id }) => id)).toEqual([socket.id])
  })

  it('reaches a namespace and a room with any name', async () => {
    const [one, two] = await servePair()
    const [name, room] = [`/${'x'.repeat(2_000)}`, `\ud800\0${'x'.repeat(2_000)}`]
    for (const { server } of [one, two]) server.of(name).on('connection', (socket) => void socket.join(room))
    const { socket, heard } = await two.join(name)
    await until('the browser is found', async () => (await one.server.of(name).in(room).fetchSockets()).length === 1)
    one.server.of(name).to(room).emit('news')
    await once(socket as never, 'news')
    expect(heard).toEqual([['news']])
  })

  it('serves its own browsers during an outage, reports lost messages, and fails cluster-wide requests', async () => {
    const away = startClient(node.url, { discover: false, timeout: 600_000 })
    const { server, join } = await serve(away, { timeout: 250 })
    const { socket } = await join()
    await node.close()
    await until('the client has lost its node', () => away.status === 'connecting')
    const reported = new Promise((resolve) => server.of('/').adapter.on('error', resolve))
    server.emit('news')
    await once(socket as never, 'news')
    expect(await reported).toMatchObject({ cause: { code: 'ERR_UNREACHABLE' } })
    await expect(server.fetchSockets()).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    await expect(server.serverSideEmitWithAck('ping')).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    expect(await server.local.fetchSockets()).toHaveLength(1)
    await away.close()
  })

  it('warns once of broadcasts that it cannot send, if nobody listens for errors', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    atEnd(() => warn.mockRestore())
    const { server, join } = await serve(node)
    const { heard } = await join()
    for (const name of ['one', 'two']) server.emit(name, 'x'.repeat(2 ** 20))
    await until('the browser has both', () => heard.length === 2)
    expect(warn.mock.calls.map(String)).toEqual([expect.stringContaining('the other servers may miss a message')])
  })

  it('drops a malformed message, and keeps working', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    atEnd(() => warn.mockRestore())
    const [one, two] = await servePair()
    const { heard } = await two.join()
    await node.publish('socket.io/#', 'no message')
    one.server.emit('news')
    await until('the next message arrives', () => heard.length > 0)
    expect(warn.mock.calls.map(String)).toEqual([
      expect.stringContaining('dropped a message on /#'),
      expect.stringContaining('dropped a message on /#'),
    ])
  })
})
