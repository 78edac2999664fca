/** A Redis client at each node takes one lock with `SET NX`, and frees it with a script. It must never have two holders. */

import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { messageOf } from '../../support/part.ts'
import { CallLoops, type StepOutcome } from './call-loops.ts'
import type { Actor, Workload } from './workload.ts'

const KEY = 'lock'
export const UNLOCK =
  'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end'
const TTL_MS = 2_000
/** Long enough that others often ask for the lock meanwhile. */
const HOLD_MS = 200
const RECONNECT_MS = 50
/** The replies of a node that starts or stops, or that reaches too few voters. */
export const TRANSIENT_REPLY: RegExp = /^(NOREPLICAS|LOADING|TRYAGAIN) /

export interface RedisCaller extends Actor {
  /** Includes the token, if the cluster has a secret. */
  readonly redisUrl: string
}

interface Locker extends Actor {
  readonly redis: Redis
}

export class LockWorkload implements Workload {
  readonly name = 'Redis locks'
  readonly #lockers: readonly Locker[]
  readonly #loops: CallLoops<Locker>
  /** For each token that believes to hold the lock, the earliest time at which the lock may expire. */
  readonly #holders = new Map<string, number>()

  constructor(callers: readonly RedisCaller[]) {
    this.#lockers = callers.map((caller) => ({ ...caller, redis: connectRedis(caller.redisUrl) }))
    this.#loops = new CallLoops(this.#lockers, (locker, turn) => this.#lock(locker, `${locker.name}/${turn}`))
  }

  exercise(): Promise<void> {
    return this.#loops.exercise()
  }

  async judge(): Promise<string> {
    return `${await this.#loops.finish()}; never two holders`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops.stop()
    for (const { redis } of this.#lockers) redis.disconnect()
  }

  async #lock({ redis }: Locker, token: string): Promise<StepOutcome> {
    const expiresMs = performance.now() + TTL_MS
    const reply = await redis.set(KEY, token, 'PX', TTL_MS, 'NX').catch(asUnknown)
    if (reply === null) return 'retry'
    if (reply === 'OK') await this.#hold(token, expiresMs)
    // After an unknown outcome the lock may be ours too.
    const freed = await redis.eval(UNLOCK, 1, KEY, token).catch(asUnknown)
    return reply === 'OK' && freed === 1 ? 'ok' : 'retry'
  }

  async #hold(token: string, expiresMs: number): Promise<void> {
    this.#holders.set(token, expiresMs)
    const nowMs = performance.now()
    const unexpired = [...this.#holders].filter(([, untilMs]) => nowMs < untilMs).map(([holder]) => holder)
    if (unexpired.length > 1) throw new Error(`two holders of the lock: ${unexpired.join(' and ')}`)
    await sleep(HOLD_MS)
    this.#holders.delete(token)
  }
}

/** The client reconnects after a restart, and never sends a command twice. */
function connectRedis(url: string): Redis {
  const redis = new Redis(url, {
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => RECONNECT_MS,
  })
  // The commands fail too, and report the lost connection.
  return redis.on('error', () => {})
}

/** Accepts a lost connection and the refusals that a restart explains. Throws any other reply. */
function asUnknown(error: unknown): 'unknown' {
  const isReply = error instanceof Error && error.name === 'ReplyError'
  if (isReply && !TRANSIENT_REPLY.test(messageOf(error))) throw error
  return 'unknown'
}
