/** The requests that a program's calls have sent, with their times. Faults are aimed at them, and the report lists them. */

import type { Request } from '../../src/wire/client/messages.ts'

/** The requests that a client makes on its own, or to continue or end a call. */
const UPKEEP: ReadonlySet<Request['kind']> = new Set<Request['kind']>([
  'abridge',
  'boundaries',
  'cover',
  'failover',
  'members',
  'mergedTypes',
  'more',
  'pace',
  'ping',
  'ready',
  'release',
  'resumeLease',
  'serials',
  'token',
  'track',
  'unwatch',
])

/** A client repeats these for as long as a lease or a stream lasts. */
const STANDING: ReadonlySet<Request['kind']> = new Set<Request['kind']>([
  'compete',
  'mirror',
  'subscribe',
  'watch',
  'watchChanges',
])

const VERBS: Partial<Record<Request['kind'], string>> = {
  compete: 'lease',
  elements: 'get',
  getAgreed: 'agreed get',
  parts: 'get',
  releaseLease: 'release',
  resignLease: 'release',
  saveLease: 'save',
  watchChanges: 'watch',
}

export interface ProgramCall {
  readonly client: string
  /** The process that owns the client, if any. */
  process?: string | undefined
  readonly node: string
  /** The kind of call, such as `put` or `agreed get`. */
  readonly verb: string
  /** Its first key, channel or lease; empty if it has none. */
  readonly subject: string
  /** All keys that it writes, if it is a write. */
  readonly written?: readonly string[] | undefined
  readonly isStanding: boolean
  readonly sentMs: number
  /** The time of the first answer, or at which the connection broke. Undefined until then. */
  endedMs: number | undefined
}

/** Returns `undefined` for a request that no call of the program has asked for. */
export function callOf(request: Request, client: string, node: string, sentMs: number): ProgramCall | undefined {
  if (UPKEEP.has(request.kind)) return undefined
  const isStanding = STANDING.has(request.kind)
  const written = request.kind === 'write' ? request.changes.map(({ key }) => key) : undefined
  const subject = subjectOf(request)
  return { client, node, verb: verbOf(request), subject, written, isStanding, sentMs, endedMs: undefined }
}

function verbOf(request: Request): string {
  if (request.kind !== 'write') return VERBS[request.kind] ?? request.kind
  const [first, second] = request.changes
  const kind = second === undefined ? (first?.kind ?? 'batch') : 'batch'
  const verb = kind === 'putElement' || kind === 'removeElement' ? 'change' : kind
  return request.agree === true ? `agreed ${verb}` : verb
}

function subjectOf(request: Request): string {
  if (request.kind === 'write') return request.changes[0]?.key ?? ''
  if (request.kind === 'getMany') return request.keys[0] ?? ''
  if (request.kind === 'publish') return request.channel
  if (request.kind === 'compete') return request.name
  return 'key' in request ? request.key : ''
}
