/** A node at one end of a narrow link. Its peer reaches it only through the link, and its client reaches it directly. */

import { readFileSync } from 'node:fs'
import { type Client, connect, type StatusReport, string } from '../../../src/client/index.ts'
import { storeErrorOf } from '../../chaos/ledger.ts'
import { imitatedContainer } from '../../support/container-heap.ts'
import { freePorts } from '../../support/free-ports.ts'
import type { NarrowLink, Side } from '../../support/narrow-link.ts'
import type { Scope } from '../../support/scope.ts'
import { ServedNode } from '../../support/served-node.ts'
import type { Build } from '../release.ts'

/** Nodes see a container of 160 MiB. With the memory of the whole machine, they would never reach their ceiling. */
const SMALL_CONTAINER = { NODE_OPTIONS: imitatedContainer(160 * 2 ** 20) }

const ASK_MS = 1_000

export interface PeakMemory {
  /** The node's own count, transfers included, in any status so far. */
  readonly countedBytes: number
  /** Since the process started, as Linux reports it. */
  readonly residentBytes: number
}

export class LinkedNode {
  readonly name: string
  /** The address behind the link. */
  readonly address: string
  readonly client: Client<string>
  readonly #scope: Scope
  readonly #listen: string
  readonly #dataDir: string
  #process: ServedNode | undefined
  #countedBytesMax = 0

  private constructor(scope: Scope, name: string, port: number, address: string) {
    this.name = name
    this.address = address
    this.#scope = scope
    this.#listen = `127.0.0.1:${port}`
    this.#dataDir = scope.folder('proof')
    this.client = scope.keep(connect(`ws://${this.#listen}`, { codec: string, discover: false }))
  }

  static async at(scope: Scope, link: NarrowLink, side: Side): Promise<LinkedNode> {
    const [port = 0] = await freePorts(1)
    return new LinkedNode(scope, `n${side + 1}`, port, await link.open(scope, side, port))
  }

  /** Resolves when the node serves clients, which a new node does only after its first copy. */
  async start({ main }: Build, moreFlags: readonly string[]): Promise<void> {
    const places = ['--listen', this.#listen, '--advertise', this.address, '--data-dir', this.#dataDir]
    const flags = ['--name', this.name, ...places, '--fsync', 'interval', '--log-level', 'warn', ...moreFlags]
    this.#process = await ServedNode.start(this.#scope, { main, flags, env: SMALL_CONTAINER })
  }

  async stop(): Promise<void> {
    await this.#process?.stop()
    this.#process = undefined
  }

  /** `undefined` while the node does not answer. */
  async status(): Promise<StatusReport | undefined> {
    const status = await this.#ask((client) => client.admin.status())
    const { usedBytes = 0, transferBytes = 0 } = status?.memory ?? {}
    this.#countedBytesMax = Math.max(this.#countedBytesMax, usedBytes + transferBytes)
    return status
  }

  /** `undefined` until the node reports that it is ready. */
  async getIfReady(key: string): Promise<string | undefined> {
    if (this.#process === undefined) return undefined
    const readiness = await fetch(`http://${this.#listen}/readyz`)
    await readiness.text()
    return readiness.ok ? this.#ask((client) => client.get(key)) : undefined
  }

  /** Uses a new connection. An old one may be waiting to reconnect, which would count as time to catch up. */
  async #ask<T>(call: (client: Client<string>) => Promise<T>): Promise<T | undefined> {
    await using client = connect(`ws://${this.#listen}`, { codec: string, discover: false, timeout: ASK_MS })
    return await call(client).catch((error) => void storeErrorOf(error))
  }

  get peakMemory(): PeakMemory {
    const [, kiB] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${this.#process?.child.pid}/status`, 'utf8')) ?? []
    return { countedBytes: this.#countedBytesMax, residentBytes: 1_024 * Number(kiB) }
  }
}
