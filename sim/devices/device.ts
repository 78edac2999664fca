/**
 * A simulated device: tabs that share a disk, and a clock that may be wrong. Each tab runs the shipped mirror over a
 * shipped client.
 */

import { mayRead, mayReadRange, NO_RIGHTS, type Rights } from '../../src/access/rights.ts'
import type { Client } from '../../src/client/client.ts'
import { CLIENT_PARTS, closeAtOnce, partsOf } from '../../src/client/client-parts.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { ByteStore } from '../../src/client/store/byte-store.ts'
import { type ErrorCode, HearsayError } from '../../src/core/errors.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import { DeviceMirror, type DevicePorts } from '../../src/offline/device-mirror.ts'
import type { Conflict } from '../../src/offline/offline-options.ts'
import type { TabEvents, Tabs } from '../../src/offline/tabs.ts'
import type { Program } from '../program/program.ts'
import { DeviceDisk } from './device-disk.ts'

export const PREFIX = 'd/'
/** The longest time that a transaction takes, ms. */
const DISK_MS = 8
/** How long a tab waits for a reply from the keeper, the tab that syncs with the node. */
const ANSWER_MS = 2_000

/** The events of a device that checkers observe. */
export interface DeviceEvents {
  /** The application has learnt of a conflict. */
  told(device: Device, conflict: Conflict<string>): void
  /** The application has learnt of an error. */
  heard(device: Device, error: HearsayError): void
  /** A write has received its reply. */
  answered?(device: Device, change: Change, error: HearsayError | undefined): void
  /** A write leaves the device. */
  sent(device: Device, tab: Tab, change: Change): void
  /** A node has acknowledged the value or shows it. `time` is the timestamp that the node assigned. */
  arrived(value: string, time: number): void
}

export interface Tab {
  /** Whether the mirror has loaded its local store. */
  isReady: boolean
  /** When its current connection opened, in Unix ms. */
  connectedMs: number
  readonly node: string
  readonly rights: Rights
  readonly mirror: DeviceMirror<string>
  readonly client: Client<string>
  readonly events: TabEvents
  /** Closes the page abruptly. */
  kill(): void
}

export class Device {
  readonly name: string
  disk: DeviceDisk = new DeviceDisk()
  /** Browser storage has a journal, while a data folder does not. */
  hasJournal = false
  /** Whether the application passes `onConflict` in new tabs. */
  hasOnConflict = true
  clockErrorMs = 0
  /** The prefixes that the tokens of new tabs allow. */
  allowed: readonly string[] = [PREFIX]
  /** The keys that tokens may no longer write. */
  readonly denied: Set<string> = new Set()
  /** While set, nodes reject every write with this server-side error. */
  nodeFault: ErrorCode | undefined
  tabs: Tab[] = []
  #keeper: Tab | undefined
  readonly #cluster: Program
  readonly #events: DeviceEvents

  constructor(name: string, cluster: Program, events: DeviceEvents) {
    this.name = name
    this.#cluster = cluster
    this.#events = events
  }

  /** Opens a tab whose client connects to this node. */
  open(node: string): Tab {
    const cluster = this.#cluster
    const { disk } = this
    const client = cluster.connect<string>(node, { codec: string, discover: false })
    const rights = { ...NO_RIGHTS, write: this.allowed }
    const storages: { kill(): void }[] = []
    let isAlive = true
    let events: TabEvents | undefined
    const ports: DevicePorts = {
      openStorage: async (lost) => {
        const storage = disk.open(() => cluster.sleep(cluster.random() * DISK_MS), lost)
        storages.push(storage)
        if (!isAlive) storage.kill()
        return storage
      },
      journal: this.hasJournal ? disk.openJournal(() => isAlive) : undefined,
      joinTabs: (given) => {
        events = given
        return this.#tabsOf(() => tab)
      },
    }
    const onConflict = (conflict: Conflict<string>): void => this.#events.told(this, conflict)
    const onError = (error: HearsayError): void => void (isAlive && this.#events.heard(this, error))
    const options = {
      name: this.name,
      prefix: PREFIX,
      onConflict: this.hasOnConflict ? onConflict : undefined,
      onError,
    }
    const mirror = new DeviceMirror<string>(
      this.#wrap(client, rights, () => tab),
      options,
      ports,
    )
    if (events === undefined) throw new Error('the mirror has joined no tabs')
    const kill = (): void => {
      isAlive = false
      for (const storage of storages) storage.kill()
    }
    const tab: Tab = { isReady: false, connectedMs: 0, node, rights, mirror, client, events, kill }
    const { link } = partsOf(client)
    let hello = link.node
    const changed = (): void => {
      if (hello !== link.node) tab.connectedMs = cluster.now()
      hello = link.node
    }
    link.observers.add({ changed, isIdle: () => true })
    void mirror.ready.then(() => {
      tab.isReady = true
    })
    cluster.tell((listener) => listener.deviceOpened?.({ name: this.name, prefixes: this.allowed, mirror }))
    this.tabs.push(tab)
    if (this.#keeper === undefined) this.#setKeeper(tab)
    return tab
  }

  /** Whether the disk works, and all pages have loaded it and can save. */
  get isSaving(): boolean {
    const isHealthy = ({ isReady, mirror }: Tab): boolean => isReady && mirror.storageError === undefined
    return this.disk.fault === undefined && this.tabs.every(isHealthy)
  }

  /** The values that only this device has. */
  get unsent(): readonly string[] {
    const changes = [
      ...this.disk.lines.changes.values(),
      ...[...this.disk.journal.values()].map(([, change]) => change),
    ]
    const saved = changes.flatMap(({ value }) => (value === undefined ? [] : [string.decode(value)]))
    const shown = this.tabs.flatMap(({ mirror }) => [...mirror.unsent].map((key) => mirror.get(key) ?? ''))
    return [...saved, ...shown]
  }

  /** Whether a page or the disk has a change of this key that is not settled. */
  hasUnsent(key: string): boolean {
    const { lines, journal } = this.disk
    const savedKeys = [...lines.changes.keys(), ...Array.from(journal.values(), ([saved]) => saved)]
    return savedKeys.includes(PREFIX + key) || this.tabs.some(({ mirror }) => mirror.unsent.has(key))
  }

  /** Closes the page immediately, and abandons everything that it had in progress. */
  kill(tab: Tab): void {
    this.tabs = this.tabs.filter((other) => other !== tab)
    tab.kill()
    void tab.mirror.close().catch(() => {})
    void closeAtOnce(tab.client)
    if (this.#keeper === tab) this.#setKeeper(this.tabs[0])
    for (const other of this.tabs) void this.#cluster.sleep(ANSWER_MS).then(() => other.events.heard({ kind: 'saved' }))
  }

  #tabsOf(getTab: () => Tab): Tabs {
    const cluster = this.#cluster
    return {
      post: (message) => {
        for (const other of this.tabs.includes(getTab()) ? this.tabs : [])
          if (other !== getTab())
            void cluster.sleep(1).then(() => this.tabs.includes(other) && other.events.heard(message))
      },
      checkKeeper: () => {
        if (this.#keeper?.events.isUsable() !== true)
          void cluster
            .sleep(ANSWER_MS)
            .then(() => this.tabs.includes(getTab()) && this.#keeper !== getTab() && this.#setKeeper(getTab()))
      },
      close: () => {},
    }
  }

  #setKeeper(tab: Tab | undefined): void {
    const previous = this.#keeper
    this.#keeper = tab
    void this.#cluster.sleep(1).then(() => {
      if (previous !== undefined && previous !== this.#keeper && this.tabs.includes(previous))
        previous.events.kept(false)
      if (tab !== undefined && tab === this.#keeper) tab.events.kept(true)
    })
  }

  /** Wraps the client so that the mirror sees the device's clock and is restricted to the rights of its token. */
  #wrap(client: Client<string>, rights: Rights, getTab: () => Tab): Client<string> {
    const parts = partsOf<string>(client)
    const { link } = parts
    const nowMs = (): number => this.#cluster.now()
    const token = `.${btoa(JSON.stringify(rights))}.`
    const wrapped = Object.create(parts, {
      clock: { value: { monoMs: nowMs, wallMs: () => nowMs() + this.clockErrorMs } },
      link: { value: new Proxy(link, { get: (_, name) => (name === 'token' ? token : Reflect.get(link, name)) }) },
      bytes: { value: this.#wrapBytes(parts.bytes, rights, getTab) },
    })
    return { [CLIENT_PARTS]: wrapped, admin: client.admin, pending: 0 } as unknown as Client<string>
  }

  #wrapBytes(
    bytes: ByteStore,
    rights: Rights,
    getTab: () => Tab,
  ): Pick<ByteStore, 'cover' | 'read' | 'watch' | 'write'> {
    const refusal = async (code: ErrorCode = 'ERR_NOT_ALLOWED'): Promise<never> => {
      await this.#cluster.sleep(2)
      throw new HearsayError(code, 'the node refuses it')
    }
    return {
      cover: (...call) => bytes.cover(...call),
      read: (key, ...rest) => (mayRead(rights, key) ? bytes.read(key, ...rest) : refusal()),
      watch: (range, from, sink, fail) => {
        const push: typeof sink.push = (item) => {
          if (typeof item === 'object' && 'kind' in item && item.kind === 'live')
            this.#events.arrived(string.decode(item.value), item.time)
          sink.push(item)
        }
        if (mayReadRange(rights, range)) return bytes.watch(range, from, { ...sink, push }, fail)
        refusal().catch(fail)
        return { resume: () => {}, ageMs: () => 0, stop: () => {} }
      },
      write: (changes, options, done, ticket) => {
        const [change = { kind: 'delete', key: '' } as const] = changes
        const isAllowed = mayRead(rights, change.key) && !this.denied.has(change.key)
        // The client refuses a write whose connection has ended.
        if (options?.signal?.aborted !== true) this.#events.sent(this, getTab(), change)
        const answered: typeof done = (error, written) => {
          if (written !== undefined && change.kind === 'put')
            this.#events.arrived(string.decode(change.value), written.version.time)
          this.#events.answered?.(this, change, error as HearsayError | undefined)
          done(error, written, ticket)
        }
        if (isAllowed && this.nodeFault === undefined) bytes.write(changes, options, answered, ticket)
        else refusal(isAllowed ? this.nodeFault : undefined).catch((error) => answered(error, undefined, ticket))
      },
    }
  }
}
