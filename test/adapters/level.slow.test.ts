/** `hearsay/level` passes the suite of abstract-level, on an embedded node and through a connection. */

import { type EventEmitter, once } from 'node:events'
import { createRequire } from 'node:module'
import { isDeepStrictEqual } from 'node:util'
import { beforeEach, describe, expect, it } from 'vitest'
import { HearsayLevel } from '../../src/adapters/level.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import { SCAN_SNAPSHOTS_MAX } from '../../src/core/store/scan-snapshots.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { startClient, startNode } from '../support/nodes.ts'

/**
 * The assertions for the features that `supports` declares. The suite's others test snapshots and synchronous reads.
 */
const ASSERTIONS = 4_296

/** A row of tape's report: an assertion or another event. */
interface Row {
  readonly type: string
  readonly id: number
  readonly name: string
  readonly ok: boolean
  /** Number of the test that the assertion belongs to. */
  readonly test: number
}

type Assertion = (this: unknown, ...given: unknown[]) => void

interface Harness {
  (...test: unknown[]): void
  createStream(options: { objectMode: true }): EventEmitter
}

// Neither package has types.
const require = createRequire(import.meta.url)
const { createHarness, Test } = require('tape') as {
  createHarness: (options: { autoclose: true }) => Harness
  Test: { prototype: Record<'same' | 'pass', Assertion> }
}
const suite = require('abstract-level/test') as (options: {
  test: Harness
  factory: (options: object) => unknown
}) => void

/** The comparison of tape takes half of the time of the suite. It remains for values that differ, and words the failure. */
const { same, pass } = Test.prototype
Test.prototype.same = function (actual, expected, message): void {
  if (isDeepStrictEqual(actual, expected)) pass.call(this, message)
  else same.call(this, actual, expected, message)
}

/** Each database uses its own part of the store. */
async function runSuite(store: Store<unknown>): Promise<{ passed: number; failed: string[] }> {
  const test = createHarness({ autoclose: true })
  const rows = test.createStream({ objectMode: true })
  let databases = 0
  suite({ test, factory: (options) => new HearsayLevel(store.sub(`${databases++}/`), options) })
  const names = new Map<number, string>()
  const failed: string[] = []
  let passed = 0
  rows.on('data', ({ type, id, name, ok, test }: Row) => {
    if (type === 'test') names.set(id, name)
    if (type === 'assert' && ok) passed++
    if (type === 'assert' && !ok) failed.push(`${names.get(test)}: ${name}`)
  })
  await once(rows, 'end')
  return { passed, failed }
}

describe('hearsay/level', () => {
  let node: HearsayNode<unknown>

  beforeEach(async () => {
    node = await startNode()
  })

  it(`passes all ${ASSERTIONS} assertions of abstract-level on a node in this process`, async () => {
    expect(await runSuite(node.sub('near/'))).toEqual({ passed: ASSERTIONS, failed: [] })
  })

  it(`passes all ${ASSERTIONS} assertions through a client`, async () => {
    expect(await runSuite(startClient(node.url).sub('far/'))).toEqual({ passed: ASSERTIONS, failed: [] })
  })

  it('keeps text keys unchanged in the store, and leaves the store open', async () => {
    const store = node.sub('text/', string)
    const level = new HearsayLevel(store)
    await store.put('größe', 'XL')
    expect(await level.get('größe')).toBe('XL')
    await level.put('naïve', 'ja')
    await level.close()
    expect(await store.get('naïve')).toBe('ja')
  })

  it('reads synchronously only on an embedded node', async () => {
    const db = new HearsayLevel(node)
    await db.put('k', 'v')
    expect(db.getSync('k')).toBe('v')
    expect(db.getSync('none')).toBeUndefined()
    const remote = new HearsayLevel(startClient(node.url))
    await remote.open()
    expect(() => remote.getSync('k')).toThrow(expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }))
  })

  it('accepts more keys in one call than the store does', async () => {
    const level = new HearsayLevel(node.sub('many/'))
    const keys = Array.from({ length: 2_500 }, (_, i) => `${i}`.padStart(4, '0'))
    await level.batch(keys.map((key) => ({ type: 'put', key, value: key })))
    expect(await level.getMany([...keys, 'no'])).toEqual([...keys, undefined])
    expect(await level.hasMany([...keys, 'no'])).toEqual([...keys.map(() => true), false])
    await level.clear({ gte: '0100', reverse: true, limit: 1_200 })
    expect(await level.keys().all()).toEqual(keys.slice(0, 1_300))
    await level.clear({ gte: '0100' })
    expect(await level.keys().all()).toEqual(keys.slice(0, 100))
  })

  it('iterates to the end although the node has dropped the snapshot of the scan', async () => {
    const store = node.sub('long/', string)
    const keys = Array.from({ length: 1_500 }, (_, i) => `${i}`.padStart(4, '0'))
    await store.batch(keys.map((key) => ({ type: 'put', key, value: key })))
    for (const reverse of [false, true]) {
      const iterator = new HearsayLevel(store).keys({ reverse })
      const first = await iterator.next()
      const others = Array.from({ length: SCAN_SNAPSHOTS_MAX }, () => store.keys())
      for (const other of others) await other.next()
      expect([first, ...(await iterator.all())]).toEqual(reverse ? keys.toReversed() : keys)
      for (const other of others) await other.return?.()
    }
  })
})
