/** Host names that only certain child processes can resolve. Those processes resolve no other names. */

import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Scope } from './scope.ts'

const LOOKUP = new URL('./host-names-lookup.js', import.meta.url)

/** The IPv4 addresses of each name. */
export type AddressesByName = Readonly<Record<string, readonly string[]>>

export class HostNames {
  /** A command that starts a Node.js program with these names. */
  readonly inside: readonly string[]
  readonly #file: string

  constructor(scope: Scope, addresses: AddressesByName = {}) {
    this.#file = join(scope.folder('hosts'), 'hosts.json')
    this.inside = ['env', `HOST_NAMES_FILE=${this.#file}`, `NODE_OPTIONS=--import=${LOOKUP}`]
    this.set(addresses)
  }

  /** Replaces the file in one step, since a process may read it at any moment. */
  set(addresses: AddressesByName): void {
    writeFileSync(`${this.#file}.next`, JSON.stringify(addresses))
    renameSync(`${this.#file}.next`, this.#file)
  }
}
