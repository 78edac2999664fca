/**
 * Goes through the table of calls and options on a real node. Each option has a probe value, which changes the result or
 * the stored data wherever it is used. Every cell is compared with the same call without the option.
 */

// biome-ignore-all lint/suspicious/noExplicitAny: the calls get options that their types forbid.

import { describe, expect, it, vi } from 'vitest'
import type { CallRules, Rule } from '../../src/client/calls/option-rules.ts'
import { string } from '../../src/client/index.ts'
import * as TABLE from '../../src/client/store/call-table.ts'
import { offline } from '../../src/offline/index.ts'
import { DEVICE_CALLS } from '../../src/offline/offline-options.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { eventually, startClient, startCluster, startVoter } from '../support/nodes.ts'
import { warningsOf } from '../support/warnings.ts'

type Call = (kv: any, options: any) => unknown

const SECRET = 'a secret for this test only 0123456789'.replaceAll(' ', '-')
const KEYS = ['k/a', 'k/b', 'k/c']
/** The node is cut off from its only peer, so these probes can never succeed. */
const WAITING = ['after', 'ack', 'agree']

function probes(rule: Rule, unseen: object, onError: () => void): Record<string, unknown> {
  const isRefused = typeof rule === 'object' && rule.kind === 'refuse'
  return {
    ...{ signal: AbortSignal.abort(), after: isRefused ? 'k/a' : unseen, maxStaleness: 0, ack: 2, agree: true },
    ...{ ifVersion: unseen, ttl: 3_600_000, prefix: 'k/c', key: 'k/b', gt: 'k/a', gte: 'k/b', lt: 'k/b', lte: 'k/a' },
    ...{ reverse: true, limit: 1, min: 2, max: 1, boundaries: true, changesOnly: true, bytesMax: 1, onError },
    // The effects of these need a fault, and have tests of their own. An invalid value shows whether they are read.
    ...{ timeout: -1, from: 'no cursor', onReset: 'no function' },
  }
}

/** A watch has no end, so this returns the events up to `ready`, and the one that a write causes next. */
async function eventsOf(watch: any, write: () => unknown): Promise<unknown[]> {
  const seen = []
  for await (const { type, key } of watch) {
    if (seen.at(-1) === 'ready') return [...seen, type]
    seen.push(key ?? type)
    if (type === 'ready') await write()
  }
  return seen
}

async function mirrored(mirror: any): Promise<unknown[]> {
  using ready = await mirror.ready
  return [...ready]
}

const putAll = (kv: any) => kv.batch(KEYS.map((key) => ({ type: 'put', key, value: 9 })))

async function heard(kv: any, options: object): Promise<unknown[]> {
  await using subscription = kv.subscribe(options)
  await subscription.ready
  await kv.sub('', string).publish('k/a', 'no JSON')
  for (const round of [1, 2]) for (const channel of KEYS) await kv.publish(channel, round)
  return [await subscription.next(), await subscription.next()]
}

/** One value is undecodable, which would otherwise fail the call whatever its other options are. */
const skipping = (options: object): object => ({ onError: () => {}, ...options })

const onDevice =
  (call: Call): Call =>
  async (kv, options) => {
    const device = await offline(kv, { name: 'tablet', folder: scratchFolder(), onError: () => {} }).ready
    try {
      await device.sync()
      await call(device, options)
      await device.sync()
    } finally {
      await device.close()
    }
  }

function ofHandle(type: string, argumentsOf: Record<string, unknown[]>): Record<string, Call> {
  const calls: Record<string, Call> = {
    watch: (kv, o) => eventsOf(kv[type](type).watch(o), () => kv[type](type).add('new')),
    mirror: (kv, o) => mirrored(kv[type](type).mirror(o)),
  }
  for (const [name, given] of Object.entries(argumentsOf))
    calls[name] = (kv, o) => kv[type](name === 'add' ? 'fresh' : type)[name](...given, o)
  return Object.fromEntries(Object.entries(calls).map(([name, call]) => [`${type}.${name}`, call]))
}

const CALLS: Record<string, Call> = {
  get: (kv, o) => kv.get('k/a', o),
  getEntry: async (kv, o) => (await kv.getEntry('k/a', o)).value,
  has: (kv, o) => kv.has('k/a', o),
  getMany: (kv, o) => kv.getMany(['k/a', 'k/text'], skipping(o)),
  getSync: (kv, o) => kv.getSync('k/a', o),
  hasSync: (kv, o) => kv.hasSync('k/a', o),
  getManySync: (kv, o) => kv.getManySync(['k/a', 'k/text'], skipping(o)),
  put: async (kv, o) => void (await kv.put('k/a', 2, o)),
  delete: async (kv, o) => void (await kv.delete('k/a', o)),
  touch: async (kv, o) => void (await kv.touch('k/a', { ttl: null, ...o })),
  update: (kv, o) => kv.update('k/a', () => 2, o),
  batch: async (kv, o) => void (await kv.batch([{ type: 'put', key: 'k/a', value: 2 }], o)),
  deletePrefix: (kv, o) => kv.deletePrefix('k/', { limit: 2, ...o }),
  scan: async (kv, o) => (await kv.scan(skipping(o)).toArray()).map(({ key }: any) => key),
  keys: (kv, o) => kv.keys(o).toArray(),
  count: (kv, o) => kv.count(o),
  watch: (kv, o) => eventsOf(kv.watch(o), () => putAll(kv)),
  mirror: (kv, o) => mirrored(kv.mirror(o)),
  publish: (kv, o) => kv.publish('k/a', 1, o),
  subscribe: heard,
  token: async (kv, o) => typeof (await kv.token({ name: 'ada', read: 'k/' }, o)),
  counter: (kv, o) => kv.counter('fresh', o).add(),
  map: (kv, o) => kv.map('fresh', o).add('a'),
  ranking: (kv, o) => kv.ranking('fresh', o).add('a'),
  ...ofHandle('counter', { get: [], getSync: [], add: [1], set: [5] }),
  ...ofHandle('map', {
    size: [],
    get: ['a'],
    has: ['a'],
    entries: [],
    entriesSync: [],
    set: ['a', 5],
    add: ['a', 1],
    delete: ['a'],
  }),
  ...ofHandle('set', { size: [], has: ['a'], values: [], valuesSync: [], add: ['a'], delete: ['a'] }),
  ...ofHandle('ranking', { size: [], score: ['a'], top: [], topSync: [], set: ['a', 5], add: ['a', 1], delete: ['a'] }),
  'a put in a batch': async (kv, o) => void (await kv.batch([{ type: 'put', key: 'k/a', value: 2, ...o }])),
  'a check in a batch': async (kv, o) =>
    void (await kv.batch([{ type: 'check', key: 'absent', ifVersion: null, ...o }], { agree: true })),
  'a del in a batch': async (kv, o) => void (await kv.batch([{ type: 'del', key: 'k/a', ...o }])),
  'a touch in a batch': async (kv, o) => void (await kv.batch([{ type: 'touch', key: 'k/a', ttl: 60_000, ...o }])),
  'an add in a batch': async (kv, o) => void (await kv.batch([{ type: 'add', key: 'fresh', by: 2, ...o }])),
  'offline.set': onDevice((device, o) => device.set('k/a', 2, o)),
  'offline.delete': onDevice((device, o) => device.delete('k/a', o)),
  'offline.sync': onDevice((device, o) => device.sync(o)),
}

/** The types declare these options, but there is nothing to decode or to wait for. */
const WITHOUT_OCCASION = /^(keys|(set|ranking)\.\w+) onError$|^ranking\.topSync (signal|timeout)$/

async function refill(node: any): Promise<void> {
  await node.batch(['fresh', 'counter', 'map', 'set', 'ranking'].map((key) => ({ type: 'del', key })))
  await Promise.all([
    ...KEYS.map((key) => node.put(key, 1)),
    node.sub('', string).put('k/text', 'no JSON'),
    node.sub('', string).map('map').set('text', 'no JSON'),
    node.map('map').set('a', 1),
    node.counter('counter').add(1),
    node.set('set').add('a', 'b'),
    node.ranking('ranking').set('a', 1),
    node.ranking('ranking').set('b', 2),
  ])
}

async function contentsOf(node: any): Promise<unknown[]> {
  const entries = await node.sub('', string).scan().toArray()
  return entries.map(({ key, value, expiresAt }: any) => [key, value, expiresAt && expiresAt - Date.now() > 60_000])
}

async function isolatedNode() {
  const [node, peer] = await startCluster('ab', { secret: SECRET, faults: true })
  await refill(node)
  await node.touch('k/a', { ttl: 60_000 })
  const { admin } = startClient(node.url, { secret: SECRET, discover: false })
  await admin.fault(['b'])
  // An isolated node waits for seconds when it closes.
  atEnd(() => admin.fault([]))
  await eventually(() => Number(node.status().stalenessMs) > 0)
  return { node, unseen: await peer.put('unseen', 1) }
}

const { DEVICE_ROWS: _, ...TABLES } = TABLE
const ROWS: CallRules[] = [...Object.values(TABLES), DEVICE_CALLS].flatMap((table) => Object.values(table))

describe.each(['embedded', 'client'])('%s', (kind) => {
  const lacks = kind === 'client' ? /Sync$/ : /^offline/
  it.each(ROWS.filter(({ call }) => !lacks.test(call)))('$call', async ({ call, options, otherName }) => {
    const quiet = vi.spyOn(console, 'warn').mockImplementation(() => {})
    atEnd(() => quiet.mockRestore())
    const { node: isolated, unseen } = await isolatedNode()
    const needsVoter = call === 'update' || call === 'a check in a batch'
    const node = needsVoter ? await startVoter({ secret: SECRET }) : isolated
    const kv = kind === 'client' ? startClient(node.url, { secret: SECRET, discover: false }) : node
    const run = CALLS[call] ?? expect.fail(`this test lacks ${call}`)
    const onError = vi.fn()
    const observe = async (given: object) => {
      await refill(node)
      onError.mockClear()
      let result: unknown
      const warnings = await warningsOf(async () => {
        result = await (async () => run(kv, given))().catch((error) => error.code ?? Promise.reject(error))
      })
      return { warnings, outcome: { result, contents: await contentsOf(node), reports: onError.mock.calls.length } }
    }
    await refill(node)
    const untouched = await contentsOf(node)
    const { outcome: plain } = await observe({})
    for (const [name, rule] of [...options, ['typo', otherName] as const]) {
      const limit = rule === 'used' && WAITING.includes(name) ? { timeout: 50 } : {}
      const { warnings, outcome } = await observe({ [name]: probes(rule, unseen, onError)[name] ?? 'x', ...limit })
      const verdict = typeof rule === 'string' ? rule : rule.kind
      const warning = expect.stringContaining(`${call} ignores the option ${name}`)
      expect.soft(warnings, name).toEqual(verdict === 'warn' ? [warning] : [])
      if (verdict === 'refuse')
        expect.soft(outcome, name).toMatchObject({ result: 'ERR_INVALID_ARGUMENT', contents: untouched })
      else if (verdict === 'used' && !WITHOUT_OCCASION.test(`${call} ${name}`))
        expect.soft(outcome, name).not.toEqual(plain)
      else expect.soft(outcome, name).toEqual(plain)
    }
    const { outcome: withoutVersion } = await observe({ ifVersion: undefined })
    const refusal = { result: 'ERR_INVALID_ARGUMENT', contents: untouched }
    if (options.get('ifVersion') === 'used') expect(withoutVersion).toMatchObject(refusal)
    else expect(withoutVersion).toEqual(plain)
  })
})
