/**
 * Each file in `scripts/` is a scenario for one device, in the style of etcd's raft tests. A block has commands, a line
 * of dashes, and what the device then sends (`>`), receives (`<`) and reports to its application (`!`). The production
 * code runs in the simulator. `npx vitest run test/offline/scripts -u` writes the results into the files.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { DiskImage, SimNode } from '../../sim/cluster/sim-node.ts'
import { Device, PREFIX, type Tab } from '../../sim/devices/device.ts'
import type { Program } from '../../sim/program/program.ts'
import { runProgram } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { ErrorCode } from '../../src/core/errors.ts'

const FOLDER = join(import.meta.dirname, 'scripts')
const RULE = '\n----\n'

const short = (value: string | undefined): string =>
  value === undefined ? 'nothing' : value.length > 40 ? `${value.length} bytes` : value
/** `800k` stands for a text of that size. */
const long = (word = ''): string => (/^\d+k$/.test(word) ? 'x'.repeat(Number.parseInt(word, 10) * 1_000) : word)

class Stage {
  readonly lines: string[] = []
  readonly #cluster: Program
  readonly #server: SimNode
  readonly #online: Client<string>
  readonly #device: Device
  #address = 'home'
  #backup: DiskImage | undefined
  #line = 'up'
  #mendLine = (): void => {}
  #mendDisk = (): void => {}

  constructor(cluster: Program) {
    this.#cluster = cluster
    this.#server = cluster.addLoneNode('home')
    cluster.addLoneNode('other')
    this.#online = cluster.connect<string>('home', { codec: string })
    const say = (line: string): void => void this.lines.push(line.replace(PREFIX, ''))
    this.#device = new Device('phone', cluster, {
      told: (_, { key, mine, theirs, kept, error }) =>
        say(
          `! conflict at ${key}: mine ${short(mine)}, theirs ${short(theirs)}, ${kept} stays${error ? `, ${error.code}` : ''}`,
        ),
      heard: (_, { code }) => say(`! ${code}`),
      sent: (_, __, change) => {
        const { key, ifVersion } = change
        const what = change.kind === 'put' ? `put ${key} ${short(string.decode(change.value))}` : `delete ${key}`
        say(`> ${what} if ${ifVersion ? 'unchanged' : 'missing'}`)
      },
      answered: (_, { key }, error) => say(`< ${key}: ${error?.code ?? 'written'}`),
      arrived: () => {},
    })
    this.#device.hasJournal = true
  }

  get #tab(): Tab {
    return this.#device.tabs.at(-1) as Tab
  }

  async run(command: string): Promise<void> {
    const [verb = '', ...words] = command.split(' ')
    const [first = '', second] = words
    const device = this.#device
    const commands: Record<string, () => unknown> = {
      open: () => this.#open(first || this.#address),
      reload: () => {
        for (const tab of [...device.tabs]) device.kill(tab)
        return this.#open(first || this.#address)
      },
      visit: async () => {
        const tab = device.open(first)
        await this.#cluster.sleep(1_000)
        device.kill(tab)
      },
      set: () => void this.#tab.mirror.set(first, long(second)),
      delete: () => void this.#tab.mirror.delete(first),
      adopt: () => this.#tab.mirror.adopt(first as 'mine'),
      wait: () => this.#cluster.sleep(Number.parseFloat(first) * 1_000),
      line: () => this.#setLine(words.join(' ')),
      disk: () => this.#strikeDisk(first),
      clock: () => Object.assign(device, { clockErrorMs: Number.parseFloat(first) * 3_600_000 }),
      token: () => Object.assign(device, { allowed: words.map((prefix) => PREFIX + prefix) }),
      server: () => this.#serve(words),
      show: () => this.#show(),
    }
    if (commands[verb] === undefined) throw new Error(`unknown command: ${command}`)
    await commands[verb]()
  }

  async #open(address: string): Promise<void> {
    this.#address = address
    const { mirror } = this.#device.open(address)
    this.#setLine(this.#line)
    await mirror.ready
  }

  /** `up`, `down`, `mute`, `cut`, or bytes a second. */
  #setLine(state: string): void {
    const cluster = this.#cluster
    const client = this.#tab?.client
    if (client && (state === 'cut' || state === 'down')) cluster.breakLink(client)
    if (state === 'cut') return
    this.#line = state
    this.#mendLine()
    if (client === undefined || state === 'up') return
    this.#mendLine =
      state === 'down'
        ? cluster.disconnect(client)
        : state === 'mute'
          ? cluster.mute(client)
          : cluster.slowDown(client, Number(state), 50)
  }

  #strikeDisk(state: string): void {
    const { disk } = this.#device
    this.#mendDisk()
    disk.fault = { full: 'ENOSPC', fails: 'EIO' }[state]
    if (state === 'emptied') disk.closeAll(true)
    if (state === 'hangs') disk.last = new Promise((resolve) => (this.#mendDisk = resolve))
  }

  async #serve([verb, key = '', value, count]: string[]): Promise<void> {
    const server = this.#server
    if (verb === 'put')
      for (let i = 0; i < Number(count ?? 1); i++) await this.#online.put(PREFIX + key + (count ? i : ''), long(value))
    else if (verb === 'delete') await this.#online.delete(PREFIX + key)
    else if (verb === 'refuses') this.#device.nodeFault = (key || undefined) as ErrorCode | undefined
    else if (verb === 'backup') this.#backup = server.image()
    else {
      server.exchangeDisk(verb === 'restored' ? this.#backup : undefined)
      server.start()
    }
  }

  async #show(): Promise<void> {
    const list = (all: readonly (readonly [string, string])[]): string =>
      all.length > 6
        ? `${all.length} keys`
        : all
            .map(([key, value]) => `${key}=${short(value)}`)
            .sort()
            .join(' ') || 'nothing'
    const { mirror } = this.#tab
    const unsent = mirror.unsent.size > 0 ? `; unsent ${[...mirror.unsent].join(' ')}` : ''
    const errors = [mirror.storageError, mirror.clusterError].map((error) => (error ? `; ${error.code}` : '')).join('')
    this.lines.push(`device: ${list([...mirror])}${unsent}${errors}`)
    const scan = () => this.#online.scan(PREFIX).toArray()
    // The online client is told once that a wiped or restored server lacks its writes.
    const held = await scan().catch((error) => (error.code === 'ERR_BEHIND' ? scan() : Promise.reject(error)))
    this.lines.push(`server: ${list(held.map(({ key, value }) => [key.slice(PREFIX.length), value]))}`)
  }
}

/** Conflicts of different keys come in no particular order, which shifts with the timing of the simulation. */
function withSortedConflicts(text: string): string {
  const keyOf = (line: string): string => line.slice(0, line.indexOf(':'))
  return text.replace(/^! conflict at .*(\n! conflict at .*)+/gm, (conflicts) =>
    conflicts
      .split('\n')
      .sort((a, b) => keyOf(a).localeCompare(keyOf(b)))
      .join('\n'),
  )
}

it.each(readdirSync(FOLDER))('%s', async (name) => {
  const blocks = readFileSync(join(FOLDER, name), 'utf8').trimEnd().split('\n\n')
  const played: string[] = []
  const { result } = await runProgram(
    planWith({ seed: 1, nodes: 1, clients: 0, lengthMs: 1_000, steps: [] }),
    async (cluster) => {
      const stage = new Stage(cluster as Program)
      for (const block of blocks) {
        const [commands = ''] = block.split(RULE)
        for (const command of commands.split('\n')) if (!command.startsWith('#')) await stage.run(command)
        played.push([commands, withSortedConflicts(stage.lines.splice(0).join('\n'))].filter(Boolean).join(RULE))
      }
    },
  )
  expect(result.violation).toBeUndefined()
  await expect(`${played.join('\n\n')}\n`).toMatchFileSnapshot(join(FOLDER, name))
})
