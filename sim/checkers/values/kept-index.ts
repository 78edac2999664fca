/** Part of I30: the index that a node maintains incrementally equals a rebuilt one, and is sorted correctly. */

import { COLLECTION_TYPES } from '../../../src/core/model/hidden-key.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import { scoreOf } from '../../../src/core/values/counter.ts'
import { collectionOf, type Value } from '../../../src/core/values/value.ts'

const ALL = Number.POSITIVE_INFINITY

/** Describes the first difference between the two indexes, if any. */
export function indexFault(kept: Value, fresh: Value): string | undefined {
  const [found, right] = [factsOf(kept), { ...factsOf(fresh), ...ordersOf(fresh) }]
  for (const [name, fact] of Object.entries(found)) {
    const [is, expected] = [JSON.stringify(fact), JSON.stringify(right[name])]
    if (is !== expected) return `has the ${name} ${is?.slice(0, 200)} instead of ${expected?.slice(0, 200)}`
  }
  return undefined
}

function factsOf(value: Value): Readonly<Record<string, unknown>> {
  const collection = collectionOf(value)
  return {
    type: value.type,
    size: value.size,
    counts: [...COLLECTION_TYPES, 'plain' as const].map((type) => value.count(type)),
    names: collection?.byName(0, ALL).map(([name]) => name),
    scores: collection?.byScore(0, ALL),
    expiry: [value.expiry.askedAt, value.expiry.expiresAt],
  }
}

/** Sorts independently of the index, since a rebuilt index would repeat any mistake in its sort order. */
function ordersOf(value: Value): Readonly<Record<string, unknown>> {
  const collection = collectionOf(value)
  const elements = collection?.byName(0, ALL).sort(([a], [b]) => compareKeys(a, b))
  const members = collection?.type === 'ranking' ? elements : elements && []
  return {
    names: elements?.map(([name]) => name),
    scores: members?.map(([name, content]) => [name, scoreOf(content)] as const).sort(([, a], [, b]) => a - b),
  }
}
