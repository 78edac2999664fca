/** Makes the calls of one actor of the application, at the node to which a load balancer sends it, and records them. */

import type { Client } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { Journal, type Occasion, RECIPES_KEEP_DATA, type Write } from '../../checkers/clients/journal.ts'
import { anyOf } from '../../faults/family/draw.ts'
import { Violation } from '../../history/violation.ts'
import type { Program } from '../../program/program.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'
import { CACHE_PREFIX } from './load.ts'

const TIMEOUT_MS = 3_000
/** The share of requests that go to a random node instead of the visitor's usual one. */
const ROAMING_SHARE = 0.1

export interface CallSettings {
  readonly timeout: number
  readonly ack: number
}

/** The servers of the application. Each has a client that stays at the node of its own machine. */
export class Servers {
  readonly program: Program
  readonly journal: Journal = new Journal()
  readonly settings: CallSettings
  /** Whether the load balancer still sends requests to the nodes that a partition cuts off. */
  readonly #reachesBothSides: boolean
  readonly #clients = new Map<string, Client<string>>()

  constructor(program: Program) {
    this.program = program
    this.#reachesBothSides = program.rng('load balancer')() < 0.5
    // "Write important data with `ack: 2`", where an event destroys a node's copy.
    const killsPod = program.plan.steps.some((step) => step.kind === 'remove' && step.how === 'crash')
    this.settings = { timeout: TIMEOUT_MS, ack: killsPod ? 2 : 1 }
  }

  /** The time since the start of the run. */
  get nowMs(): number {
    return this.program.now() - SIM_EPOCH_MS
  }

  clientAt(node: string): Client<string> {
    return this.#clients.getOrInsertComputed(node, () => this.program.connectBeside(node, { codec: string }))
  }

  /** The nodes to which the load balancer sends requests. */
  healthy(): readonly string[] {
    const { nodes } = this.program
    for (const [node, client] of this.#clients) {
      if (nodes.includes(node)) continue
      this.#clients.delete(node)
      void client.close()
    }
    const connected = nodes.filter((node) => this.clientAt(node).status === 'open')
    return this.#reachesBothSides ? connected : connected.filter((node) => !this.#isCutOff(node))
  }

  #isCutOff(node: string): boolean {
    return this.program.plan.steps.some((step) => {
      if (step.kind !== 'partition') return false
      const isActive = step.atMs <= this.nowMs && this.nowMs < step.atMs + step.forMs
      return isActive && step.parts.at(-1)?.includes(node) === true
    })
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()))
  }
}

/** `missing`: a read or a touch has found no value. `failed`: the call may or may not have had an effect. */
type Outcome = 'ok' | 'missing' | 'failed'

export class Visitor {
  readonly #servers: Servers
  readonly #rng: Rng
  #usualNode: string
  /** The usual node, or the one that replaces it while it is unavailable. */
  #stickyNode = ''
  /** Where the calls of the current request go. */
  #target: { readonly node: string; readonly client: Client<string> } | undefined

  constructor(servers: Servers, rng: Rng) {
    this.#servers = servers
    this.#rng = rng
    this.#usualNode = anyOf(rng, servers.program.nodes)
  }

  /** Chooses the node for the next calls. Returns false if none is available. */
  route(): boolean {
    const healthy = this.#servers.healthy()
    if (healthy.length === 0) return false
    if (!this.#servers.program.nodes.includes(this.#usualNode)) this.#usualNode = anyOf(this.#rng, healthy)
    if (healthy.includes(this.#usualNode)) this.#stickyNode = this.#usualNode
    else if (!healthy.includes(this.#stickyNode)) this.#stickyNode = anyOf(this.#rng, healthy)
    const node = this.#rng() < ROAMING_SHARE ? anyOf(this.#rng, healthy) : this.#stickyNode
    this.#target = { node, client: this.#servers.clientAt(node) }
    return true
  }

  /** `call` resolves with `undefined` if the item has no value. */
  async read(
    item: string,
    call: (client: Client<string>, settings: { timeout: number }) => Promise<unknown>,
  ): Promise<Outcome> {
    const { result, error, ...occasion } = await this.#call(item, (client) => call(client, { timeout: TIMEOUT_MS }))
    if (error !== undefined) return 'failed'
    if (result !== undefined) return 'ok'
    this.#servers.journal.checkMiss(item, occasion)
    return 'missing'
  }

  async write(
    item: string,
    write: Write,
    call: (client: Client<string>, settings: CallSettings) => Promise<unknown>,
  ): Promise<Outcome> {
    const { journal, settings } = this.#servers
    const { result, error, ...occasion } = await this.#call(item, (client) => call(client, settings))
    if (error === undefined && write.kind === 'touch' && result === undefined) {
      journal.checkMiss(item, occasion)
      return 'missing'
    }
    const isAcknowledged = error === undefined
    if (isAcknowledged || error.maybeApplied) journal.record(item, { ...write, ...occasion, isAcknowledged })
    return isAcknowledged ? 'ok' : 'failed'
  }

  async #call(
    item: string,
    call: (client: Client<string>) => Promise<unknown>,
  ): Promise<Occasion & { result?: unknown; error?: HearsayError }> {
    const servers = this.#servers
    if (this.#target === undefined) throw new Error('a call needs a route')
    const { node, client } = this.#target
    const calledMs = servers.nowMs
    try {
      const result = await call(client)
      return { node, calledMs, endedMs: servers.nowMs, result }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      if (!mayFail(item, error)) throw new Violation(RECIPES_KEEP_DATA, `${node} refused ${item}: ${error.message}`)
      return { node, calledMs, endedMs: servers.nowMs, error }
    }
  }
}

/** "Refusing writes at the memory limit breaks no guarantee", but a cache "accepts writes however fast they arrive". */
function mayFail(item: string, { code, retryable }: HearsayError): boolean {
  if (code === 'ERR_MEMORY_FULL') return !item.startsWith(CACHE_PREFIX)
  return retryable || code === 'ERR_CLOSED' || code === 'ERR_NOT_ACKNOWLEDGED'
}
