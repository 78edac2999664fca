/**
 * Programs in which edits reach the nodes in another order than they were made. Each returns a description of every
 * violation of "the last edit wins".
 */

import { toPromise } from '../../src/client/calls/call-promise.ts'
import type { Client } from '../../src/client/client.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Version } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs, unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { madeAtOf } from '../../src/core/model/late-write.ts'
import { nameOf } from '../../src/core/model/origin.ts'
import type { Change, Written } from '../../src/core/model/write-request.ts'
import { anyOf, shuffled } from '../faults/family/draw.ts'
import type { Program } from '../program/program.ts'
import { Device, PREFIX } from './device.ts'
import { EditOrder } from './edit-order.ts'

const DAY_MS = 86_400_000
/** Enough for the nodes to converge after the last fault, and for devices to send their changes. */
const SETTLE_MS = 20_000

/** The nodes of a story, with one client each, their current faults, and the record of the edits. */
class Stage {
  readonly cluster: Program
  readonly clients: ReadonlyMap<string, Client<string>>
  readonly order = new EditOrder()
  /** The node that has crashed. */
  down: string | undefined
  #endPartition: (() => unknown) | undefined

  constructor(cluster: Program) {
    this.cluster = cluster
    const options = { codec: string, discover: false }
    this.clients = new Map(cluster.nodes.map((node) => [node, cluster.connect<string>(node, options)]))
  }

  any<T>(all: readonly T[]): T {
    return anyOf(this.cluster.random, all)
  }

  chance(share: number): boolean {
    return this.cluster.random() < share
  }

  at(node: string): Client<string> {
    return this.clients.get(node) as Client<string>
  }

  /** Replaces the partition with another one, or ends it. */
  repartition(): void {
    this.#endPartition?.()
    const groups = [...Map.groupBy(this.cluster.nodes, () => this.any([0, 1, 2])).values()]
    this.#endPartition = groups.length > 1 && this.chance(0.8) ? this.cluster.partition(...groups) : undefined
  }

  crashOrStart(): void {
    const { down } = this
    this.down = down === undefined ? this.any(this.cluster.nodes) : undefined
    if (down !== undefined) void this.cluster.start(down)
    if (this.down !== undefined) void this.cluster.crash(this.down)
  }

  /** Puts the value, or without one deletes the key. With `late`, this is a late write, as a device sends it. */
  async write(
    node: string,
    key: string,
    value: string | undefined,
    late?: { readonly madeMs: number; readonly ifVersion: Version | null },
  ): Promise<void> {
    const { cluster, order } = this
    const terms = { key, ifVersion: late?.ifVersion, madeAt: late && hlcFromUnixMs(late.madeMs) }
    const change: Change =
      value === undefined ? { kind: 'delete', ...terms } : { kind: 'put', value: string.encode(value), ...terms }
    const { bytes } = partsOf(this.at(node))
    cluster.say(
      `${node} gets ${value ?? 'a delete'} at ${key}, made ${cluster.now() - (late?.madeMs ?? cluster.now())} ms ago`,
    )
    try {
      const { version } = await toPromise<Written>((done) => bytes.write([change], { timeout: 500 }, done, undefined))
      const overtakes = order.made(key, value, late?.madeMs ?? unixMsFromHlc(version.time))
      if (overtakes) cluster.count('editsOvertaken')
    } catch (error) {
      if ((error as HearsayError).maybeApplied === true) order.made(key, value, late?.madeMs ?? cluster.now(), false)
    }
  }

  /** Ends all faults, and judges every key on every node. */
  async end(): Promise<string[]> {
    const { cluster, order } = this
    if (this.down !== undefined) this.crashOrStart()
    void cluster.heal()
    // A node may crash between the merge that drops a write and the repetition.
    for (const node of this.chance(0.5) ? cluster.nodes : []) {
      await cluster.sleep(cluster.random() * 700)
      void cluster.crash(node)
      void cluster.start(node)
    }
    await cluster.sleep(SETTLE_MS)
    const findings: string[] = []
    for (const [node, client] of this.clients)
      for (const key of order.keys) findings.push(order.judge(node, key, await client.get(key)) ?? '')
    return findings.filter(Boolean)
  }
}

/**
 * Devices with wrong clocks and online clients edit three keys, a few seconds apart, while devices come and go and the
 * nodes crash and are partitioned. One device also edits a key that is deleted, and gets its `onConflict` only at the end.
 */
export async function editsOfDevices(cluster: Program): Promise<readonly string[]> {
  const stage = new Stage(cluster)
  const told = new Set<string | undefined>()
  const events = {
    told: (_: Device, { mine }: { readonly mine?: string }) => void told.add(mine),
    heard() {},
    sent() {},
    arrived() {},
  }
  const [first, ...others] = [1, 2, 3].map((i) => new Device(`d${i}`, cluster, events)) as [Device, ...Device[]]
  const devices = [first, ...others]
  const ways = new Map<Device, (() => void)[]>()
  const leave = (device: Device): void =>
    void ways.set(
      device,
      device.tabs.map(({ client }) => cluster.disconnect(client)),
    )
  const comeBack = (device: Device): void => {
    for (const back of ways.get(device) ?? []) back()
    ways.delete(device)
  }
  const reload = (device: Device): void => {
    comeBack(device)
    const node = stage.any(cluster.nodes)
    for (const tab of [...device.tabs]) {
      device.kill(tab)
      device.open(node)
    }
  }

  for (const key of ['a', 'b', 'gone']) await stage.at('n1').put(PREFIX + key, 'first', { ack: 'all' })
  first.hasOnConflict = false
  for (const device of devices) {
    if (stage.chance(0.5)) device.clockErrorMs = Math.round((cluster.random() - 0.5) * 2 * DAY_MS)
    device.hasJournal = true
    for (let tabs = stage.chance(0.3) ? 2 : 1; tabs > 0; tabs--) device.open(stage.any(cluster.nodes))
  }
  await cluster.sleep(3_000)
  for (const device of devices) leave(device)
  await stage.at('n1').delete(`${PREFIX}gone`, { ack: 'all' })
  stage.order.made(`${PREFIX}gone`, undefined, cluster.now())
  await stage.any(first.tabs).mirror.set('gone', 'kept')
  // The last edit of this switch has the value of the first.
  for (const [i, device] of devices.entries()) {
    const value = i === 1 ? 'off' : 'on'
    stage.order.made(`${PREFIX}switch`, value, cluster.now())
    await stage.any(device.tabs).mirror.set('switch', value)
    await cluster.sleep(3_000)
  }

  for (let i = 0; i < 14; i++) {
    const key = stage.any(['a', 'b', 'c'])
    // Values repeat, so that an edit may have the value of an earlier one.
    const value = stage.chance(0.3) ? 'again' : `v${i}`
    const tab = stage.any(stage.any(devices).tabs)
    if (stage.chance(0.3) || !tab.isReady) await stage.write(stage.any(cluster.nodes), PREFIX + key, value)
    else {
      cluster.say(`a device at ${tab.node} writes ${value} at ${key}`)
      stage.order.made(PREFIX + key, value, cluster.now())
      await tab.mirror.set(key, value)
      if (stage.chance(0.3)) void cluster.sleep(cluster.random() * 30).then(() => cluster.breakLink(tab.client))
    }
    for (let events = 0; events < 2; events++) {
      await cluster.sleep(1_500 + cluster.random() * 1_500)
      const device = stage.any(devices)
      const roll = cluster.random()
      if (roll < 0.25) (ways.has(device) ? comeBack : leave)(device)
      else if (roll < 0.35) {
        reload(device)
        if (stage.chance(0.5)) leave(device)
      } else if (roll < 0.5) stage.repartition()
      else if (roll < 0.6) stage.crashOrStart()
    }
  }
  for (const device of devices) {
    comeBack(device)
    await cluster.sleep(5_000)
  }
  await cluster.sleep(8_000)
  const findings = await stage.end()
  first.hasOnConflict = true
  reload(first)
  await cluster.sleep(3_000)
  if (!told.has('kept')) findings.push(`${first.name} has not kept its edit of a deleted key`)
  for (const { name, tabs } of devices)
    for (const { mirror } of tabs)
      for (const key of stage.order.keys)
        findings.push(stage.order.judge(name, key, mirror.get(key.slice(PREFIX.length))) ?? '')
  return findings.filter(Boolean)
}

/** Ordinary and late puts and deletes follow each other quickly, under partitions, crashes and garbage collection. */
export async function lateWrites(cluster: Program): Promise<readonly string[]> {
  const stage = new Stage(cluster)
  for (let i = 0; i < 300; i++) {
    await cluster.sleep(20 + cluster.random() * 200)
    const key = `k${Math.floor(i / 20 + cluster.random() * 2)}`
    const node = stage.any(cluster.nodes)
    const value = stage.chance(0.3) ? undefined : `v${i}`
    const roll = cluster.random()
    if (roll < 0.05) stage.repartition()
    else if (roll < 0.08) stage.crashOrStart()
    else if (node === stage.down) continue
    else if (roll > 0.6) await stage.write(node, key, value)
    else {
      const { bytes } = partsOf(stage.at(node))
      const base = (await bytes.read(key, true, { timeout: 200 }).catch(() => undefined))?.entry
      if (base?.kind !== 'live') continue
      const earliestMs = unixMsFromHlc(madeAtOf(base)) + 2
      const madeMs = Math.floor(earliestMs + cluster.random() * (cluster.now() - earliestMs))
      const ifVersion = { time: base.time, origin: base.origin }
      if (earliestMs < cluster.now()) await stage.write(node, key, value, { madeMs, ifVersion })
    }
  }
  return stage.end()
}

/**
 * A node is cut off and forgotten. It misses the delete of one key, which an old edit then creates again. On another key,
 * it accepts a write that an old edit overtakes.
 */
export async function forgottenNode(cluster: Program): Promise<readonly string[]> {
  const stage = new Stage(cluster)
  const madeMs = cluster.now()
  const late = { madeMs, ifVersion: null }
  await cluster.sleep(100)
  await stage.at('n2').put('deleted', 'old', { ack: 'all' })
  const heal = cluster.partition(['n1', 'n2'], ['n3'])
  await stage.at('n2').delete('deleted')
  await stage.write('n3', 'edited', 'newer')
  await cluster.sleep(15_000)
  await stage.at('n1').admin.forget('n3')
  await cluster.sleep(10_000)
  await stage.write('n2', 'edited', 'older', late)
  if (stage.chance(0.5)) void heal()
  await cluster.sleep(cluster.random() * 1_000)
  await stage.write('n1', 'deleted', 'created', late)
  return [...(await stage.end()), ...(await unseenTouches(stage)), ...(await forgottenRepetition(stage))]
}

/** Two nodes have values that old edits overtake, but only one of them has their last touches. */
async function unseenTouches(stage: Stage): Promise<readonly string[]> {
  const { cluster } = stage
  const [toucher = '', holder = '', editor = ''] = shuffled(cluster.random, cluster.nodes)
  const late = { madeMs: cluster.now(), ifVersion: null }
  const ttls = { extended: [4_000, DAY_MS], shortened: [DAY_MS, 1_000] } as const
  let end = cluster.partition([toucher, holder], [editor])
  await cluster.sleep(100)
  for (const [key, [ttl]] of Object.entries(ttls)) {
    await stage.at(toucher).put(key, 'newer', { ttl })
    if (stage.chance(0.5)) await stage.at(toucher).touch(key, { ttl })
  }
  await cluster.sleep(1_000)
  void end()
  end = cluster.partition([toucher], [holder], [editor])
  for (const [key, [, ttl]] of Object.entries(ttls)) {
    await stage.at(toucher).touch(key, { ttl })
    await stage.write(editor, key, 'older', late)
  }
  stage.order.made('extended', 'newer', cluster.now())
  stage.order.made('shortened', undefined, cluster.now())
  await cluster.sleep(5_000)
  void end()
  cluster.partition([holder, editor], [toucher])
  await cluster.sleep(cluster.random() * 10_000)
  return stage.end()
}

/** A node repeats a value where only it sees that, and is forgotten. It returns after the others have deleted the key. */
async function forgottenRepetition(stage: Stage): Promise<readonly string[]> {
  const { cluster } = stage
  const late = { madeMs: cluster.now(), ifVersion: null }
  const stored = (): Version | undefined => cluster.nodeOf('n3').host?.replica.store.held('repeated')
  let end = cluster.partition(['n1', 'n3'], ['n2'])
  await cluster.sleep(100)
  await stage.write('n1', 'repeated', 'newer')
  await cluster.sleep(2_000)
  await stage.write('n2', 'repeated', 'older', late)
  void end()
  end = cluster.partition(['n2', 'n3'], ['n1'])
  const hasRepeated = (): boolean => nameOf(stored()?.origin ?? '') === 'n3'
  for (const endMs = cluster.now() + SETTLE_MS; !hasRepeated() && cluster.now() < endMs;) await cluster.sleep(0.1)
  cluster.partition(['n1', 'n2'], ['n3'])
  void end()
  await cluster.sleep(SETTLE_MS)
  await stage.write('n1', 'repeated', undefined)
  await stage.at('n1').admin.forget('n3')
  await cluster.sleep(SETTLE_MS)
  return stage.end()
}
