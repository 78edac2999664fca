/** Reads one value for a client: its type, and some of its elements. */

import type { ValueType } from '../model/hidden-key.ts'
import type { MergedType } from '../model/page-entry.ts'
import type { Element } from './collection.ts'
import { type Content, contentOf, isThere, numberOf } from './counter.ts'
import { collectionOf, type Value } from './value.ts'
import { bytesOf } from './value-json.ts'

export type { Content, MergedType }

/** Selects one element, or a page of elements. */
export interface PartsQuery {
  readonly element?: string | undefined
  /** Starts after the element with this name. With `scores`, it applies only to members with the score `from`. */
  readonly after?: string | undefined
  /** Selects members of a ranking by score, ascending or descending. By default, elements are in name order. */
  readonly scores?: readonly [from: number, to: number] | undefined
  readonly limit: number
}

export interface Parts {
  /** `plain` also if the key has no value. */
  readonly type: ValueType
  /** Name → content. A plain value has one element without a name. */
  readonly elements: ReadonlyMap<string, Content>
  /** The total number of elements in the value. */
  readonly size: number
  /** Whether more matching elements may follow. */
  readonly more: boolean
  /** Unix ms. */
  readonly expiresAt: number | undefined
}

/** `bytesMax` limits the total size of names and contents, except that the first element is always returned. */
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
    : collection.list(collection.rankOfName(from), limit)
  let bytes = 0
  const fitting: Element[] = []
  for (const [name, content] of found) {
    bytes += name.length + (typeof content === 'number' ? 9 : content.length)
    if (fitting.length > 0 && bytes > bytesMax) break
    fitting.push([name, content])
  }
  const more = fitting.length < found.length || (found.length === limit && limit < head.size)
  // The wire format cannot encode infinity as a number.
  const finite = fitting.map(
    ([name, one]) => [name, typeof one === 'number' && !Number.isFinite(one) ? bytesOf(one) : one] as const,
  )
  return { ...head, elements: new Map(type === 'ranking' ? finite : fitting), more }
}

/** Returns `undefined` if the key has a plain value or no value. */
export function mergedTypeOf(value: Value): MergedType | undefined {
  const { type = 'plain' } = value
  if (type !== 'plain') return type
  const { entry, shards } = value.element('')
  const isNumber = entry === undefined || numberOf(entry) !== undefined
  const hasAdditions = isThere({ entry: undefined, shards })
  return isNumber && hasAdditions ? 'counter' : undefined
}

/** Whether readers see just the entry of the key itself. That includes a counter whose additions sum to 0. */
export function readsAsPlain(value: Value): boolean {
  const { type = 'plain' } = value
  return type === 'plain' && typeof contentOf(value.element('')) !== 'number'
}
