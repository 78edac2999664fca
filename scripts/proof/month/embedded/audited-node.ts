/** A node that keeps its folder and ports over restarts. Other nodes and remote readers reach it through a narrow link. */

import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { string } from '../../../../src/client/index.ts'
import { createNode } from '../../../../src/index.ts'
import { restoreFolder } from '../../../../src/node/backup-tools.ts'
import { freePorts } from '../../../support/free-ports.ts'
import { NarrowLink } from '../../../support/narrow-link.ts'
import { RemoteModule } from '../../../support/remote-module.ts'
import type { Scope } from '../../../support/scope.ts'
import { ACCOUNTS, type Audit } from './audit.ts'
import { directClient, type Ports } from './direct-clients.ts'
import type * as NodeChild from './node-child.ts'

export class AuditedNode {
  readonly name: string
  readonly link: NarrowLink = new NarrowLink()
  /** The address behind the link. */
  address = ''
  ports: Ports = { port: 0, redisPort: 0 }
  readonly #scope: Scope
  readonly #folder: string
  #child: RemoteModule<typeof NodeChild> | undefined

  constructor(scope: Scope, name: string) {
    this.name = name
    this.#scope = scope
    this.#folder = scope.folder('proof')
  }

  /** Bypasses the link. */
  get url(): string {
    return `ws://127.0.0.1:${this.ports.port}`
  }

  /** What the current process has logged. */
  get log(): string {
    return this.#child?.stderr.text ?? ''
  }

  async choosePorts(): Promise<void> {
    const [port = 0, redisPort = 0] = await freePorts(2)
    this.ports = { port, redisPort }
    this.address = await this.link.open(this.#scope, 0, port)
  }

  async start(seeds: readonly string[]): Promise<void> {
    this.#child = new RemoteModule(this.#scope, this.name, new URL('./node-child.js', import.meta.url), [], 'pipe')
    await this.#child.ask('open', {
      name: this.name,
      listen: `127.0.0.1:${this.ports.port}`,
      resp: `127.0.0.1:${this.ports.redisPort}`,
      advertise: this.address,
      dataDir: join(this.#folder, 'data'),
      seeds,
    })
  }

  async startReaders(): Promise<void> {
    await this.#child?.ask('startReaders')
  }

  /** Adds the results of the embedded readers to the audit. Call it once for each process. */
  async reportTo(audit: Audit): Promise<void> {
    for (const [kind, tally] of (await this.#child?.ask('tallies')) ?? []) audit.add(kind, tally)
  }

  async kill(): Promise<void> {
    await this.#child?.kill()
  }

  eraseDisk(): Promise<void> {
    return rm(join(this.#folder, 'data'), { recursive: true })
  }

  /** Takes a backup, restores it as a cluster of its own, and reads the accounts there. */
  async readBackup(): Promise<(string | undefined)[]> {
    const file = join(this.#folder, 'backup')
    const dataDir = join(this.#folder, 'restored')
    await using client = directClient(this.ports)
    await writeFile(file, client.admin.backup())
    try {
      await rm(dataDir, { recursive: true, force: true })
      await restoreFolder(file, dataDir, { cluster: 'restored' })
      await using node = await createNode({ dataDir, codec: string, listen: '127.0.0.1:0', logLevel: 'error' })
      return node.getManySync(ACCOUNTS)
    } catch (cause) {
      // The audit would take the error of a store for a node that is down.
      throw new Error(`a complete backup of ${this.name} cannot be restored`, { cause })
    }
  }
}
