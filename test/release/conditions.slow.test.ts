/** At a node of the previous release, a condition or an acknowledgement holds, or its call fails with the cause. */

// biome-ignore-all lint/suspicious/noExplicitAny: the types of these calls do not declare `ifVersion`.

import { expect, it, onTestFinished } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { QUIET, startClient, startNode } from '../support/nodes.ts'
import { hideWarnings } from '../support/warnings.ts'
import { useRelease } from './unpacked-release.ts'

const released = useRelease(LATEST_RELEASE)
const TOO_OLD = { code: 'ERR_PROTOCOL', message: expect.stringContaining('upgrade that node'), maybeApplied: false }
const put = (key: string) => ({ type: 'put', key, value: 1 })

hideWarnings()

/** A node of each release, which both have the key `a` and the map `seats`. */
async function startPair() {
  const node = await startNode()
  const old = await released().createNode({ ...QUIET, name: 'old', seeds: [node.url] })
  onTestFinished(() => old.close())
  await old.map('seats').set('1', 'ada', { ack: 2 })
  const ifVersion = await old.put('a', 0, { ack: 2 })
  return { node, old, ifVersion }
}

it.each<[string, (kv: any, ifVersion: unknown) => Promise<unknown>]>([
  ['the claim of a field', (kv) => kv.map('seats').set('1', 'eve', { ifVersion: null })],
  ['the version of a batch of several keys', (kv, ifVersion) => kv.batch([put('a'), put('b')], { ifVersion })],
  ['an agreed batch of several keys', (kv) => kv.batch([put('a'), put('b')], { agree: true })],
  ['a check', (kv, ifVersion) => kv.batch([{ type: 'check', key: 'a', ifVersion }], { agree: true })],
  ['an acknowledged removal of a missing field', (kv) => kv.map('seats').delete('2', { ack: 2 })],
  ['an acknowledged deletePrefix that finds no key', (kv) => kv.deletePrefix('none/', { ack: 2 })],
])('refuses %s', async (_, call) => {
  const { old, ifVersion } = await startPair()
  await expect(call(startClient(old.url, { discover: false }), ifVersion)).rejects.toMatchObject(TOO_OLD)
})

it.each<[string, (kv: any, ifVersion: unknown) => Promise<unknown>]>([
  ['the version of a batch of one key', (kv, ifVersion) => kv.batch([put('a')], { ifVersion })],
  ['a batch of new keys', (kv) => kv.batch([put('b'), put('c')], { ifVersion: null })],
  ['an acknowledged removal of a field', (kv) => kv.map('seats').delete('1', { ack: 2 })],
  ['an acknowledged deletePrefix', (kv) => kv.deletePrefix('a', { ack: 2 })],
])('serves %s', async (_, call) => {
  const { old, ifVersion } = await startPair()
  expect(await call(startClient(old.url, { discover: false }), ifVersion)).toBeTruthy()
})

it('refuses an agreed batch while the old node votes', async () => {
  const { node } = await startPair()
  await node.setVoters(['old'])
  await node.put('a', 1, { agree: true })
  await expect(node.update(['a', 'b'], () => [1, 2])).rejects.toMatchObject(TOO_OLD)
})

it('replicates an agreed batch to an old node that does not vote, and shows it nothing else', async () => {
  const { node, old } = await startPair()
  await node.setVoters([node.name])
  await node.update(['a', 'b'], () => [1, 2])
  expect(await old.get('b', { agree: true })).toBe(2)
  expect(await Array.fromAsync(old.keys())).toEqual(['a', 'b', 'seats'])
})

it('refuses a condition that reaches the old node after a failover', async () => {
  const { node, old } = await startPair()
  const kv: any = startClient(node.url)
  await kv.map('seats').set('2', 'bob', { ifVersion: null })
  await node.close()
  await expect(kv.map('seats').set('1', 'eve', { ifVersion: null })).rejects.toMatchObject({ code: 'ERR_PROTOCOL' })
  expect(await old.map('seats').get('1')).toBe('ada')
})

it('counts the old node for a removal that changes nothing', async () => {
  const { node } = await startPair()
  expect(await node.map('seats').delete('2', { ack: 2 })).toBe(false)
})
