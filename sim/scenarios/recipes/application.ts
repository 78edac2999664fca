/**
 * The application of the recipes, and its final audit. Only one actor writes each item, but at changing nodes. It changes and
 * deletes only what it has just found, and never reuses a deleted key. So no delete misses the creation of its key, and
 * the exception for a backlog above its budget does not apply.
 */

import type { Client } from '../../../src/client/client.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import type { Occasion } from '../../checkers/clients/journal.ts'
import { anyOf, between } from '../../faults/family/draw.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Program } from '../../program/program.ts'
import {
  CACHE_PREFIX,
  CART_FIELDS_MAX,
  CODE_BYTES,
  CODE_MS,
  type Load,
  PAGE_BYTES,
  RECORD_BYTES,
  RECORDS_PER_CLERK,
  SESSION_BYTES,
  SESSION_MS,
} from './load.ts'
import { Servers, Visitor } from './visitor.ts'

/** The mean pauses between two requests of an actor at pace 1, ms. */
const RENEWAL_MS = 0.4 * SESSION_MS
const EDIT_MS = 5_000
const SALE_MS = 1_000
const PAGE_MS = 500
/** Each pause varies by this share. */
const JITTER = 0.25

/** The shares of a user's or a clerk's requests. */
const LOGOUT_SHARE = 0.05
const ABANDON_SHARE = 0.02
const DELETE_SHARE = 0.3

const INCREMENTS_PER_COUNTER = 40
const PAGES_PER_RENDERER = 200
const COUNTER_PREFIX = 'sold/'
/** Separates the key of a cart from its field, in the name of an item. */
const FIELD_MARK = '#'
const CONVERGED_WITHIN_MS = 30_000

export async function runApplication(program: Program, load: Load, pace: number): Promise<void> {
  const servers = new Servers(program)
  const crew = (count: number, name: string, run: (actor: Actor) => Promise<void>): Promise<void>[] =>
    Array.from({ length: count }, (_, at) => run(new Actor(servers, `${name}${at}`, pace)))
  await Promise.all([
    ...crew(load.users, 'u', browse),
    ...crew(load.clerks, 'r', editRecords),
    ...crew(load.tills, 't', sell),
    ...crew(load.issuers, 'i', issueCodes),
    ...crew(load.renderers, 'p', renderPages),
  ])
  await program.converged({ timeout: CONVERGED_WITHIN_MS })
  await Promise.all(program.nodes.map((node) => audit(servers, node)))
  await servers.close()
}

class Actor {
  readonly name: string
  readonly pace: number
  readonly rng: Rng
  readonly visitor: Visitor
  readonly #servers: Servers
  #requests = 0

  constructor(servers: Servers, name: string, pace: number) {
    this.name = name
    this.pace = pace
    this.rng = servers.program.rng(`actor ${name}`)
    this.visitor = new Visitor(servers, this.rng)
    this.#servers = servers
  }

  get plan(): Plan {
    return this.#servers.program.plan
  }

  /** Differs for each request of each actor. */
  get id(): string {
    return `${this.name}-${this.#requests}`
  }

  /** Waits for the next request, and chooses its node. Resolves with false at the end of the plan. */
  async next(meanMs: number): Promise<boolean> {
    const { program } = this.#servers
    do {
      const share = this.#requests++ === 0 ? this.rng() : between(this.rng, 1 - JITTER, 1 + JITTER)
      const leftMs = this.plan.lengthMs - this.#servers.nowMs
      const pauseMs = share * meanMs * this.pace
      await program.sleep(Math.max(0, Math.min(pauseMs, leftMs)))
      if (pauseMs >= leftMs) return false
    } while (!this.visitor.route())
    return true
  }

  async put(key: string, bytes: number, ttlMs?: number): Promise<void> {
    const value = this.id.padEnd(bytes)
    const write = ttlMs === undefined ? { value } : { value, ttlMs }
    await this.visitor.write(key, { kind: 'put', ...write }, (kv, settings) =>
      kv.put(key, value, { ...settings, ttl: ttlMs }),
    )
  }

  async finds(key: string): Promise<boolean> {
    return (await this.visitor.read(key, (kv, settings) => kv.get(key, settings))) === 'ok'
  }

  async delete(key: string): Promise<void> {
    await this.visitor.write(key, { kind: 'delete' }, (kv, settings) => kv.delete(key, settings))
  }
}

/** Logs in again after a logout, or when the previous session must have expired. */
async function browse(user: Actor): Promise<void> {
  const ttl = user.pace * SESSION_MS
  const missesMax = Math.ceil(SESSION_MS / ((1 - JITTER) * RENEWAL_MS))
  const renew = (key: string) =>
    user.visitor.write(key, { kind: 'touch', ttlMs: ttl }, (kv, settings) => kv.touch(key, { ...settings, ttl }))
  let loggedOut: string | undefined
  while (await user.next(RENEWAL_MS)) {
    // Another tab still has the cookie, and its request must not undo the logout.
    if (loggedOut !== undefined) await renew(loggedOut)
    loggedOut = undefined
    const key = `session/${user.id}`
    await user.put(key, SESSION_BYTES, ttl)
    let isAbandoned = false
    for (let misses = 0; misses < missesMax && loggedOut === undefined && (await user.next(RENEWAL_MS));) {
      isAbandoned ||= user.rng() < ABANDON_SHARE
      if (isAbandoned) misses++
      else if (user.rng() < LOGOUT_SHARE && (await user.finds(key))) {
        await user.delete(key)
        loggedOut = key
      } else misses = (await renew(key)) === 'missing' ? misses + 1 : 0
    }
  }
}

/**
 * A record that an absent member overwrites may reappear after a delete if a node joins meanwhile, as the manual states.
 * So where nodes join, a clerk always replaces a record under a new key.
 */
async function editRecords(clerk: Actor): Promise<void> {
  const deleteShare = clerk.plan.steps.some(({ kind }) => kind === 'join') ? 1 : DELETE_SHARE
  const keys: string[] = []
  const create = (): Promise<void> => {
    const key = `record/${clerk.id}`
    keys.push(key)
    return clerk.put(key, RECORD_BYTES)
  }
  while (keys.length < RECORDS_PER_CLERK && (await clerk.next(EDIT_MS / RECORDS_PER_CLERK))) await create()
  while (await clerk.next(EDIT_MS)) {
    const key = anyOf(clerk.rng, keys)
    if (!(await clerk.finds(key))) continue
    if (clerk.rng() < deleteShare) {
      await clerk.delete(key)
      keys.splice(keys.indexOf(key), 1)
      await create()
    } else await clerk.put(key, RECORD_BYTES)
  }
}

async function sell(till: Actor): Promise<void> {
  const { visitor } = till
  const cart = `cart/${till.name}`
  const fields: string[] = []
  for (let sale = 0; await till.next(SALE_MS); sale++) {
    const counter = `${COUNTER_PREFIX}${till.name}/${Math.floor(sale / INCREMENTS_PER_COUNTER)}`
    const by = 2 ** (sale % INCREMENTS_PER_COUNTER)
    await visitor.write(counter, { kind: 'add', by }, (kv, settings) => kv.counter(counter).add(by, settings))
    const isFull = fields.length >= CART_FIELDS_MAX
    const field = (isFull ? fields.shift() : undefined) ?? till.id
    const item = `${cart}${FIELD_MARK}${field}`
    if (!isFull) {
      fields.push(field)
      await visitor.write(item, { kind: 'put', value: field }, (kv, settings) =>
        kv.map(cart).set(field, field, settings),
      )
    } else if ((await visitor.read(item, (kv, settings) => kv.map(cart).get(field, settings))) === 'ok')
      await visitor.write(item, { kind: 'delete' }, (kv, settings) => kv.map(cart).delete(field, settings))
  }
}

async function issueCodes(issuer: Actor): Promise<void> {
  while (await issuer.next(CODE_MS)) await issuer.put(`code/${issuer.id}`, CODE_BYTES, issuer.pace * CODE_MS)
}

async function renderPages(renderer: Actor): Promise<void> {
  while (await renderer.next(PAGE_MS))
    await renderer.put(`${CACHE_PREFIX}${renderer.name}/${Math.floor(renderer.rng() * PAGES_PER_RENDERER)}`, PAGE_BYTES)
}

/** Reads every item that the application has written, and counts what the history demanded of them. */
async function audit(servers: Servers, node: string): Promise<void> {
  const { journal, program } = servers
  const kv = servers.clientAt(node)
  const checks = journal.items.map(async (item) => {
    const calledMs = servers.nowMs
    const read = (): Occasion => ({ node, calledMs, endedMs: servers.nowMs })
    if (item.startsWith(COUNTER_PREFIX)) {
      const total = await kv.counter(item).get()
      journal.checkTotal(item, read(), total)
      return 'totals'
    }
    const found = await readItem(kv, item)
    if (!item.startsWith(CACHE_PREFIX)) return journal.checkValue(item, read(), found)
    journal.checkCached(item, read(), found)
    return found === undefined ? 'evicted' : 'cached'
  })
  for (const fate of await Promise.all(checks)) if (node === program.nodes[0]) program.count(`audited: ${fate}`)
}

function readItem(kv: Client<string>, item: string): Promise<string | undefined> {
  const [key = item, field] = item.split(FIELD_MARK)
  return field === undefined ? kv.get(key) : kv.map(key).get(field)
}
