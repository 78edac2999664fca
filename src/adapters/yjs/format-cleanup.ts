/**
 * After a remote change, Yjs deletes format marks that have become redundant, in a transaction that looks like an edit of the user.
 * This file tells the two apart by their effect: a cleanup changes the format of no character.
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
  /** The value of each attribute at the present position, without the marks. */
  const remaining = new Map<string, unknown>()
  /** The attributes to which the marks give another value there. */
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

/** Like Yjs, this compares objects only by their own fields. */
function isSameAttribute(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  return Object.keys({ ...a, ...b }).every((name) => a[name] === b[name])
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}
