/**
 * Stands in for a container engine: runs each container as a process of the built program. Every start gets a new address
 * on the loopback, which only Linux offers without setup. Mounts are scratch folders, and only volumes survive a restart.
 */

import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { heapFlagsFor } from '../../scripts/support/container-heap.ts'
import type { Exit, Subprocess } from '../../scripts/support/subprocess.ts'
import { until } from '../../scripts/support/until.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { listen } from '../support/nodes.ts'
import { PROGRAM, spawnProgram } from '../support/programs.ts'
import type { ContainerSpec, Probe } from './deploy-files.ts'

const READY_WAIT_MS = 60_000
const VIEW = new URL('./container-view.js', import.meta.url).href
/** What these commands are in the image. */
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  hearsay: [process.execPath, '--import', VIEW, PROGRAM],
  node: [process.execPath],
}

export interface Container {
  readonly spec: ContainerSpec
  readonly address: string
  readonly url: string
  readonly process: Subprocess
  state: 'starting' | 'ready' | 'stopping'
}

export class Containers {
  readonly running: Set<Container> = new Set()
  readonly #folder = scratchFolder()
  readonly #dnsFile = join(this.#folder, 'dns.json')
  #starts = 0

  /** Resolves when the readiness probe succeeds. */
  async start(spec: ContainerSpec): Promise<Container> {
    this.#starts++
    const address = `127.0.70.${this.#starts}`
    const view = { address, hostName: spec.name, memoryBytes: spec.memoryBytes, dnsFile: this.#dnsFile }
    const imitation = { CONTAINER: JSON.stringify(view), NODE_OPTIONS: heapFlagsFor(spec.memoryBytes).join(' ') }
    const process = run(spec.command, { ...this.#mount(spec), ...imitation })
    const url = `ws://${address}:${spec.clientPort}`
    const container: Container = { spec, address, url, process, state: 'starting' }
    this.running.add(container)
    this.#publish()
    // The node logs whether it is ready. This fails at once if it refuses its settings instead.
    await process.until(/ready/i, process.stderr)
    await until(`${spec.name} is ready`, READY_WAIT_MS, () => passes(container, spec.readiness))
    container.state = 'ready'
    this.#publish()
    return container
  }

  /** Runs the preStop hook, sends SIGTERM, and kills the process after the grace period. */
  async stop(container: Container): Promise<Exit> {
    const { preStop, stopGraceMs } = container.spec
    container.state = 'stopping'
    if (preStop !== undefined && !(await succeeds(preStop))) throw new Error('the preStop hook has failed')
    const exit = await container.process.stop(stopGraceMs)
    this.running.delete(container)
    this.#publish()
    return exit
  }

  /** Opens an address that leads each connection to the ready container that has started first. */
  async openService(): Promise<string> {
    const service = createServer((client) => {
      const target = [...this.running].find(({ state }) => state === 'ready')
      if (target === undefined) client.destroy()
      // A broken connection closes both sides, which is all that the client should learn.
      else pipeline(client, connect(target.spec.clientPort, target.address), client, () => client.destroy())
    })
    return `ws://${await listen(service)}`
  }

  /** Creates the mounts, and returns the variables with their paths translated. The rest of the image is read-only. */
  #mount({ env, mounts }: ContainerSpec): Record<string, string> {
    const folders = mounts.map(({ path, volume, files = {} }) => {
      const folder = volume === undefined ? scratchFolder() : join(this.#folder, volume)
      mkdirSync(volume === undefined ? folder : join(folder, 'lost+found'), { recursive: true })
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o440 })
      return { path, folder }
    })
    const translate = (value: string): string => {
      const mount = folders.find(({ path }) => `${value}/`.startsWith(`${path}/`))
      if (mount === undefined && value.startsWith('/')) throw new Error(`${value} is on no mount`)
      return mount === undefined ? value : join(mount.folder, value.slice(mount.path.length))
    }
    return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, translate(value)]))
  }

  #publish(): void {
    const records: Record<string, string[]> = {}
    for (const { spec, address, state } of this.running) {
      if (spec.dns.needsReadiness && state !== 'ready') continue
      for (const name of spec.dns.names) records[name] = [...(records[name] ?? []), address]
    }
    // A node must never read half a file.
    writeFileSync(`${this.#dnsFile}.next`, JSON.stringify(records))
    renameSync(`${this.#dnsFile}.next`, this.#dnsFile)
  }
}

export async function passes({ address, spec }: Container, probe: Probe): Promise<boolean> {
  if (probe.kind === 'command') {
    const words = probe.words.map((word) => word.replace('127.0.0.1', address))
    return succeeds(words, spec.env)
  }
  const response = await fetch(`http://${address}:${probe.port}${probe.path}`).catch(() => undefined)
  await response?.body?.cancel()
  return response?.ok === true
}

function run([name = '', ...words]: readonly string[], env: Record<string, string> = {}): Subprocess {
  const [program = name, ...first] = PROGRAMS[name] ?? []
  return spawnProgram(program, [...first, ...words], { env: { PATH: process.env.PATH, ...env } })
}

async function succeeds(command: readonly string[], env?: Record<string, string>): Promise<boolean> {
  return (await run(command, env).ended).code === 0
}
