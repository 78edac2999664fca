/**
 * After a remote change, Yjs deletes format marks that have become redundant, in a transaction that looks like a user's
 * edit. This file distinguishes the two by their effect: a cleanup does not change the formatting of any character.
 */

import * as Y from 'yjs'
import type { EditSet } from './edit-set.ts'

/** `doc` must still have the content of the deleted items: it has not applied the edits, or not finished their transaction. */
export function isFormatCleanup(doc: Y.Doc, { inserted, deleted }: EditSet): boolean {
  if (!inserted.isEmpty || deleted.isEmpty) return false
  const marks = new Set<Y.Item>()
  for (const [client, ranges] of deleted.clients()) {
    for (const { from, to } of ranges) {
      if (to > Y.getState(doc.store, client)) return false
      for (let clock = from; clock < to; clock++) {
        const item = Y.getItem(doc.store, Y.createID(client, clock))
        if (!(item.content instanceof Y.ContentFormat)) return false
        marks.add(item)
      }
    }
  }
  const texts = new Set([...marks].map(({ parent }) => parent as Y.Text))
  return [...texts].every((text) => looksSameWithout(text, marks))
}

function looksSameWithout(text: Y.Text, marks: ReadonlySet<Y.Item>): boolean {
  /** The value that each attribute would have at the current position without the marks. */
  const remaining = new Map<string, unknown>()
  /** The attributes whose value at that position differs with the marks. */
  const differing = new Set<string>()
  for (let item = text._start; item !== null; item = item.right) {
    const { content } = item
    if (item.deleted && !marks.has(item)) continue
    if (content instanceof Y.ContentFormat) {
      if (!marks.has(item)) remaining.set(content.key, content.value)
      if (isSameAttribute(content.value, remaining.get(content.key) ?? null)) differing.delete(content.key)
      else differing.add(content.key)
    } else if (differing.size > 0) return false
  }
  return true
}

/** Like Yjs, this compares objects shallowly. */
function isSameAttribute(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  return Object.keys({ ...a, ...b }).every((name) => a[name] === b[name])
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}
