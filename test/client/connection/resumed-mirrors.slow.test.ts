/** A mirror ends up equal to its node, however deletes, expiries, partitions and reconnects interleave. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { connectOver } from '../../../src/client/client.ts'
import { json } from '../../../src/client/codecs/codec.ts'
import type { Store } from '../../../src/client/store/store.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { DiskStage } from '../../host/disk-stage.ts'
import { depth } from '../../support/depth.ts'
import { startServer } from '../../support/session-server.ts'

const URL = 'ws://client-a:1'
const KEYS = ['counter', 'map', 'plain']

const onEachKey = (write: (key: string) => Promise<unknown>) => Promise.all(KEYS.map(write))
const WRITES = {
  add: (kv: Store) => Promise.all([kv.counter('counter').add(1), kv.map('map').add('count', 1)]),
  set: (kv: Store) => Promise.all([kv.put('plain', 1), kv.map('map').set('field', 1)]),
  fill: (kv: Store) => Promise.all(Array.from({ length: 300 }, (_, at) => kv.map('map').set(`${at}`, at))),
  dropCount: (kv: Store) => kv.map('map').delete('count'),
  expire: (kv: Store) => onEachKey((key) => kv.touch(key, { ttl: 500 })),
  persist: (kv: Store) => onEachKey((key) => kv.touch(key, { ttl: null })),
  delete: (kv: Store) => onEachKey((key) => kv.delete(key)),
}
const FAULTS = ['split', 'heal', 'disconnect', 'reconnect'] as const

type Write = keyof typeof WRITES
/** A write at a node, a fault, or a pause in ms. */
type Step = `${'a' | 'b'} ${Write}` | (typeof FAULTS)[number] | number

async function expectMirrorsToFollow(steps: readonly Step[]): Promise<void> {
  const stage = new DiskStage()
  const { time, net } = stage
  const { host } = stage.host('a', undefined, [], { faults: true })
  const a = embeddedStore(host, json, async () => {}, { timers: time })
  const b = embeddedStore(stage.host('b', undefined, ['a']).host, json, async () => {}, { timers: time })
  await time.advance(3_000)
  startServer(net, time, URL, { host })
  const connect = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })
  const client = connect([URL], { discover: false })
  const mirrors = [a, client].map((kv) => ({ values: kv.mirror(), fields: kv.map('map').mirror() }))
  for (const step of [2_500, ...steps, 'heal', 3_000, 'reconnect', 10_000] as const) {
    if (typeof step === 'number') await time.advance(step)
    else if (step === 'split' || step === 'heal') host.refuse(step === 'split' ? ['b'] : [])
    else if (step === 'disconnect' || step === 'reconnect') {
      net.kill(URL)
      if (step === 'reconnect') startServer(net, time, URL, { host })
    } else {
      const [node, write] = step.split(' ')
      await time.result<unknown>(WRITES[write as Write](node === 'a' ? a : b), 50)
    }
  }
  const stored = await time.result(
    onEachKey((key) => a.get(key)),
    50,
  )
  for (const [at, { values, fields }] of mirrors.entries()) {
    const name = at === 0 ? 'the embedded mirror' : 'the mirror of the client'
    const shown = KEYS.map((key) => values.get(key))
    expect(shown, name).toEqual(stored)
    expect(Object.fromEntries(fields), name).toEqual(values.get('map') ?? {})
  }
  void client.close()
}

it.each<[string, Step[]]>([
  [
    'a delete whose leftovers expire before the client returns',
    ['a add', 'a expire', 'split', 'disconnect', 'a delete'],
  ],
  ['a delete whose leftovers expire before they arrive', ['a add', 'split', 'b expire', 'b delete', 20_000]],
  ['an older addition that revives a deleted value', ['a add', 'split', 'b add', 'a delete', 'disconnect']],
  ['a touch that revives an expired value', ['a set', 'split', 'a expire', 'b persist', 700, 'disconnect']],
])('shows %s', (_, steps) => expectMirrorsToFollow(steps))

it('shows the result of any steps', async () => {
  const writes = Object.keys(WRITES).flatMap((write) => [`a ${write}`, `b ${write}`] as Step[])
  const aStep = fc.constantFrom<Step>(...writes, ...FAULTS, 'split', 'disconnect', 700, 2_500, 10_000)
  const someSteps = fc.array(aStep, { maxLength: 24, size: 'max' })
  await fc.assert(fc.property(someSteps, expectMirrorsToFollow), { numRuns: depth(10, 1_000) })
})
