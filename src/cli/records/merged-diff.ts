/**
 * Turns the differences between stored entries into one difference per key, field or member. A merged value consists of
 * several entries. If two nodes have each incremented a counter, each has an entry that the other lacks, although both
 * have the counter. So the entries tell which node is ahead, but only a read tells whether the value exists there.
 */

import type { Client } from '../../client/client.ts'
import { partsOf } from '../../client/client-parts.ts'
import { compareEntries, tombstone } from '../../core/model/entry.ts'
import { elementOf, isHiddenKey, isShardKey, type PlaceNames, shownKeyOf, typeOf } from '../../core/model/hidden-key.ts'
import { compareKeys } from '../../core/model/key.ts'
import type { Difference, Side } from './entry-diff.ts'
import { inGroups } from './key-pages.ts'
import type { EntryDifference } from './sketch-diff.ts'

/** How many keys, fields or members are read concurrently. */
const READS_MAX = 200

type Nodes = readonly [a: Client<Uint8Array>, b: Client<Uint8Array>]

interface Place {
  readonly key: string
  /** Empty for the value as a whole. */
  readonly element: string
  readonly entries: readonly EntryDifference[]
}

/** Yields the differences in key order. */
export async function* valueDifferences(
  nodes: Nodes,
  entries: readonly EntryDifference[],
): AsyncIterableIterator<PlaceNames & { readonly difference: Difference }> {
  for await (const places of inGroups(placesOf(entries), READS_MAX)) {
    const differences = await Promise.all(places.map((place) => differenceAt(nodes, place)))
    for (const [at, { key, element }] of places.entries()) {
      const difference = differences[at]
      if (difference !== undefined) yield { key, ...(element !== '' && { field: element.slice(1) }), difference }
    }
  }
}

function* placesOf(entries: readonly EntryDifference[]): Generator<Place> {
  for (const [key, ofValue] of groupedBy(entries, shownKeyOf)) {
    // The empty key has the compaction holds, which belong to no value.
    if (key === '') continue
    for (const [element, ofElement] of groupedBy(ofValue, shownElementOf))
      yield { key, element, entries: element === '' ? ofValue : ofElement }
  }
}

/** The groups are sorted by name. */
function groupedBy(
  entries: readonly EntryDifference[],
  nameOf: (key: string) => string,
): [string, EntryDifference[]][] {
  const groups = new Map<string, EntryDifference[]>()
  for (const entry of entries) {
    const name = nameOf(entry.key)
    groups.getOrInsert(name, []).push(entry)
  }
  return [...groups].sort(([x], [y]) => compareKeys(x, y))
}

/** Markers and requests for an expiry concern the value as a whole. */
function shownElementOf(storedKey: string): string {
  const element = isHiddenKey(storedKey) ? elementOf(storedKey) : ''
  return typeOf(element) === 'plain' ? '' : element
}

async function differenceAt([nodeA, nodeB]: Nodes, place: Place): Promise<Difference | undefined> {
  const differences = place.entries.map(({ difference }) => difference)
  const isInternal = place.element === '' ? isHiddenKey : isShardKey
  if (!place.entries.some(({ key }) => isInternal(key))) return differences[0]
  const latestA = differences.map(({ a }) => a).reduce(later)
  const latestB = differences.map(({ b }) => b).reduce(later)
  const [a, b] = await Promise.all([sideAt(nodeA, place, latestA), sideAt(nodeB, place, latestB)])
  if (a?.kind !== 'live' && b?.kind !== 'live') return undefined
  if (a === undefined) return { kind: 'only-b', a, b }
  if (b === undefined) return { kind: 'only-a', a, b }
  const isAheadA = differences.some(({ kind }) => kind === 'only-a' || kind === 'newer-a')
  const isAheadB = differences.some(({ kind }) => kind === 'only-b' || kind === 'newer-b')
  const kind = later(latestA, latestB) === latestA ? 'newer-a' : 'newer-b'
  return { kind, a, b, isConcurrent: isAheadA && isAheadB }
}

function later(x: Side, y: Side): Side {
  if (x === undefined || y === undefined) return x ?? y
  return compareEntries(x, y) >= 0 ? x : y
}

/** What readers of a node see in this place, with the version of `latest`, the last of its entries that differ. */
async function sideAt(node: Client<Uint8Array>, place: Place, latest: Side): Promise<Side> {
  const { key } = place
  const { entry } = await partsOf(node).bytes.read(key, false, {})
  const version = latest && { time: latest.time, origin: latest.origin }
  if (entry?.kind === 'live' && (await hasElement(node, place))) return { ...entry, ...version }
  return latest && tombstone(key, latest.time, latest.origin, latest.prior)
}

async function hasElement(node: Client<Uint8Array>, { key, element }: Place): Promise<boolean> {
  if (element === '') return true
  const { elements } = await partsOf(node).bytes.parts(key, { element, limit: 1 }, undefined)
  return elements.size > 0
}
