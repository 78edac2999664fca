/** Callbacks that fire late run in the async context of their own call. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { string } from '../../src/client/codecs/codec.ts'
import type { Elections } from '../../src/client/leases/lease.ts'
import type { Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { offline } from '../../src/offline/index.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, startClient, startNode } from '../support/nodes.ts'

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

async function expectOnlyAdaIn(...names: readonly string[]): Promise<void> {
  await expect.poll(() => names.filter((name) => !seen.has(name))).toEqual([])
  for (const name of names) expect(seen.get(name), name).toEqual(new Set(['ada']))
}

describe.each<[string, (node: HearsayNode) => Store & Elections]>([
  ['an embedded node', (node: HearsayNode) => node],
  ['a client', (node: HearsayNode) => startClient(node.url)],
])('the async context on %s', (_, open) => {
  it('is kept for onNoVoters', async () => {
    const kv = open(await startNode())
    asAda(() => kv.acquire('job', { onNoVoters: spy('onNoVoters') })).catch(() => {})
    await expectOnlyAdaIn('onNoVoters')
  })
})

describe('the async context', () => {
  it('of createNode is kept for logger and onLeft', async () => {
    const other = await startNode()
    const log = spy('logger')
    const logger = { debug: log, info: log, warn: log, error: log }
    const node = await asAda(() => startNode({ name: 'b', seeds: [other.url], logger, onLeft: spy('onLeft') }))
    await asBob(() => node.leave())
    await expectOnlyAdaIn('logger', 'onLeft')
  })

  it('of an offline mirror is kept for its options and listeners', async () => {
    const node = await startNode()
    await node.put('note', 'theirs')
    await node.sub('', string).put('bad', 'no JSON')
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-context-'))
    atEnd(() => rmSync(folder, { recursive: true }))
    const kv = startClient(node.url)
    const callbacks = { merge: spy('merge'), onConflict: spy('onConflict'), onError: spy('onError') }
    const notes = asAda(() => offline(kv, { name: 'notes', folder, ...callbacks }))
    atEnd(() => notes.close())
    asAda(() => notes.subscribe(spy('listener')))
    await asBob(() => notes.set('note', 'mine'))
    await eventually(() => notes.has('bad'))
    asBob(() => notes.get('bad'))
    await expectOnlyAdaIn('merge', 'onConflict', 'onError', 'listener')
  })
})
