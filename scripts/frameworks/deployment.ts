/**
 * Servers of one example application, with their nodes. Each application answers `Hello, visitor N`, where N is a counter
 * in hearsay. Every answer must continue the count, whichever server gives it and whatever has been restarted.
 */

import { equal, match, ok } from 'node:assert/strict'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '../../src/client/index.ts'
import { freePorts } from '../support/free-ports.ts'
import type { OutsideProject, Variables } from '../support/outside-project.ts'
import { messageOf } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import type { Subprocess } from '../support/subprocess.ts'
import type { Setup } from './setups.ts'

const HOST = '127.0.0.1'
const START_MS_MAX = 300_000
/** Below the 30 s after which some frameworks give up on a clean shutdown. */
const STOP_MS_MAX = 25_000
const POLL_MS = 500

interface Answer {
  readonly greeting: string
  readonly visits: number
}

export class Deployment {
  /** The environment of each server. */
  readonly servers: Variables[] = []
  /** The count in the latest answer. */
  visits = 0
  readonly #scope: Scope
  readonly #project: OutsideProject
  readonly #setup: Setup
  readonly #running: { readonly program: Subprocess; readonly hasNode: boolean }[] = []

  constructor(scope: Scope, project: OutsideProject, setup: Setup) {
    this.#scope = scope
    this.#project = project
    this.#setup = setup
  }

  /** Chooses ports, folders and a secret. Servers with their own nodes form a cluster, and others share one node. */
  async plan(count: number): Promise<void> {
    const secret = await this.#project.run('.', 'hearsay secret 2>/dev/null')
    const ports = await freePorts(2 * count)
    const addresses = ports.splice(count).map((port) => `${HOST}:${port}`)
    if (this.#setup.node === 'separate') addresses.length = 1
    for (const [at, port] of ports.entries()) {
      const folder = this.#scope.folder('server')
      const address = addresses[at % addresses.length] ?? ''
      this.servers.push({
        HOST,
        HOSTNAME: HOST,
        PORT: String(port),
        PM2_HOME: join(folder, 'pm2'),
        HEARSAY_NAME: `n${at}`,
        HEARSAY_DATA_DIR: join(folder, 'data'),
        HEARSAY_LISTEN: address,
        HEARSAY_URL: `ws://${address}`,
        HEARSAY_SEEDS: addresses.join(),
        HEARSAY_SECRET: secret.trim(),
      })
    }
  }

  /** Resolves when each server has counted a visit. */
  async start(command: string): Promise<void> {
    const hasNode = this.#setup.node === 'own'
    if (!hasNode) await this.#spawn('hearsay serve', this.servers[0], true).until(/ at ws:/)
    for (const server of this.servers) this.#spawn(command, server, hasNode)
    for (const server of this.servers) {
      await this.#awaitReplication(server)
      this.#expectNext(await this.#awaitAnswer(server, 'Hello'))
    }
  }

  async visit(server: Variables): Promise<void> {
    await this.#awaitReplication(server)
    this.#expectNext(await request(server))
  }

  /** The old code counts visits until the reload, so the count may skip numbers. */
  async awaitReload(greeting: string): Promise<void> {
    for (const server of this.servers) {
      const { visits } = await this.#awaitAnswer(server, greeting)
      ok(visits > this.visits, `the reload reset the count to ${visits}`)
      this.visits = visits
    }
  }

  /** Sends SIGTERM to the servers, and then to a separate node. Resolves with the exit code or signal of each. */
  async stop(): Promise<string[]> {
    const ends: string[] = []
    for (const { program, hasNode } of this.#running.splice(0).reverse()) {
      const { code, signal } = await program.stop(STOP_MS_MAX)
      const end = String(code ?? signal)
      // After their shutdown, Next.js exits with 143, and NestJS raises the signal again.
      match(end, /^(0|143|SIGTERM)$/, `SIGTERM led to ${end}:\n${program.stdout.text}`)
      if (hasNode) match(program.stdout.text, /The node has stopped/)
      ends.push(end)
    }
    return ends
  }

  #spawn(command: string, variables: Variables | undefined, hasNode: boolean): Subprocess {
    const program = this.#scope.keep(this.#project.start(this.#setup.folder, command, variables))
    this.#running.push({ program, hasNode })
    return program
  }

  #expectNext({ visits }: Answer): void {
    equal(visits, this.visits + 1)
    this.visits = visits
  }

  async #awaitReplication({ HEARSAY_URL = '', HEARSAY_SECRET }: Variables): Promise<void> {
    const kv = connect(HEARSAY_URL, { secret: HEARSAY_SECRET, discover: false })
    await this.#retry(async () => equal((await kv.get('visits')) ?? 0, this.visits)).finally(() => kv.close())
  }

  #awaitAnswer(server: Variables, greeting: string): Promise<Answer> {
    return this.#retry(async () => {
      const answer = await request(server)
      equal(answer.greeting, greeting)
      return answer
    })
  }

  /** Gives up when a program has ended or the time is over, and quotes all output. */
  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const deadlineMs = performance.now() + START_MS_MAX
    while (true) {
      try {
        return await attempt()
      } catch (error) {
        const programs = this.#running.map(({ program }) => program)
        const isHopeless = programs.some(({ end }) => end !== undefined) || performance.now() > deadlineMs
        if (isHopeless) throw new Error([messageOf(error), ...programs.map(({ stdout }) => stdout.text)].join('\n'))
      }
      await sleep(POLL_MS)
    }
  }
}

/** Each request has a new connection, so that the workers behind a port take turns. */
async function request({ PORT }: Variables): Promise<Answer> {
  const options = { agent: false, signal: AbortSignal.timeout(START_MS_MAX) }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(`http://${HOST}:${PORT}/`, options, resolve).on('error', reject)
  })
  const body = await text(response)
  const [, greeting, visits] = /(\w+), visitor (\d+)/.exec(body) ?? []
  if (greeting === undefined) throw new Error(`the server answered ${response.statusCode}: ${body.slice(0, 500)}`)
  return { greeting, visits: Number(visits) }
}
