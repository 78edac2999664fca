/** Of two edits, the one that was made last wins. The production code runs in the simulator. */

import { expect, it } from 'vitest'
import { Device, PREFIX } from '../../sim/devices/device.ts'
import type { Program } from '../../sim/program/program.ts'
import { runProgram } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { Conflict } from '../../src/offline/offline-options.ts'

const KEY = `${PREFIX}plan`

/** A device that is connected only during `sync`. */
class Laptop {
  readonly conflicts: Conflict<string>[] = []
  readonly device: Device
  readonly #cluster: Program
  #reconnect = (): void => {}

  constructor(cluster: Program) {
    this.#cluster = cluster
    const told = (_: Device, conflict: Conflict<string>): void => void this.conflicts.push(conflict)
    this.device = new Device('laptop', cluster, { told, heard() {}, sent() {}, arrived() {} })
  }

  /** Starts the application at this node, and leaves it running. */
  async start(node: string): Promise<void> {
    this.#reconnect()
    for (const tab of this.device.tabs) this.device.kill(tab)
    this.device.open(node)
    await this.#cluster.sleep(9_000)
  }

  async sync(node: string): Promise<void> {
    await this.start(node)
    const [tab = expect.unreachable()] = this.device.tabs
    this.#reconnect = this.#cluster.disconnect(tab.client)
    this.#cluster.breakLink(tab.client)
  }

  /** Sets the note, or without a text deletes it. */
  async edit(text?: string): Promise<void> {
    const [{ mirror } = expect.unreachable()] = this.device.tabs
    await (text === undefined ? mirror.delete('plan') : mirror.set('plan', text))
    await this.#cluster.sleep(3_000)
  }
}

interface Scene {
  readonly cluster: Program
  readonly ada: Laptop
  readonly ben: Laptop
  at(node: string): Client<string>
}

/** Both devices have the note `first`, and are offline. */
async function play(story: (scene: Scene) => Promise<void>, nodes = 3): Promise<void> {
  const plan = planWith({ seed: 1, nodes, clients: 0, lengthMs: 1_000, steps: [] })
  const { result, error } = await runProgram(plan, async (given) => {
    const cluster = given as Program
    const clients = new Map<string, Client<string>>()
    const at = (node: string): Client<string> =>
      clients.getOrInsertComputed(node, () => cluster.connect<string>(node, { codec: string, discover: false }))
    await at('n1').put(KEY, 'first', { ack: 'all' })
    const [ada, ben] = [new Laptop(cluster), new Laptop(cluster)]
    await Promise.all([ada.sync('n2'), ben.sync('n2')])
    await story({ cluster, ada, ben, at })
  })
  if (error !== undefined) throw error
  expect(result.violation).toBeUndefined()
}

async function heal(cluster: Program): Promise<void> {
  void cluster.heal()
  await cluster.sleep(15_000)
}

it.each(['earlier', 'later'])('the later edit wins if the device with the %s one reconnects first', (first) =>
  play(async ({ ada, ben, at }) => {
    await ada.edit('earlier')
    await ben.edit('later')
    for (const laptop of first === 'earlier' ? [ada, ben] : [ben, ada]) await laptop.sync('n1')
    expect(await at('n1').get(KEY)).toBe('later')
  }),
)

it('an old edit does not destroy a large newer write across a partition, even if its device never returns', () =>
  play(async ({ cluster, ada, at }) => {
    const newer = 'x'.repeat(100_000)
    await ada.edit('older')
    cluster.partition(['n1'], ['n2', 'n3'])
    await at('n1').put(KEY, newer)
    await ada.sync('n2')
    await heal(cluster)
    expect(await at('n2').get(KEY)).toBe(newer)
  }))

it.each([
  ['write', 'newer'],
  ['delete', undefined],
])('a device reports an accepted edit that then loses to a %s across a partition', (_, theirs) =>
  play(async ({ cluster, ada, at }) => {
    await ada.edit('older')
    cluster.partition(['n1'], ['n2', 'n3'])
    await (theirs === undefined ? at('n1').delete(KEY) : at('n1').put(KEY, theirs))
    await ada.start('n2')
    await heal(cluster)
    expect(ada.conflicts.map(({ mine, theirs, kept }) => ({ mine, theirs, kept }))).toEqual([
      { mine: 'older', theirs, kept: 'theirs' },
    ])
  }),
)

it('a device reports an accepted edit that loses to a later write of the node that wrote its base', () =>
  play(async ({ cluster, ada, at }) => {
    await ada.edit('older')
    cluster.partition(['n1'], ['n2', 'n3'])
    await ada.start('n2')
    await at('n1').put(KEY, 'newer')
    await heal(cluster)
    expect(ada.conflicts).toMatchObject([{ mine: 'older', theirs: 'newer', kept: 'theirs' }])
  }))

it.each([
  ['replaces', 'next'],
  ['deletes', undefined],
])('a device reports nothing if someone who has seen its edit %s it', (_, next) =>
  play(async ({ cluster, ada, at }) => {
    await ada.edit('seen')
    cluster.partition(['n1'], ['n2', 'n3'])
    await ada.start('n2')
    await (next === undefined ? at('n3').delete(KEY) : at('n3').put(KEY, next))
    await heal(cluster)
    expect(ada.conflicts).toEqual([])
  }),
)

it('a device reports an accepted edit that wins over an earlier write across a partition', () =>
  play(async ({ cluster, ada, at }) => {
    cluster.partition(['n1'], ['n2', 'n3'])
    await at('n1').put(KEY, 'earlier')
    await cluster.sleep(3_000)
    await ada.edit('later')
    await ada.start('n2')
    await heal(cluster)
    expect(ada.conflicts).toMatchObject([{ mine: 'later', kept: 'mine' }])
  }))

it('the last write survives a heal in which two older ones meet first', () =>
  play(async ({ cluster, ada, at }) => {
    await ada.edit('older')
    const end = cluster.partition(['n1'], ['n2'], ['n3'])
    await at('n1').put(KEY, 'newer')
    await ada.sync('n2')
    await at('n3').put(KEY, 'last')
    void end()
    cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.sleep(15_000)
    await heal(cluster)
    for (const node of cluster.nodes) expect(await at(node).get(KEY)).toBe('last')
  }))

it.each([
  ['write', 'online'],
  ['delete', undefined],
])('an online %s between the arrivals of two older edits survives a collection and a restart', (_, text) =>
  play(async ({ cluster, ada, ben, at }) => {
    await ada.edit('of the phone')
    await ben.edit('of the laptop')
    await ada.sync('n2')
    await (text === undefined ? at('n2').delete(KEY) : at('n2').put(KEY, text))
    await cluster.sleep(15_000)
    void cluster.crash('n2')
    void cluster.start('n2')
    await cluster.sleep(5_000)
    await ben.sync('n2')
    expect(await at('n1').get(KEY)).toBe(text)
  }),
)

it('the holder of a lock can release it by its version after an old edit has overtaken it', () =>
  play(async ({ cluster, ada, at }) => {
    await at('n1').admin.setVoters(['n1', 'n2', 'n3'])
    await ada.edit('older')
    cluster.partition(['n2'], ['n1', 'n3'])
    const ifVersion = await at('n1').put(KEY, 'locked', { agree: true })
    await ada.sync('n2')
    await heal(cluster)
    await at('n1').delete(KEY, { agree: true, ifVersion })
    expect(await at('n3').get(KEY, { agree: true })).toBeUndefined()
  }))

it('an edit of a value that a node has since repeated is no conflict', () =>
  play(async ({ cluster, ada, ben, at }) => {
    await ada.edit('older')
    cluster.partition(['n1'], ['n2', 'n3'])
    await at('n1').put(KEY, 'newer')
    await ben.sync('n1')
    await ben.edit('newest')
    await ada.sync('n2')
    await heal(cluster)
    await ben.sync('n1')
    expect(ben.conflicts).toEqual([])
    expect(await at('n1').get(KEY)).toBe('newest')
  }))

it('an edit that loses to a delete waits for the first start with onConflict', () =>
  play(async ({ ada, ben, at }) => {
    await ada.edit()
    await ben.edit('later')
    ben.device.hasOnConflict = false
    for (const laptop of [ada, ben, ben]) await laptop.sync('n1')
    ben.device.hasOnConflict = true
    for (let starts = 0; starts < 2; starts++) await ben.sync('n1')
    expect(ben.conflicts).toMatchObject([{ mine: 'later', kept: 'theirs' }])
    expect(await at('n1').get(KEY)).toBeUndefined()
  }))

it('no agreed read returns a repetition that was written after an agreed write', () =>
  play(async ({ cluster, ada, at }) => {
    await at('n1').admin.setVoters(['n3', 'n4', 'n5'])
    await ada.edit('older')
    const end = cluster.partition(['n1'], ['n2'], ['n3', 'n4', 'n5'])
    await at('n1').put(KEY, 'plain')
    await ada.sync('n2')
    await at('n3').put(KEY, 'agreed', { agree: true })
    void end()
    cluster.partition(['n1', 'n2'], ['n3', 'n4', 'n5'])
    await cluster.sleep(15_000)
    expect(await at('n2').get(KEY)).toBe('plain')
    void cluster.heal()
    const read = new Set<string | undefined>()
    for (const endMs = cluster.now() + 15_000; cluster.now() < endMs; await cluster.sleep(20))
      for (const node of ['n3', 'n4']) read.add(await at(node).get(KEY, { agree: true }))
    expect([...read]).toEqual(['agreed'])
    expect(cluster.nodeOf('n1').host?.replica.store.held(KEY)?.isAgreed).toBe(true)
  }, 5))
