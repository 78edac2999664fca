/**
 * Reads a map, set or ranking in pages, which share no snapshot. In the order of names, the result has every element
 * that exists throughout the read. In the order of scores that holds only if nothing is written between the pages.
 */

import { HearsayError } from '../../core/errors.ts'
import type { CollectionType } from '../../core/model/hidden-key.ts'
import type { Element } from '../../core/values/collection.ts'
import { scoreOf } from '../../core/values/counter.ts'
import type { Content, PartsQuery } from '../../core/values/reading.ts'
import { elementJson, enclosed } from '../../core/values/value-json.ts'
import type { Parts } from './byte-store.ts'

/** The number of elements per request. A value up to this size is read atomically. */
export const PAGE_ELEMENTS = 10_000
export const ALL_ELEMENTS: PartsQuery = { limit: Number.POSITIVE_INFINITY }
/** Half of the longest string that V8 can create. */
const WHOLE_JSON_CHARS_MAX: number = 256 * 1024 * 1024

/** Yields the query for each page, and receives its result. */
export type PagedRead<T> = Generator<PartsQuery, T, Parts>

export interface PageHooks {
  /** Throws to end the read at this page. */
  readonly check?: (page: Parts) => void
  /** Returns the elements that are still wanted. It is called whenever their number has doubled. */
  readonly prune?: ((elements: Parts['elements']) => Map<string, Content>) | undefined
}

export function* elementPages({ scores, limit }: PartsQuery, { check, prune }: PageHooks = {}): PagedRead<Parts> {
  let elements = new Map<string, Content>()
  let next: Partial<PartsQuery> = { scores }
  let type: Parts['type'] | undefined
  let prunedSize = PAGE_ELEMENTS
  for (;;) {
    const page = yield { ...next, limit: Math.min(PAGE_ELEMENTS, limit - elements.size) }
    check?.(page)
    // The value was deleted or replaced, so the earlier pages are only a part of something that no longer exists.
    if (type !== undefined && page.type !== type) {
      elements = new Map()
      next = { scores }
      type = undefined
      continue
    }
    type = page.type
    for (const [after, content] of page.elements) {
      elements.set(after, content)
      next = { after, scores: scores && [scoreOf(content), scores[1]] }
    }
    if (!page.more || elements.size >= limit) return { type, elements }
    if (prune === undefined || elements.size < 2 * prunedSize) continue
    elements = prune(elements)
    prunedSize = Math.max(PAGE_ELEMENTS, elements.size)
  }
}

/** The JSON that a node shows for a smaller value, or `undefined` if the key no longer has a map, set or ranking. */
export function* wholeJson(key: string): PagedRead<Uint8Array | undefined> {
  const { type, elements } = yield* elementPages(ALL_ELEMENTS)
  if (type === 'plain') return undefined
  let chars = 0
  const texts = inShownOrder(type, elements).map((element) => {
    const text = elementJson(type, element)
    chars += text.length + 1
    if (chars <= WHOLE_JSON_CHARS_MAX) return text
    const why = `${JSON.stringify(key)}: this ${type} has more than 256 MiB of JSON; read it with kv.${type}(key)`
    throw new HearsayError('ERR_VALUE_TOO_LARGE', why)
  })
  return new TextEncoder().encode(enclosed(type, texts.join()))
}

function inShownOrder(type: CollectionType, byName: Parts['elements']): readonly Element[] {
  if (type !== 'ranking') return [...byName]
  const members = Array.from(byName, ([name, content]): Element<number> => [name, scoreOf(content)])
  return members.sort(([, a], [, b]) => Number(a > b) - Number(a < b))
}

export async function readPages<T>(pages: PagedRead<T>, read: (query: PartsQuery) => Promise<Parts>): Promise<T> {
  let step = pages.next()
  while (step.done !== true) step = pages.next(await read(step.value))
  return step.value
}

export function readPagesNow<T>(pages: PagedRead<T>, read: (query: PartsQuery) => Parts): T {
  let step = pages.next()
  while (step.done !== true) step = pages.next(read(step.value))
  return step.value
}
