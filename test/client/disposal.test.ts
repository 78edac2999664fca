/** The paged reads whose types are disposable really end at the end of an `await using` block. */

import { expect, it } from 'vitest'
import { type Client, type DisposableIterator, readHistory } from '../../src/client/index.ts'
import { SCAN_PAGE_ENTRIES } from '../../src/client/store/scan-pages.ts'
import type { HearsayNode } from '../../src/index.ts'
import { startClient, startNode } from '../support/nodes.ts'

const OPEN_SCANS_MAX = 64
const READS: Record<string, (kv: Client, node: HearsayNode) => DisposableIterator<unknown>> = {
  'a scan of a client': (kv) => kv.scan(),
  'a scan of a node': (_, node) => node.scan(),
  'the keys of a sub': (kv) => kv.sub('a/').keys(),
  'the raw entries': (kv) => kv.admin.scanEntries(),
  'the merged types': (kv) => kv.admin.mergedTypes(),
  'a backup of a client': (kv) => kv.admin.backup(),
  'a backup of a node': (_, node) => node.backup(),
  'the watch of a lease': (kv) => kv.watchLease('job'),
  'a history': (kv) => readHistory(kv),
}

it.each(Object.entries(READS))('disposing of %s ends the iteration', async (_, read) => {
  const node = await startNode()
  await node.counter('a/1').add()
  const iterator = read(startClient(node.url), node)
  await iterator[Symbol.asyncDispose]()
  expect(await iterator.next()).toMatchObject({ done: true })
})

it('a client can abandon more scans than it may have open, if it disposes of them', async () => {
  const node = await startNode()
  await Promise.all(Array.from({ length: SCAN_PAGE_ENTRIES + 1 }, (_, at) => node.put(`k${at}`, at)))
  const kv = startClient(node.url)
  for (let scans = 0; scans <= OPEN_SCANS_MAX; scans++) {
    await using keys = kv.keys()
    expect(await keys.next()).toEqual({ done: false, value: 'k0' })
  }
})

it('disposing of a subscription to a mirror removes its listener', async () => {
  const node = await startNode()
  const mirror = await node.mirror().ready
  const heard: string[] = []
  {
    using _subscription = mirror.subscribe((key) => heard.push(key))
  }
  const changed = new Promise((resolve) => mirror.subscribe(resolve))
  await node.put('a', 1)
  await changed
  expect(heard).toEqual([])
})
