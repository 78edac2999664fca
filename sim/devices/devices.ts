/**
 * A simulated program in which devices write offline, lose their connections and reload at any moment, while other
 * clients write online. Their disks fail, their rights change, and they connect to the wrong servers. At the end all
 * faults stop, and devices and nodes must converge.
 */

import { mayRead } from '../../src/access/rights.ts'
import type { Client } from '../../src/client/client.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import { hasCommon } from '../../src/core/lifecycle/cluster-identity.ts'
import type { Version } from '../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { Conflict } from '../../src/offline/offline-options.ts'
import type { DiskImage, SimNode } from '../cluster/sim-node.ts'
import { anyOf } from '../faults/family/draw.ts'
import type { Program } from '../program/program.ts'
import { Device, type DeviceEvents, PREFIX, type Tab } from './device.ts'
import { DeviceTruth } from './device-truth.ts'
import { DiskFailures, RESAVED_MS } from './disk-failures.ts'
import { WriteRules } from './write-rules.ts'

/** Every value written to these keys is unique. */
const KEYS: readonly string[] = ['a', 'b', 'c']
/** The values of these keys repeat. Devices change them rarely, so that their pending changes become old. */
const SWITCHES: readonly string[] = ['s1', 's2', 's3', 's4']
/** A device writes each key with this prefix once, and nobody changes it. */
const NOTES = 'n/'
/** The number of keys that fill a standalone server, and the sizes of their values. */
const BULK_KEYS = 60
const BULK_BYTES: readonly number[] = [100, 2_000, 2_000, 2_000, 2_000, 2_000, 2_000, 2_000, 9_000, 70_000]
const PAUSE_MS = 60
const AGREE_MS = 60_000
const DAY_MS = 86_400_000

/** `calm`: the nodes are always connected. `lone`: a single server with a lot of data, which is wiped and restored. */
export type Servers = 'calm' | 'faulty' | 'lone'

export class Devices implements DeviceEvents {
  readonly #cluster: Program
  readonly #servers: Servers
  readonly #diskFailures = new DiskFailures()
  readonly #truth = new DeviceTruth((value) => this.#mayBeForgotten(value))
  readonly #rules = new WriteRules(
    (note) => this.#mayBeForgotten(note.slice(PREFIX.length)),
    () => this.#cluster.exemptions.grant('misdatedDeviceChange'),
  )
  readonly #findings: string[] = []
  readonly #lone: SimNode | undefined
  readonly #foreign: SimNode
  readonly #nodes: readonly string[]
  readonly #online: readonly Client<string>[]
  readonly #devices: readonly Device[]
  /** Tab → the function that ends the current fault of its connection. */
  readonly #connectionFaults = new Map<Tab, () => void>()
  /** Device → the time until which no further fault may affect its storage or close its pages. */
  readonly #gracesMs = new Map<Device, number>()
  /** Key → author, for the notes that must be on the nodes at the end. */
  readonly #notes = new Map<string, Device>()
  readonly #latestNotes = new Map<Tab, string>()
  /** Value → tab, for the calls of `set` that have not resolved yet. */
  readonly #unsaved = new Map<string, Tab>()
  /** The devices that may send out of order. */
  readonly #disturbed = new Set<Device>()
  /** The devices that must call `adopt` before they may send changes to the wiped server. */
  readonly #undecided = new Set<Device>()
  readonly #writes: Promise<void>[] = []
  #backup: DiskImage | undefined
  #hasCopies = false
  #count = 0

  constructor(cluster: Program, servers: Servers) {
    this.#cluster = cluster
    this.#servers = servers
    this.#foreign = cluster.addLoneNode('x1')
    this.#lone = servers === 'lone' ? cluster.addLoneNode('x2') : undefined
    this.#nodes = this.#lone === undefined ? cluster.nodes : [this.#lone.name]
    this.#online = this.#nodes.map((node) => cluster.connect<string>(node, { codec: string, discover: false }))
    this.#devices = Array.from(
      { length: 1 + Math.floor(cluster.random() * 3) },
      (_, i) => new Device(`d${i + 1}`, cluster, this),
    )
  }

  /** Runs the devices for `forMs`, and returns a description of each violation. */
  async run(forMs: number): Promise<readonly string[]> {
    const cluster = this.#cluster
    for (let i = 0; this.#lone !== undefined && i < BULK_KEYS; i++) await this.#writeBulk(i)
    const tabsOfEach = this.#chance(0.4) ? 2 : 1
    for (const device of this.#devices) {
      if (this.#chance(0.3)) device.clockErrorMs = Math.round((cluster.random() - 0.5) * 2 * DAY_MS)
      device.hasJournal = tabsOfEach > 1 || this.#chance(0.5)
      for (let i = 0; i < tabsOfEach; i++) device.open(this.#any(this.#nodes))
      // Slow down the initial sync, so that links can break during it.
      for (const { client } of this.#lone ? device.tabs : []) cluster.slowDown(client, 30_000, 50)
    }
    // Each rare action is disabled in half of the seeds, so that its exemptions do not mask bugs in every run.
    const steps = this.#steps().filter(([weight]) => weight > 1 || this.#chance(0.5))
    const total = steps.reduce((sum, [weight]) => sum + weight, 0)
    for (const endMs = cluster.now() + forMs; cluster.now() < endMs;) {
      await cluster.sleep(cluster.random() * 2 * PAUSE_MS)
      this.#diskFailures.advance(cluster.now())
      const device = this.#any(this.#devices)
      let roll = cluster.random() * total
      for (const [weight, step] of steps) {
        if (roll >= 0 && roll < weight) step(device, this.#any(device.tabs))
        roll -= weight
      }
    }
    await this.#end()
    return [...this.#findings, ...this.#rules.findings, ...this.#truth.findings]
  }

  told(device: Device, conflict: Conflict<string>): void {
    const { key, mine = 'a delete', theirs = 'a delete', kept, error } = conflict
    this.#cluster.say(`${device.name} reports ${mine.trim()} and ${theirs.trim()} at ${key}: ${error?.code ?? kept}`)
    if (error?.code === 'ERR_WRONG_CLUSTER' || error?.code === 'ERR_BEHIND') return
    if (error !== undefined && error.code !== 'ERR_NOT_ALLOWED')
      this.#findings.push(`${device.name} gives up ${mine} because of ${error.code}`)
    this.#cluster.count('deviceConflicts')
    if (this.#servers !== 'lone') this.#truth.told(device.name, conflict, this.#hasCopies)
  }

  heard(device: Device, { code }: HearsayError): void {
    this.#cluster.say(`${device.name} hears ${code}`)
  }

  sent(device: Device, tab: Tab, change: Change): void {
    const founders = partsOf(tab.client).link.node?.founders ?? []
    const isAtWiped = this.#undecided.has(device) && hasCommon(founders, this.#lone?.host?.founders ?? [])
    // A page that cannot open its storage does not know which cluster it belongs to.
    const isAstray = tab.node === this.#foreign.name || isAtWiped
    if (isAstray && !this.#cluster.exemptions.grant('failedDeviceDisk', this.#diskFailures.isFailing(device)))
      this.#findings.push(`${device.name} sends ${change.key} to another cluster`)
    const cluster = this.#cluster
    const isKept = (version: Version): boolean => cluster.nodes.some((node) => cluster.has(node, version))
    if (this.#servers === 'faulty' && founders.length > 0 && tab.node !== this.#foreign.name)
      this.#rules.sentAfter(
        device.name,
        change.key,
        tab.connectedMs,
        cluster.now(),
        (version) => cluster.has(tab.node, version) === false && isKept(version),
      )
    cluster.count('deviceChangesSent')
    if (change.kind === 'put') this.#truth.sent(string.decode(change.value))
    this.#rules.sent(device.name, change, this.#cluster.now(), !this.#disturbed.has(device) && !this.#hasCopies)
  }

  answered(_: Device, change: Change, error: HearsayError | undefined): void {
    if (error === undefined && change.kind === 'put') this.#truth.acknowledged(string.decode(change.value))
  }

  arrived(value: string, time: number): void {
    this.#truth.arrived(value, unixMsFromHlc(time))
  }

  /** The possible random actions, each with its relative probability. */
  #steps(): readonly (readonly [number, (device: Device, tab: Tab) => void])[] {
    const cluster = this.#cluster
    const lone = this.#lone
    return [
      [36, (device, tab) => tab.isReady && this.#change(device, tab)],
      [4, (device, tab) => tab.isReady && this.#flip(device, tab)],
      [4, (device, tab) => tab.isReady && this.#addNote(device, tab)],
      [26, () => this.#writes.push(this.#writeOnline(this.#any(KEYS)))],
      [4, () => this.#writes.push(this.#writeOnline(this.#any(SWITCHES)))],
      [this.#chance(0.5) ? 10 : 2, (_, tab) => this.#changeConnection(tab)],
      [this.#chance(0.5) ? 4 : 1.1, (device, tab) => this.#mayDisturb(device) && this.#reload(device, tab)],
      [1, (device) => (this.#chance(0.5) ? device.denied.add(PREFIX + this.#any(KEYS)) : device.denied.clear())],
      [0.5, (device) => this.#changeRights(device)],
      [0.5, (device) => this.#setClock(device)],
      [0.5, (device) => this.#copyDisk(device)],
      // The assumptions of a strict plan exclude a full disk.
      [cluster.exemptions.isStrict ? 0 : 0.5, (device) => this.#failDisk(device)],
      [0.5, (device) => this.#emptyDisk(device)],
      [0.5, (device) => this.#visitForeign(device)],
      [1, (device) => void Object.assign(device, { nodeFault: this.#chance(0.4) ? 'ERR_DISK_FAILED' : undefined })],
      [lone ? 6 : 0, () => this.#writes.push(this.#writeBulk(Math.floor(cluster.random() * BULK_KEYS)))],
      [lone ? 2 : 0, (device, tab) => this.#decide(device, tab, this.#chance(0.8) ? 'mine' : 'theirs')],
      [lone ? 1 : 0, () => lone && this.#restore(lone)],
      [lone ? 0.3 : 0, () => lone && this.#wipe(lone)],
    ]
  }

  #chance(share: number): boolean {
    return this.#cluster.random() < share
  }

  #any<T>(all: readonly T[]): T {
    return anyOf(this.#cluster.random, all)
  }

  #mayDisturb(device: Device): boolean {
    return (this.#gracesMs.get(device) ?? 0) <= this.#cluster.now()
  }

  #change(device: Device, tab: Tab): void {
    const cluster = this.#cluster
    const key = this.#any(KEYS)
    const seen = tab.mirror.get(key)
    const at = cluster.now()
    if (this.#chance(0.25)) {
      if (seen === undefined) return
      cluster.say(`${device.name} deletes ${seen}`)
      this.#truth.gaveUp(PREFIX + key, device.name, seen, at)
      this.#rules.changed(device.name, PREFIX + key, undefined, at, device.hasUnsent(key))
      void tab.mirror.delete(key)
      return
    }
    const ttl = this.#chance(0.15) ? 1_000 + Math.floor(cluster.random() * 20_000) : undefined
    this.#set(device, tab, key, this.#truth.wrote(PREFIX + key, device.name, seen, at, ttl), ttl)
  }

  #flip(device: Device, tab: Tab): void {
    const key = this.#any(SWITCHES)
    for (const value of this.#chance(0.5) ? ['on', 'off'] : ['off', 'on']) this.#set(device, tab, key, value)
  }

  #addNote(device: Device, tab: Tab): void {
    const key = `${NOTES}${++this.#count}`
    this.#notes.set(key, device)
    this.#rules.created(PREFIX + key, this.#latestNotes.get(tab))
    this.#latestNotes.set(tab, PREFIX + key)
    this.#set(device, tab, key, key)
  }

  #set(device: Device, tab: Tab, key: string, value: string, ttl?: number): void {
    const over = `over ${tab.mirror.get(key)}${ttl === undefined ? '' : `, for ${ttl} ms`}`
    this.#cluster.say(`${device.name} writes ${value} at ${key} ${over} in tab ${device.tabs.indexOf(tab)}`)
    this.#rules.changed(device.name, PREFIX + key, value, this.#cluster.now(), device.hasUnsent(key))
    this.#diskFailures.willSet(device, key, value)
    this.#unsaved.set(value, tab)
    const forget = (): void => void this.#unsaved.delete(value)
    // After an error the change is saved as soon as `storageError` is gone.
    tab.mirror.set(key, value, { ttl }).then(forget, async () => {
      while (tab.mirror.storageError !== undefined && device.tabs.includes(tab)) await this.#cluster.sleep(100)
      forget()
    })
  }

  async #writeOnline(name: string): Promise<void> {
    const cluster = this.#cluster
    const client = this.#any(this.#online)
    const key = PREFIX + name
    const isSwitch = SWITCHES.includes(name)
    const isDelete = !isSwitch && this.#chance(0.25)
    const held = await client.getEntry(key, { timeout: 1_000 }).catch(() => undefined)
    const options = { ifVersion: held?.version ?? null, timeout: 2_000 }
    if (isDelete && held === undefined) return
    const at = cluster.now()
    const value = isDelete
      ? undefined
      : isSwitch
        ? this.#any(['on', 'off'])
        : this.#truth.wrote(key, 'online', held?.value, at)
    cluster.say(`an online client writes ${value ?? 'a delete'} at ${name} over ${held?.value}`)
    try {
      if (value === undefined) await client.delete(key, options)
      else this.#rules.wroteOnline(await client.put(key, value, options), value)
      if (value === undefined) this.#truth.deleted(key, held?.value, at)
      else this.#truth.arrived(value, cluster.now())
    } catch {
      if (value !== undefined) this.#truth.excuse(value)
    }
  }

  async #writeBulk(i: number): Promise<void> {
    const client = this.#any(this.#online)
    const key = `${PREFIX}bulk/${i}`
    const value = String(++this.#count).padEnd(this.#any(BULK_BYTES))
    // The server may be down.
    await (this.#chance(0.2) ? client.delete(key) : client.put(key, value)).catch(() => {})
  }

  /** Breaks, slows down or restores the tab's connection. */
  #changeConnection(tab: Tab): void {
    const cluster = this.#cluster
    const back = this.#connectionFaults.get(tab)
    this.#connectionFaults.delete(tab)
    const isSlow = this.#chance(this.#lone ? 0.6 : 0.2)
    if (back !== undefined) back()
    else if (isSlow)
      this.#connectionFaults.set(tab, cluster.slowDown(tab.client, this.#lone ? 40_000 : 5_000, cluster.random() * 300))
    else this.#connectionFaults.set(tab, cluster.disconnect(tab.client))
    if (this.#chance(0.3)) cluster.breakLink(tab.client)
  }

  #reload(
    device: Device,
    tab: Tab,
    node: string = tab.node === this.#foreign.name ? tab.node : this.#any(this.#nodes),
  ): void {
    this.#cluster.say(`${device.name} reloads tab ${device.tabs.indexOf(tab)} at ${node}`)
    // Without a journal, a page that closes before a change is saved loses it.
    for (const [value, author] of this.#unsaved) if (author === tab && !device.hasJournal) this.#excuse(value)
    this.#rules.closed(device.name, this.#cluster.now())
    this.#truth.closed(device.name)
    this.#connectionFaults.delete(tab)
    device.kill(tab)
    const next = device.open(node)
    if (this.#lone !== undefined && this.#chance(0.5))
      this.#connectionFaults.set(next, this.#cluster.slowDown(next.client, 40_000, 50))
  }

  #reloadAll(device: Device, node?: string): void {
    for (const tab of [...device.tabs]) this.#reload(device, tab, node)
  }

  #mayBeForgotten(value: string): boolean {
    return this.#cluster.exemptions.grant('failedDeviceDisk', this.#diskFailures.affects(value))
  }

  #excuse(value: string): void {
    this.#cluster.exemptions.grant('unsavedDeviceChange')
    this.#truth.excuse(value)
    this.#notes.delete(value)
  }

  /** Stops expecting this device's notes on the nodes, since it may have lost their only copy. */
  #excuseNotes(device: Device): void {
    for (const [key, author] of this.#notes) if (author === device) this.#notes.delete(key)
  }

  #changeRights(device: Device): void {
    if (!this.#mayDisturb(device)) return
    device.allowed = this.#chance(0.4)
      ? [PREFIX]
      : [PREFIX + NOTES, ...['a', 'b', 's', 'bulk/1'].filter(() => this.#chance(0.5)).map((key) => PREFIX + key)]
    this.#cluster.say(`${device.name} may use ${device.allowed.join()}`)
    this.#reloadAll(device)
  }

  #setClock(device: Device): void {
    if (device.clockErrorMs === 0) return
    // A `ttl` is measured by this clock, so an unsent value may expire immediately.
    for (const value of device.unsent) this.#truth.excuse(value)
    this.#rules.disturbed(device.name, this.#cluster.now())
    this.#disturbed.add(device)
    device.clockErrorMs += Math.round((this.#chance(0.5) ? 1 : -1) * (60_000 + this.#cluster.random() * 7_200_000))
    this.#cluster.say(`${device.name} sets its clock`)
  }

  #copyDisk(device: Device): void {
    const other = this.#any(this.#devices)
    if (
      this.#lone !== undefined ||
      [device, other].some((one) => !this.#mayDisturb(one) || one.tabs[0]?.node === this.#foreign.name)
    )
      return
    this.#cluster.say(`${device.name} gets a copy of the disk of ${other.name}`)
    this.#hasCopies = true
    for (const { name } of [device, other]) this.#rules.disturbed(name, this.#cluster.now())
    for (const value of device.unsent) this.#excuse(value)
    this.#rules.copiedDisk(other.name, device.name)
    device.disk = other.disk.copy()
    this.#reloadAll(device)
    if (other !== device) for (const value of device.unsent) this.#truth.copied(value, [device.name, other.name])
  }

  /** Makes the disk full or unresponsive for a while. */
  #failDisk(device: Device): void {
    const { disk } = device
    if (!this.#mayDisturb(device) || disk.fault !== undefined) return
    const over = this.#cluster.sleep(this.#cluster.random() * 12_000)
    const hangs = this.#chance(0.3)
    this.#cluster.say(`the disk of ${device.name} ${hangs ? 'hangs' : 'is full'}`)
    const notes = [...this.#notes.keys()].filter((key) => this.#notes.get(key) === device)
    this.#diskFailures.begin(device, notes, this.#cluster.now())
    if (hangs) disk.last = disk.last.then(() => over)
    disk.fault = 'ENOSPC'
    void over.then(() => {
      this.#cluster.say(`the disk of ${device.name} works`)
      disk.fault = undefined
    })
  }

  #emptyDisk(device: Device): void {
    if (!device.isSaving) return
    const isEmptied = this.#chance(0.7)
    this.#cluster.say(`the browser ${isEmptied ? 'empties' : 'closes'} the storage of ${device.name}`)
    this.#gracesMs.set(device, this.#cluster.now() + RESAVED_MS)
    device.disk.closeAll(isEmptied)
  }

  /** The user switches to the address of another cluster, or back to the original one. */
  #visitForeign(device: Device): void {
    const isAway = device.tabs[0]?.node === this.#foreign.name
    if (!this.#mayDisturb(device) || !(isAway || this.#knowsCluster(device))) return
    this.#reloadAll(device, isAway ? this.#any(this.#nodes) : this.#foreign.name)
  }

  #knowsCluster({ disk }: Device): boolean {
    return disk.lines.notes.has('cluster')
  }

  #restore(server: SimNode): void {
    const backup = this.#backup
    this.#cluster.say(backup === undefined ? 'the server makes a backup' : 'the server is put back to its backup')
    this.#backup = backup === undefined ? server.image() : undefined
    if (backup !== undefined) this.#replaceDisk(server, backup)
  }

  #wipe(server: SimNode): void {
    this.#cluster.say('the server is wiped')
    this.#backup = undefined
    for (const device of this.#devices) if (this.#knowsCluster(device)) this.#undecided.add(device)
    this.#replaceDisk(server, undefined)
  }

  #replaceDisk(server: SimNode, image: DiskImage | undefined): void {
    for (const device of this.#devices) this.#rules.disturbed(device.name, this.#cluster.now())
    server.exchangeDisk(image)
    server.start()
  }

  #decide(device: Device, tab: Tab, kept: 'mine' | 'theirs'): void {
    if (tab.mirror.clusterError === undefined || tab.node === this.#foreign.name) return
    this.#cluster.say(`${device.name} adopts ${kept} in tab ${device.tabs.indexOf(tab)}`)
    if (kept === 'theirs') this.#excuseNotes(device)
    this.#undecided.delete(device)
    this.#disturbed.add(device)
    // If saving the decision fails, the device retries by itself.
    tab.mirror.adopt(kept).catch(() => {})
  }

  async #end(): Promise<void> {
    const cluster = this.#cluster
    await cluster.sleep(RESAVED_MS)
    for (const device of this.#devices) {
      device.nodeFault = undefined
      const isAway = device.tabs[0]?.node === this.#foreign.name
      for (const tab of [...device.tabs])
        if (isAway || this.#chance(0.3)) this.#reload(device, tab, this.#any(this.#nodes))
    }
    void cluster.heal()
    await Promise.all(this.#writes)
    let difference = await this.#difference()
    for (const untilMs = cluster.now() + AGREE_MS; typeof difference === 'string' && cluster.now() < untilMs;) {
      await cluster.sleep(500)
      for (const device of this.#devices) for (const tab of device.tabs) this.#decide(device, tab, 'mine')
      difference = await this.#difference()
    }
    await cluster.sleep(1_000)
    if (typeof difference === 'string') this.#findings.push(difference)
    else if (this.#servers !== 'lone') this.#truth.judge(difference, this.#servers === 'calm', cluster.now())
  }

  /** Describes a difference between the devices and the nodes. If there is none, returns the nodes' values. */
  async #difference(): Promise<string | ReadonlyMap<string, string>> {
    const entries = await this.#online[0]
      ?.scan({ prefix: PREFIX, timeout: 5_000 })
      .toArray()
      .catch(() => undefined)
    if (entries === undefined) return 'a node does not answer'
    const held = new Map(entries.map(({ key, value }) => [key, value]))
    for (const { name, tabs } of this.#devices) {
      for (const { mirror, isReady, rights } of tabs) {
        if (!isReady) return `${name} has not opened its store`
        if (mirror.unsent.size > 0) return `${name} has not sent ${[...mirror.unsent].join()}`
        if (mirror.storageError !== undefined) return `${name} does not save: ${mirror.storageError.message}`
        for (const key of [...held.keys(), ...[...mirror.keys()].map((one) => PREFIX + one)]) {
          const [shown, due] = [mirror.get(key.slice(PREFIX.length)), mayRead(rights, key) ? held.get(key) : undefined]
          if (shown !== due) return `${name} shows ${shown?.trim()} at ${key}, the nodes show ${due?.trim()}`
        }
      }
    }
    for (const [key, device] of this.#notes) {
      if (held.has(PREFIX + key)) continue
      // If the device's disk has failed, the only copy of the note may have been lost with the server's data.
      const mayBeLost = this.#lone !== undefined && this.#mayBeForgotten(key)
      if (!mayBeLost) return `the note ${key} of ${device.name} is lost`
    }
    return held
  }
}
