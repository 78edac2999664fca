/** An adapter never bypasses a wrapper that the application has put around its store. */

import { promisify } from 'node:util'
import { Server } from 'socket.io'
import { describe, expect, it } from 'vitest'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { HearsayLevel } from '../../src/adapters/level.ts'
import { SessionStore } from '../../src/adapters/session.ts'
import { createAdapter } from '../../src/adapters/socket-io.ts'
import type { Store } from '../../src/client/store/store.ts'
import { startNode } from '../support/nodes.ts'

const METHODS = ['batch', 'getEntry', 'getMany', 'has', 'publish', 'subscribe', 'counter'] as const
const KEYS = Array.from({ length: 1_001 }, (_, at) => `k${at}`)

function recordingMethods(store: Store, calls: Set<string>): object {
  const methods = METHODS.map((name) => {
    const original = store[name]
    const recording = (...args: unknown[]): unknown => {
      calls.add(name)
      return Reflect.apply(original, store, args)
    }
    return [name, recording]
  })
  return Object.fromEntries(methods)
}

describe.each<[string, (store: Store, methods: object) => object]>([
  ['a plain object', (_, methods) => methods],
  ['a store with replaced methods', Object.assign],
  [
    'a store with overrides on its prototype',
    (store, methods) => Object.setPrototypeOf(store, Object.setPrototypeOf(methods, Object.getPrototypeOf(store))),
  ],
  ['an object that inherits from a store', (store, methods) => Object.setPrototypeOf(methods, store)],
  [
    'a proxy',
    (store, methods) => new Proxy(store, { get: (_, name) => Reflect.get(name in methods ? methods : store, name) }),
  ],
])('%s', (_, wrap) => {
  it.each<[string, string, (store: Pick<Store, 'sub'>) => unknown]>([
    ['has', 'Level', (store) => new HearsayLevel(store).hasMany(['a'])],
    ['getMany', 'Level', (store) => new HearsayLevel(store).getMany(KEYS)],
    ['getMany', 'Keyv', (store) => new KeyvHearsay(store).getMany(KEYS)],
    ['getEntry', 'sessions', (store) => promisify(SessionStore.prototype.destroy).call(new SessionStore(store), 'id')],
    ['subscribe', 'socket.io', (store) => createAdapter(store)(new Server().of('/')).close()],
  ])('receives the %s of %s', async (method, _, use) => {
    const node = await startNode()
    const calls = new Set<string>()
    const sub = (prefix: string, codec: never): object => {
      const store = node.sub(prefix, codec)
      return wrap(store, recordingMethods(store, calls))
    }
    await use({ sub } as never)
    expect(calls).toContain(method)
  })
})
