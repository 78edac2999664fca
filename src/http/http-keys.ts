/**
 * `/kv/KEY`: the value of a key as raw bytes, for curl, shell scripts and languages without a client. `?field=` and
 * `?member=` change one element of a map, set or ranking, and no request replaces such a value with a plain one. With
 * `?agree`, a request and its conditions are linearizable.
 */

import { AGREED_READ, mayRead, mayWrite, notAllowed } from '../access/rights.ts'
import type { RewritePacer } from '../budget/rewrite-pacer.ts'
import { withPlaceholders } from '../client/calls/placeholders.ts'
import { toMs } from '../client/calls/time-span.ts'
import { textOf } from '../client/codecs/codec.ts'
import { changesType, typeChangeWords } from '../client/merged-type.ts'
import type { DeleteOptions, Store, StoreEntry, Written } from '../client/store/store.ts'
import { HearsayError, invalidArgument, invariant } from '../core/errors.ts'
import type { Version } from '../core/model/entry.ts'
import { parseJson } from '../core/model/json-text.ts'
import { oversizedError, PLACEHOLDER } from '../core/model/oversized-value.ts'
import type { Ack } from '../core/model/write-request.ts'
import type { Timers } from '../core/ports.ts'
import type { MergedType } from '../core/values/reading.ts'
import type { HostApi } from '../host/host-api.ts'
import { LOGGED_AFTER_MS } from '../server/running-requests.ts'
import type { HttpAnswer, HttpRequest } from '../transport/http-requests.ts'
import { TTL_MS_MAX } from '../wire/encoding/limits.ts'
import type { Admitted } from './http-access.ts'
import { errorAnswer, NO_BODY, SAFE_HEADERS, wrongMethod } from './http-error.ts'

export const KEY_PATH = '/kv/'
const BYTES = 'application/octet-stream'
/** How often an agreed write is attempted when it loses to concurrent writes, before it fails with `ERR_OVERLOADED`. */
const ATTEMPTS_MAX = 32
/** Matches the name of the parameter in a form, a multipart form or JSON. */
const ELEMENT_PARAMETER = /(?:^|[?&"])(field|member)s?(?:[=[]|%5B|"\s*:|"\r\n)/

type KeyStore = Pick<Store<Uint8Array>, 'getEntry' | 'put' | 'delete' | 'map' | 'set' | 'ranking'>
type TypeAt = (key: string) => MergedType | undefined

const CURES: Readonly<Record<MergedType, string>> = {
  counter: 'PUT a whole number below 2^53',
  map: 'PUT or DELETE /kv/KEY?field=NAME',
  set: 'PUT or DELETE /kv/KEY?member=NAME',
  ranking: 'PUT a score to /kv/KEY?member=NAME, or DELETE it',
}

export async function answerKey(
  request: HttpRequest,
  client: Pick<Admitted, 'rights'>,
  store: KeyStore,
  { valueBytesMax, reads }: Pick<HostApi, 'valueBytesMax' | 'reads'>,
  timers: Pick<Timers, 'after' | 'afterTurn'>,
  rewrites: RewritePacer,
): Promise<HttpAnswer> {
  const key = keyOf(request.path)
  const { method, query, headers } = request
  const typeAt: TypeAt = (at) => reads.mergedType(at)
  const part = ['field', 'member'].find((name) => query.has(name))
  // Each waiting request continues in its own turn. Otherwise all would copy the value before the first is charged for it.
  if (!reads.isReadable([key]))
    await new Promise<void>((resolve) => reads.whenReadable([key], () => timers.afterTurn(resolve)))
  switch (method) {
    case 'GET':
    case 'HEAD': {
      checkQuery(query, ['agree'])
      if (!mayRead(client.rights, key)) throw notAllowed('reading this key')
      const agree = isSwitchedOn(query, 'agree')
      if (agree && !mayWrite(client.rights, key)) throw notAllowed(AGREED_READ)
      return valueAnswer(await store.getEntry(key, withPlaceholders({ agree })), headers)
    }
    case 'PUT': {
      checkQuery(query, part === undefined ? ['ttl', 'ack', 'agree', 'field', 'member'] : [part])
      if (!mayWrite(client.rights, key)) throw notAllowed('writing this key')
      if (headers['content-range'] !== undefined)
        throw new HearsayError('ERR_USAGE', 'a write replaces the whole value: it takes no Content-Range')
      const { 'content-encoding': encoding = 'identity' } = headers
      if (encoding !== 'identity')
        return errorAnswer(new HearsayError('ERR_USAGE', `send the value as it is, without ${encoding}`), 415)
      const typed = query.get('ttl')
      const ttl = typed === null ? undefined : toMs('ttl', typed, TTL_MS_MAX)
      const value = await request.body(valueBytesMax)
      // The token may have expired while the body was arriving.
      if (!mayWrite(client.rights, key)) throw notAllowed('writing this key')
      if (part !== undefined) return changeElement(request, store, key, typeAt(key), value)
      return putValue(request, store, timers, typeAt, { key, value, ttl })
    }
    case 'DELETE': {
      checkQuery(query, part === undefined ? ['ack', 'agree', 'field', 'member'] : [part])
      if (!mayWrite(client.rights, key)) throw notAllowed('deleting this key')
      if (part !== undefined) return changeElement(request, store, key, typeAt(key), undefined)
      if (hasBody(request) && hasElements(typeAt(key))) {
        refuseElementIn(await request.body(valueBytesMax))
        request.releaseBody()
        if (!mayWrite(client.rights, key)) throw notAllowed('deleting this key')
      }
      // A PUT needs no pacing, because it never replaces a map, set or ranking.
      const rewriteBytes = (): number => reads.rewriteBytes([{ kind: 'delete', key }])
      return writeConditionally(request, store, key, async (options) =>
        written(await rewrites.inTurn(rewriteBytes, () => store.delete(key, options)), 204),
      )
    }
    default:
      return wrongMethod(request, 'GET, HEAD, PUT, DELETE, OPTIONS')
  }
}

function hasBody({ headers }: HttpRequest): boolean {
  return Number(headers['content-length']) > 0 || headers['transfer-encoding'] !== undefined
}

function hasElements(type: MergedType | undefined): boolean {
  return type !== undefined && type !== 'counter'
}

/** `curl -X DELETE -d field=a` means one field, so it must not delete the whole map. */
function refuseElementIn(body: Uint8Array): void {
  const [, name] = ELEMENT_PARAMETER.exec(textOf(body) ?? '') ?? []
  if (name === undefined) return
  throw new HearsayError('ERR_USAGE', `the ${name} belongs in the URL, not in the body: DELETE /kv/KEY?${name}=NAME`)
}

/**
 * Clears `put.value` once the store has it, so that a write that waits for an absent member does not retain the body.
 */
function putValue(
  request: HttpRequest,
  store: KeyStore,
  timers: Pick<Timers, 'after'>,
  typeAt: TypeAt,
  put: { readonly key: string; value: Uint8Array | undefined; readonly ttl: number | undefined },
): Promise<HttpAnswer> {
  const { key, ttl } = put
  return writeConditionally(request, store, key, (options, exists) => {
    invariant(put.value !== undefined, 'only an agreed write is repeated')
    const type = typeAt(key)
    if (changesType(type, put.value)) return Promise.resolve(conflict(typeChangeWords(key, type, CURES[type])))
    const answer = store.put(key, put.value, { ttl, ...options }).then((result) => written(result, exists ? 204 : 201))
    const awaitsMembers = options.agree !== true && (options.ack ?? 1) !== 1
    if (!awaitsMembers) return answer
    put.value = undefined
    const cancelRelease = timers.after(LOGGED_AFTER_MS, () => request.releaseBody())
    return answer.finally(cancelRelease)
  })
}

/** Sets an element, or removes it if `body` is `undefined`. A member with a score implies a ranking. */
async function changeElement(
  { query, headers }: HttpRequest,
  store: KeyStore,
  key: string,
  currentType: MergedType | undefined,
  body: Uint8Array | undefined,
): Promise<HttpAnswer> {
  if (query.size > 1 || (headers['if-match'] ?? headers['if-none-match']) !== undefined)
    throw new HearsayError('ERR_USAGE', 'a request changes one field or member, and takes no condition')
  const [name = ''] = query.values()
  const hasScore = body === undefined ? currentType === 'ranking' : body.length > 0
  const type = query.has('field') ? 'map' : hasScore ? 'ranking' : 'set'
  if (currentType !== type && (await store.getEntry(key, withPlaceholders())) !== undefined)
    return conflict(`${key} holds a ${currentType ?? 'plain value'}, not a ${type}`)
  if (body === undefined) await store[type](key).delete(name)
  else if (type === 'map') await store.map(key).set(name, body)
  else if (type === 'set') await store.set(key).add(name)
  else await store.ranking(key).set(name, parseJson(textOf(body) ?? '') as number)
  return { ...NO_BODY, headers: SAFE_HEADERS }
}

function conflict(why: string): HttpAnswer {
  return errorAnswer(invalidArgument(why), 409)
}

/** Rejects unknown parameters. If a misspelled `ttl` were ignored, the value would never expire. */
export function checkQuery(query: URLSearchParams, known: readonly string[]): void {
  const other = [...query.keys()].find((name) => !known.includes(name))
  if (other === undefined) return
  const all = known.length === 0 ? 'none' : `only ${known.join(', ')}`
  throw new HearsayError('ERR_USAGE', `there is no parameter ${JSON.stringify(other)} here: this request takes ${all}`)
}

function keyOf(path: string): string {
  try {
    return decodeURIComponent(path.slice(KEY_PATH.length))
  } catch {
    throw new HearsayError('ERR_INVALID_KEY', 'the key in the path must be UTF-8, percent-encoded')
  }
}

function valueAnswer(entry: StoreEntry<Uint8Array> | undefined, conditions: Conditions): HttpAnswer {
  if (entry === undefined) throw new HearsayError('ERR_NO_SUCH_KEY', 'this node has no value for the key')
  const { value, version, expiresAt } = entry
  const failed = failedCondition(conditions, version)
  if (failed === 'if-match') throw versionChanged()
  // The whole value could need more memory than the node has for all its clients.
  if (value === PLACEHOLDER) throw oversizedError(entry.key)
  const expiry = expiresAt === undefined ? undefined : { 'hearsay-expires': new Date(expiresAt).toISOString() }
  const headers = { ...SAFE_HEADERS, etag: etagOf(version), ...expiry }
  // Without a charset, clients that read the body as text would guess its encoding.
  const contentType = textOf(value) === undefined ? BYTES : `${BYTES}; charset=utf-8`
  const [status, body] = failed === undefined ? ([200, value] as const) : ([304, ''] as const)
  return { status, contentType, headers, body }
}

function written({ acks, ...version }: Written, status: 201 | 204): HttpAnswer {
  return { ...NO_BODY, status, headers: { ...SAFE_HEADERS, etag: etagOf(version), 'hearsay-acks': String(acks) } }
}

/**
 * Checks the preconditions of the request, and calls `write`. Throws `ERR_VERSION_CHANGED` if one is not met. The local
 * value may be stale, so with `?agree` a failed precondition is checked again with an agreed read.
 */
async function writeConditionally(
  { query, headers }: HttpRequest,
  store: KeyStore,
  key: string,
  write: (options: DeleteOptions, exists: boolean) => Promise<HttpAnswer>,
): Promise<HttpAnswer> {
  const agree = isSwitchedOn(query, 'agree')
  const typed = query.get('ack') ?? undefined
  const ack = (/^\d+$/.test(typed ?? '') ? Number(typed) : typed) as Ack | undefined
  const conditions = [headers['if-match'], headers['if-none-match']].filter((list) => list !== undefined)
  if (!conditions.every((list) => LIST.test(list)))
    throw new HearsayError('ERR_USAGE', 'If-Match and If-None-Match take ETags with their quotes, or *')
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    // Keep only the version. The whole entry would retain a copy of the previous value while the write waits.
    const version = await store.getEntry(key, withPlaceholders({ agree: attempt > 0 })).then((entry) => entry?.version)
    if (failedCondition(headers, version) !== undefined) {
      if (agree && attempt === 0) continue
      throw versionChanged()
    }
    try {
      const condition = conditions.length > 0 ? { ifVersion: version ?? null } : {}
      return await write({ ack, agree, ...condition }, version !== undefined)
    } catch (error) {
      // A condition such as `If-Match: *` may hold for the new version too.
      if (!agree || !(error instanceof HearsayError) || error.code !== 'ERR_VERSION_CHANGED') throw error
    }
  }
  throw new HearsayError('ERR_OVERLOADED', `the write lost to concurrent writes of the key ${ATTEMPTS_MAX} times`)
}

export function isSwitchedOn(query: URLSearchParams, name: string): boolean {
  const typed = query.get(name) ?? 'false'
  if (['', 'true', 'false'].includes(typed)) return typed !== 'false'
  throw new HearsayError('ERR_USAGE', `${name} takes no value, true or false, not ${JSON.stringify(typed)}`)
}

function versionChanged(): HearsayError {
  return new HearsayError('ERR_VERSION_CHANGED', 'the key does not have the expected version')
}

type Conditions = Pick<HttpRequest['headers'], 'if-match' | 'if-none-match'>

const LIST = /^\s*(\*|(W\/)?"[^"]*"(\s*,\s*(W\/)?"[^"]*")*)\s*$/

function etagOf({ time, origin }: Version): string {
  return `"${time}/${origin}"`
}

/** Returns the first precondition that is not met. `version` is `undefined` if the key has no value. */
function failedCondition(conditions: Conditions, version: Version | undefined): keyof Conditions | undefined {
  const { 'if-match': match, 'if-none-match': noneMatch } = conditions
  if (match !== undefined && !matchesEtag(match, version, false)) return 'if-match'
  return noneMatch !== undefined && matchesEtag(noneMatch, version, true) ? 'if-none-match' : undefined
}

/**
 * Whether a list of ETags matches the version. `acceptsWeak` also allows the `W/` form, which compressing proxies
 * produce.
 */
function matchesEtag(list: string, version: Version | undefined, acceptsWeak: boolean): boolean {
  if (version === undefined) return false
  if (list.trim() === '*') return true
  const own = etagOf(version)
  return (list.match(/(W\/)?"[^"]*"/g) ?? []).some((tag) => tag === own || (acceptsWeak && tag === `W/${own}`))
}
