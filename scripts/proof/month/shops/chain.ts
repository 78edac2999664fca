/**
 * Hubs and shops as in `docs/sites.md`. In a shop, the host names of the hubs lead to the proxies of its own line. No name
 * or proxy leads to a shop, and the hubs see its connections come from the proxy, as with NAT.
 */

import { randomBytes } from 'node:crypto'
import { freePorts } from '../../../support/free-ports.ts'
import { HostNames } from '../../../support/host-names.ts'
import type { Scope } from '../../../support/scope.ts'
import { untilEqual } from '../waits.ts'
import { Machine, type MachineSettings } from './machine.ts'
import { Shop } from './shop.ts'

const HUBS = ['hub1', 'hub2', 'hub3']
const SHOPS = ['shop1', 'shop2', 'shop3', 'shop4', 'shop5']
const NAMES = [...HUBS, ...SHOPS]
const STEADY_LINE_MS = [10_000, 50_000] as const

export class Chain {
  readonly secret: string = randomBytes(32).toString('hex')
  readonly hubs: Machine[] = []
  readonly shops: Shop[] = []
  /** Undefined only during the set-up and the verdict. */
  switchedOff: Shop | undefined

  static async start(scope: Scope): Promise<Chain> {
    const chain = new Chain()
    await chain.#install(scope)
    await Promise.all(chain.hubs.map((hub) => hub.start()))
    await Promise.all(chain.shops.map((shop) => shop.start()))
    await chain.untilComplete()
    const { admin } = chain.headOffice.client
    await admin.autoVoters()
    await chain.untilHubsVote()
    for (const shop of chain.shops) scope.defer(shop.keepBreaking(...STEADY_LINE_MS))
    return chain
  }

  get headOffice(): Machine {
    return this.hubs[0] as Machine
  }

  get openShops(): readonly Shop[] {
    return this.shops.filter((shop) => shop !== this.switchedOff)
  }

  get running(): readonly Machine[] {
    return [...this.hubs, ...this.openShops]
  }

  /** Waits until each node knows exactly the members, considers the running ones alive, and has all possible links. */
  async untilComplete(): Promise<void> {
    const alive = this.running.map(({ name }) => name)
    for (const { name, client } of this.running) {
      const linked = HUBS.includes(name) ? alive.filter((other) => other !== name) : HUBS
      await untilEqual(`${name} has found the others`, { members: NAMES, alive, linked }, async () => {
        const members = await client.admin.members()
        return {
          members: namesOf(members),
          alive: namesOf(members.filter(({ status }) => status === 'alive')),
          linked: namesOf(members.filter((member) => member.linked && !member.self)),
        }
      })
    }
  }

  untilHubsVote(): Promise<void> {
    const { admin } = this.headOffice.client
    return untilEqual('the hubs are the voters', HUBS, async () => (await admin.status()).quorum?.available.toSorted())
  }

  async #install(scope: Scope): Promise<void> {
    const ports = await freePorts(2 * NAMES.length)
    const portOf = (name: string): number => ports[NAMES.indexOf(name)] ?? 0
    const publicAddressOf = (hub: string): string => `${hub}.test:${portOf(hub)}`
    const settingsOf = (name: string, hostOfHubs: string, flags: readonly string[]): MachineSettings => ({
      name,
      port: portOf(name),
      redisPort: ports[NAMES.length + NAMES.indexOf(name)] ?? 0,
      secret: this.secret,
      seeds: HUBS.map(publicAddressOf),
      hostNames: new HostNames(scope, Object.fromEntries(HUBS.map((hub) => [`${hub}.test`, [hostOfHubs]]))),
      flags: ['--staleness-from', HUBS.join(), '--history-prefixes', 'prices/', ...flags],
    })
    for (const name of HUBS)
      this.hubs.push(new Machine(scope, settingsOf(name, '127.0.0.1', ['--advertise', publicAddressOf(name)])))
    for (const [at, name] of SHOPS.entries()) {
      const host = `127.0.2.${at + 1}`
      const shop = new Shop(scope, settingsOf(name, host, ['--dial-only']))
      for (const port of HUBS.map(portOf)) await shop.line.open(scope, 0, port, { host, port })
      this.shops.push(shop)
    }
  }
}

function namesOf(members: readonly { readonly name: string }[]): string[] {
  return members.map(({ name }) => name).sort()
}
