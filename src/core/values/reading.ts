/** Reads one value for a client: its type, and some of its elements. */

import type { ValueType } from '../model/hidden-key.ts'
import { type Content, contentOf } from './counter.ts'
import { collectionOf, type Value } from './value.ts'
import { bytesOf } from './value-json.ts'

export type { Content }

/** A merged value as its users name it. */
export type MergedType = 'counter' | 'map' | 'set' | 'ranking'

/** One element, or the next ones. */
export interface PartsQuery {
  readonly element?: string | undefined
  /** Only elements behind the one with this name. With `scores`, that one has the first score. */
  readonly after?: string | undefined
  /** The members of a ranking from the first score to the second, rising or falling. Missing: in the order of names. */
  readonly scores?: readonly [from: number, to: number] | undefined
  readonly limit: number
}

export interface Parts {
  /** `plain` also if the key has no value. */
  readonly type: ValueType
  /** Name → content. A plain value has one element without a name. */
  readonly elements: ReadonlyMap<string, Content>
  /** The number of all elements. */
  readonly size: number
  /** Whether the query may have more elements behind these. */
  readonly more: boolean
  /** Unix ms. */
  readonly expiresAt: number | undefined
}

/** `bytesMax`: names and contents of all but a single element have at most so many bytes. */
export function readParts(value: Value, { element, after, scores, limit }: PartsQuery, bytesMax: number): Parts {
  const collection = collectionOf(value)
  const type = collection?.type ?? 'plain'
  const head = { type, size: value.count(type), expiresAt: value.expiry.expiresAt } as const
  if (element !== undefined || collection === undefined) {
    const content = contentOf(value.element(element ?? ''))
    return {
      ...head,
      elements: new Map(content === undefined ? [] : [[element?.slice(1) ?? '', content]]),
      more: false,
    }
  }
  const from = after === undefined ? '' : `${after}\0`
  const found = scores
    ? collection.between(...scores, from, limit)
    : collection.byName(collection.rankOfName(from), limit)
  let bytes = 0
  const fitting = found.filter(([name, content], at) => {
    bytes += name.length + (typeof content === 'number' ? 9 : content.length)
    return at === 0 || bytes <= bytesMax
  })
  const more = fitting.length < found.length || (found.length === limit && limit < head.size)
  // The wire has no infinite numbers.
  const finite = fitting.map(
    ([name, one]) => [name, typeof one === 'number' && !Number.isFinite(one) ? bytesOf(one) : one] as const,
  )
  return { ...head, elements: new Map(scores ? finite : fitting), more }
}

/** The type of a merged value; `undefined`: the key holds a plain value or none. */
export function mergedTypeOf(value: Value): MergedType | undefined {
  const { type = 'plain' } = value
  if (type !== 'plain') return type
  return typeof contentOf(value.element('')) === 'number' ? 'counter' : undefined
}
