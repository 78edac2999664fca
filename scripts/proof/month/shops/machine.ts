/** The machine of a hub or a shop. Its node keeps its name, ports and data folder across restarts. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../../src/client/index.ts'
import type { HostNames } from '../../../support/host-names.ts'
import type { Scope } from '../../../support/scope.ts'
import { ServedNode, type ServeOptions } from '../../../support/served-node.ts'
import { serveFlags } from '../../custom-cluster.ts'
import { CURRENT } from '../../release.ts'

export interface MachineSettings {
  readonly name: string
  readonly port: number
  readonly redisPort: number
  readonly secret: string
  readonly seeds: readonly string[]
  readonly hostNames: HostNames
  readonly flags: readonly string[]
}

export class Machine {
  readonly name: string
  /** host:port, for programs on this machine. */
  readonly address: string
  readonly redisAddress: string
  readonly client: Client
  readonly #scope: Scope
  readonly #dataDir: string
  readonly #options: ServeOptions
  /** The oldest first. */
  readonly #runs: ServedNode[] = []

  constructor(scope: Scope, { name, port, redisPort, secret, seeds, hostNames, flags }: MachineSettings) {
    this.name = name
    this.address = `127.0.0.1:${port}`
    this.redisAddress = `127.0.0.1:${redisPort}`
    this.client = scope.keep(CURRENT.connect(this.url, { discover: false, secret }))
    this.#scope = scope
    this.#dataDir = join(scope.folder(name), 'data')
    const basics = serveFlags({ name, listen: this.address, dataDir: this.#dataDir, seeds })
    this.#options = {
      main: CURRENT.main,
      flags: [...basics, '--resp', this.redisAddress, ...flags],
      env: { HEARSAY_SECRET: secret },
      inside: hostNames.inside,
    }
  }

  get url(): string {
    return `ws://${this.address}`
  }

  get log(): string {
    return this.#runs.map(({ stderr }) => stderr.text).join('')
  }

  async start(): Promise<void> {
    this.#runs.push(await ServedNode.start(this.#scope, this.#options))
  }

  async stop(): Promise<void> {
    const node = this.#runs.at(-1)
    if (node === undefined) throw new Error(`${this.name} has never started`)
    await node.stopCleanly()
  }

  async kill(): Promise<void> {
    await this.#runs.at(-1)?.kill()
  }

  eraseDisk(): void {
    rmSync(this.#dataDir, { recursive: true })
  }
}
