/**
 * Reads and replaces entire merged values, for tools that show, copy or restore them. `hidden-key.ts` defines element
 * names.
 */

import { toElement, typeOf } from '../../core/model/hidden-key.ts'
import type { Content, MergedType } from '../../core/values/reading.ts'
import type { Codec } from '../codecs/codec.ts'
import type { ElementPut, Operation } from './batch-operations.ts'
import type { BatchTouch, PutOptions, Store } from './store.ts'

/** Maps each element to its content, which is empty for the members of a set. */
export type Elements = ReadonlyMap<string, Content>

export type ValueRead = { readonly key: string; readonly type: MergedType; readonly signal?: AbortSignal | undefined }

const NO_BYTES = new Uint8Array(0)
const encoder = new TextEncoder()

/** Passes bytes through unchanged. It is named `msgpack` so that `MapValue` returns incremented fields as numbers. */
const RAW_CONTENT: Codec<Content> = {
  name: 'msgpack',
  encode: (content) => (typeof content === 'number' ? encoder.encode(String(content)) : content),
  decode: (stored) => stored.slice(),
}

/** Throws `ERR_INVALID_ARGUMENT` if the value has changed its type in the meantime. */
export async function readElements(store: Store<Uint8Array>, { key, type, signal }: ValueRead): Promise<Elements> {
  switch (type) {
    case 'counter':
      return new Map([['', await store.counter(key).get({ signal })]])
    case 'map': {
      const fields = await store.sub('', RAW_CONTENT).map(key).entries({ signal })
      return new Map(Array.from(fields, ([name, value]) => [toElement('map', name), value]))
    }
    case 'set':
      return new Map(Array.from(await store.set(key).values({ signal }), (name) => [toElement('set', name), NO_BYTES]))
    case 'ranking': {
      const scores = await store.ranking(key).top({ reverse: true, signal })
      return new Map(scores.map(([member, score]) => [toElement('ranking', member), score]))
    }
  }
}

/** The number of changes that a node accepts in one batch. */
const BATCH_CHANGES_MAX = 10_000
/** The size of the keys and values that a node accepts in one batch. A single change may exceed it. */
const BATCH_BYTES_MAX: number = 4 * 1024 * 1024
/** A value must not expire while its remaining batches are written. */
const PARTIAL_TTL_MS_MIN = 3_600_000

/**
 * Returns the batches that replace the key's value with these elements. They must be written sequentially, because the
 * first deletes the previous value and the last sets the expiry. Most values need only one batch.
 */
export function replacement(
  key: string,
  elements: Elements,
  { ttl, ...condition }: Pick<PutOptions, 'ttl' | 'ifVersion'>,
): readonly (readonly Operation[])[] {
  const total = elements.get('')
  if (total !== undefined) {
    // The total is put, because the increments of two concurrent imports would add up. Adding 0 makes it a counter.
    const setTotal: Operation = { type: 'put', key, value: RAW_CONTENT.encode(total), ttl, ...condition }
    return [[setTotal, { type: 'put', key, value: NO_BYTES, element: '', by: 0 }]]
  }
  const puts = Array.from(elements, ([element, content]): ElementPut<Uint8Array> => {
    // Two restored copies of a score must not add up. An incremented field cannot be put like a total: nodes would
    // return its text, and the codec `msgpack` would read 5 as 53.
    const by = typeof content === 'number' && typeOf(element) !== 'ranking' ? content : undefined
    return { type: 'put', key, value: by === undefined ? RAW_CONTENT.encode(content) : NO_BYTES, element, by }
  })
  const operations: readonly Operation[] = [{ type: 'del', key, ...condition }, ...puts]
  if (ttl === undefined) return inBatches(operations)
  const expiry: BatchTouch = { type: 'touch', key, ttl }
  const batches = inBatches([...operations, expiry])
  if (batches.length === 1) return batches
  // The first elements get an expiry too, or an interruption would leave them forever. Halving their batch makes
  // room for the touch, which nodes count with the size of the previous plain value.
  const [first = []] = batches
  const count = Math.max(2, Math.ceil(first.length / 2))
  const earlyExpiry: BatchTouch = { ...expiry, ttl: Math.max(ttl, PARTIAL_TTL_MS_MIN) }
  return [
    ...inBatches([...operations.slice(0, count), earlyExpiry]),
    ...inBatches([...operations.slice(count), expiry]),
  ]
}

function inBatches(operations: readonly Operation[]): readonly (readonly Operation[])[] {
  const batches: Operation[][] = []
  let batch: Operation[] = []
  let bytes = 0
  for (const operation of operations) {
    const more = bytesOf(operation)
    if (batch.length === 0 || batch.length === BATCH_CHANGES_MAX || bytes + more > BATCH_BYTES_MAX) {
      batch = []
      batches.push(batch)
      bytes = 0
    }
    batch.push(operation)
    bytes += more
  }
  return batches
}

/** The size of an operation, as nodes count it. */
export function bytesOf(operation: Operation): number {
  const element = 'element' in operation ? operation.element.length : 0
  return operation.key.length + element + (operation.type === 'put' ? operation.value.length : 0)
}
