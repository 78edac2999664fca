/**
 * An origin identifies one run of one node by its name, run number, birth and some random letters. At every start a
 * node chooses a new origin, and makes it durable before the first write. No version is therefore ever reused, even
 * after a lost log tail, a restored backup or a cloned disk. An origin is transmitted as the ASCII string
 * `name/run/birth/random`, whose byte order breaks ties between versions with the same time. Runs with the same name
 * are ordered by (run, random), never by birth.
 */

import { HLC_PER_MS } from './hybrid-clock.ts'
import type { Rng } from './rng.ts'

/** `name/run/birth/random`; run and birth in base 36. At most 128 characters. */
export type OriginId = string

export interface Origin {
  readonly name: string
  /** One more than the greatest run of this name that the node knew when it chose the origin. */
  readonly run: number
  /** The HLC at which the node chose the origin. Every write of this origin has a greater time. */
  readonly birth: number
  readonly random: string
}

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/
/** Leading zeros are invalid, so that each origin has one spelling: `n/01/…` must not be an alias of `n/1/…`. */
const ORIGIN =
  /^([A-Za-z0-9][A-Za-z0-9._-]{0,62})\/([1-9a-z][0-9a-z]{0,10})\/(0|[1-9a-z][0-9a-z]{0,10})\/([0-9a-z]{10})$/
const RANDOM_LETTERS = 10
/** More runs than a node could start in a thousand years, and far below the limit of exact numbers. */
const RUN_MAX: number = 2 ** 32
/** The greatest run that a node accepts from peers. It is below `RUN_MAX`, so a node can always start a later run. */
export const RUN_ACCEPTED_MAX: number = 2 ** 31

/** Whether `name` may name a node: 1 to 63 letters, digits, dots, dashes and underscores, the first a letter or digit. */
export function isNodeName(name: unknown): name is string {
  return typeof name === 'string' && NAME.test(name)
}

export function formatOrigin(origin: Origin): OriginId {
  return `${origin.name}/${origin.run.toString(36)}/${origin.birth.toString(36)}/${origin.random}`
}

/** The parts of an origin string, or `undefined` when it is not one. */
export function parseOrigin(id: OriginId): Origin | undefined {
  const [, name = '', runText = '', birthText = '', random = ''] = ORIGIN.exec(id) ?? []
  const run = Number.parseInt(runText, 36)
  const birth = Number.parseInt(birthText, 36)
  return run <= RUN_MAX && Number.isSafeInteger(birth) ? { name, run, birth, random } : undefined
}

/** Whether `id` is an origin that a node accepts from peers. */
export function isAcceptedOrigin(id: string): boolean {
  return (parseOrigin(id)?.run ?? Number.POSITIVE_INFINITY) <= RUN_ACCEPTED_MAX
}

export function drawOrigin(name: string, run: number, birth: number, rng: Rng): Origin {
  let random = ''
  for (let i = 0; i < RANDOM_LETTERS; i++) random += Math.floor(rng() * 36).toString(36)
  return { name, run, birth, random }
}

/** Orders runs of one name. Negative when `a` is the earlier run. */
export function compareRuns(a: Origin, b: Origin): number {
  if (a.run !== b.run) return a.run - b.run
  return a.random < b.random ? -1 : a.random > b.random ? 1 : 0
}

/** The name in a valid origin string. */
export function nameOf(id: OriginId): string {
  return id.slice(0, id.indexOf('/'))
}

/**
 * The origin that a run uses for writes with timestamps `aheadBy` ahead of its clock, where `aheadBy` is a power of
 * two. The offset replaces the birth: a power of two in that field marks an offset, and is not a time. For example,
 * `n1/3/<birth>/<letters>` becomes `n1/3/<2^40>/<letters>`. Like a real birth, it precedes all writes of the origin.
 */
export function aheadOrigin(run: Origin, aheadBy: number): OriginId {
  return formatOrigin({ ...run, birth: aheadBy })
}

/** How far this origin's timestamps are ahead of the clock, in HLC units; 0 for an ordinary origin. */
export function aheadByOf(id: OriginId): number {
  const birth = birthOf(id)
  return Number.isInteger(Math.log2(birth)) ? birth : 0
}

/**
 * The counter in the birth of a run that flags all its agreed writes. Up to 0.9.0, runs did so only in a cluster with a
 * cache, and their births have the counter of a clock that has just started: 0, unless it is following a faster one.
 */
const FLAGGING_COUNTER = 2_749

/** The first birth from `time` on that marks a run as one that flags all its agreed writes. */
export function flaggingBirth(time: number): number {
  return time + ((HLC_PER_MS + FLAGGING_COUNTER - (time % HLC_PER_MS)) % HLC_PER_MS)
}

/** Whether every entry of this origin without the flag is a plain write. Agreed writes are never ahead of the clock. */
export function flagsAgreedWrites(id: OriginId): boolean {
  return birthOf(id) % HLC_PER_MS === FLAGGING_COUNTER || aheadByOf(id) > 0
}

/** The random letters in a valid origin string, which no other run has. */
export function lettersOf(id: OriginId): string {
  return id.slice(-RANDOM_LETTERS)
}

/** The birth in a valid origin string. */
export function birthOf(id: OriginId): number {
  const end = id.length - RANDOM_LETTERS - 1
  return Number.parseInt(id.slice(id.lastIndexOf('/', end - 1) + 1, end), 36)
}
