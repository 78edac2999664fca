/**
 * Maps the values that a reader shows back to their writes, and looks for a batch that is only partly visible (torn).
 * Each `tornIn…` function describes such a batch, or returns `undefined`. `isRead` returns whether the read included a
 * key.
 */

import { compareBytes, type Entry, type Version } from '../../src/core/model/entry.ts'
import { elementKeyOf, toElement } from '../../src/core/model/hidden-key.ts'
import { isMerged, type Scene } from './checker.ts'

type IsRead = (key: string) => boolean
type CollectionJson = Record<string, unknown> | (string | [member: string, score: number])[]

const decoder = new TextDecoder()

/** For a reader that receives versions. */
export function tornInEntries(scene: Scene, entries: Iterable<Entry>, isRead: IsRead): string | undefined {
  const { ledger } = scene
  const shown = new Map<string, Version>()
  for (const entry of entries) {
    if (isMerged(scene, entry.key)) {
      const torn = entry.kind === 'live' ? tornInCollection(scene, entry.key, decoder.decode(entry.value)) : undefined
      if (torn !== undefined) return torn
      continue
    }
    // The tombstone of an expired or removed value has that value's version, so it identifies no later write.
    const isEndOfValue = entry.kind === 'tombstone' && ledger.writeAt(entry)?.kind === 'live'
    if (!isEndOfValue) shown.set(entry.key, entry)
  }
  return ledger.batches.tornIn(shown, (key) => isRead(key) && !isMerged(scene, key))
}

/** For a reader that shows only values. A value is checked only if exactly one write of its key produced it. */
export function tornInValues(
  scene: Scene,
  values: Iterable<readonly [string, string]>,
  isRead: IsRead,
): string | undefined {
  const { ledger } = scene
  const shown = new Map<string, Version>()
  const untraced = new Set<string>()
  for (const [key, text] of values) {
    if (isMerged(scene, key)) {
      const torn = tornInCollection(scene, key, text)
      if (torn !== undefined) return torn
    } else if (ledger.batches.keys.has(key)) {
      const [write, ...others] = putsOf(scene, key, text)
      if (write !== undefined && others.length === 0) shown.set(key, write)
      else untraced.add(key)
    }
  }
  const isTraced = (key: string): boolean => !untraced.has(key) && !isMerged(scene, key)
  return ledger.batches.tornIn(shown, (key) => isRead(key) && isTraced(key))
}

/** The writes that have given the key this value. */
export function putsOf({ ledger }: Scene, key: string, text: string): readonly Entry[] {
  const bytes = Buffer.from(text)
  const hasText = (write: Entry): boolean => write.kind === 'live' && compareBytes(write.value, bytes) === 0
  return ledger.writesOf(key).filter((write) => write.renews === undefined && hasText(write))
}

/** Checks the elements that only one call has written. Skips a value once a client has deleted it or set its expiry. */
function tornInCollection({ ledger, valueLedger }: Scene, key: string, json: string): string | undefined {
  if (valueLedger.of(key, '').length > 0) return undefined
  const checked = new Map<string, Version>()
  for (const element of valueLedger.elementsOf(key)) {
    const [first, second] = valueLedger.of(key, element)
    const write = first?.how === 'fill' && second === undefined ? first.plain : undefined
    if (write !== undefined) checked.set(elementKeyOf(key, element), write)
  }
  if (checked.size === 0) return undefined
  const present = new Set(elementsIn(JSON.parse(json)).map((element) => elementKeyOf(key, element)))
  const shown = new Map([...checked].filter(([place]) => present.has(place)))
  return ledger.batches.tornIn(shown, (place) => checked.has(place))
}

function elementsIn(json: CollectionJson): readonly string[] {
  if (!Array.isArray(json)) return Object.keys(json).map((field) => toElement('map', field))
  return json.map((member) => (typeof member === 'string' ? toElement('set', member) : toElement('ranking', member[0])))
}
