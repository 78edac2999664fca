/** Each function of the application runs in the async context of the call that it belongs to, whoever triggers it. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { SessionStore } from '../../src/adapters/session.ts'
import { inCallerContext } from '../../src/client/calls/caller-context.ts'
import { type Codec, json, string } from '../../src/client/codecs/codec.ts'
import type { Elections } from '../../src/client/leases/lease.ts'
import type { Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient, startNode, startVoter } from '../support/nodes.ts'

const user = new AsyncLocalStorage<string>()
const asAda = <T>(call: () => T): T => user.run('ada', call)
const asBob = <T>(call: () => T): T => user.run('bob', call)

/** The name of each function that has run, with the users that it has seen. */
let seen: Map<string, Set<string | undefined>>

beforeEach(() => {
  seen = new Map()
})
// An active storage slows down the promises of the test files that follow in this process.
afterAll(() => user.disable())

function spy(name: string): () => undefined {
  const own = seen
  return () => void own.set(name, new Set(own.get(name)).add(user.getStore()))
}

function spyingCodec(): Codec<unknown> {
  const [encoded, decoded] = [spy('encode'), spy('decode')]
  return {
    name: 'spy',
    encode: (value) => encoded() ?? json.encode(value),
    decode: (bytes) => decoded() ?? json.decode(bytes),
  }
}

async function expectOnlyAdaIn(...names: readonly string[]): Promise<void> {
  await expect.poll(() => names.filter((name) => !seen.has(name))).toEqual([])
  for (const name of names) expect(seen.get(name), name).toEqual(new Set(['ada']))
}

describe.each<[string, (node: HearsayNode) => Store & Elections]>([
  ['an embedded node', (node: HearsayNode) => node],
  ['a client', (node: HearsayNode) => startClient(node.url)],
])('the async context on %s', (_, open) => {
  it('is kept for updates that share a write, and for the work and signal of a lease', async () => {
    const kv = open(await startVoter())
    const users = ['ada', 'bob', 'cy']
    const addUser = () => kv.update('guests', (guests = []) => [...(guests as string[]), user.getStore()])
    await Promise.all(users.map((name) => user.run(name, addUser)))
    expect(await kv.get('guests')).toEqual(users)

    const lease = await asAda(() => kv.acquire('job'))
    lease.signal.addEventListener('abort', spy('abort'))
    const led = asAda(() => kv.lead('job', async () => spy('work')()))
    await asBob(() => lease.release())
    await led
    await expectOnlyAdaIn('abort', 'work')
  })

  it('is kept for the codec and onError of reads and writes', async () => {
    const kv = open(await startNode())
    const own = kv.sub('', spyingCodec())
    void asBob(() => kv.sub('', string).put('bad', 'no JSON'))
    await asAda(() => Promise.all([own.put('a', 1), own.batch([{ type: 'put', key: 'b', value: 1 }])]))
    void asBob(() => kv.get('a'))
    await asAda(() =>
      Promise.all([
        own.get('a'),
        own.getMany(['bad'], { onError: spy('getMany') }),
        own.scan({ onError: spy('scan') }).toArray(),
      ]),
    )
    await expectOnlyAdaIn('encode', 'decode', 'getMany', 'scan')
  })

  it('is kept for the codec and onError of streams, and for the listeners of a mirror', async () => {
    const kv = open(await startNode())
    const own = kv.sub('', spyingCodec())
    const drain = async (events: AsyncIterable<unknown>): Promise<void> => {
      for await (const _event of events);
    }
    const mirror = await asBob(() => kv.mirror('good').ready)
    await asAda(async () => {
      mirror.subscribe(spy('listener'))
      void drain(own.watch({ prefix: 'bad', onError: spy('watch') }))
      const messages = own.subscribe({ onError: spy('subscribe') })
      void drain(messages)
      await messages.ready
      await own.mirror({ prefix: 'bad', onError: spy('mirror') }).ready
      await own.map('map').mirror({ onError: spy('mirror of a map') }).ready
    })
    const text: Store<string> = kv.sub('', string)
    await asBob(() =>
      Promise.all([text.put('bad', '?'), text.publish('bad', '?'), text.map('map').set('a', '?'), kv.put('good', 1)]),
    )
    await expectOnlyAdaIn('decode', 'listener', 'watch', 'subscribe', 'mirror', 'mirror of a map')
  })

  it('is kept for the callbacks of the session store', async () => {
    const sessions = new SessionStore(open(await startNode()))
    asBob(() => sessions.length(() => {}))
    asAda(() => sessions.set('id', { cookie: { originalMaxAge: null } }, spy('set')))
    asAda(() => sessions.get('id', spy('get')))
    await expectOnlyAdaIn('set', 'get')
  })
})

describe('the async context', () => {
  it('of connect is kept for token and onStatus', async () => {
    const { url } = await startNode()
    const kv = asAda(() => startClient(url, { token: () => spy('token')() ?? 'any', onStatus: spy('onStatus') }))
    await asBob(() => kv.has('a').finally(() => kv.close()))
    await expectOnlyAdaIn('token', 'onStatus')
  })

  it('of a call of onStatus is kept for its listener', async () => {
    const { url } = await startNode()
    const kv = asBob(() => startClient(url))
    asAda(() => kv.onStatus(spy('listener')))
    await asBob(() => kv.has('a').finally(() => kv.close()))
    await expectOnlyAdaIn('listener')
  })

  it('is kept in an edge runtime, where the functions of process throw', () => {
    vi.stubGlobal('AsyncLocalStorage', AsyncLocalStorage)
    const builtin = vi.spyOn(process, 'getBuiltinModule').mockImplementation(() => expect.unreachable())
    atEnd(() => vi.unstubAllGlobals())
    atEnd(() => builtin.mockRestore())
    expect(asBob(asAda(() => inCallerContext(() => user.getStore())))).toBe('ada')
  })
})
