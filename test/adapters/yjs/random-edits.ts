/** Random edits of a Yjs document with formatted text, nested types and competing map entries. */

import * as fc from 'fast-check'
import * as Y from 'yjs'

export interface Edit {
  readonly kind: 'type' | 'format' | 'erase' | 'replace card' | 'add to card' | 'paste'
  /** Selects a position or a card. */
  readonly place: number
  readonly length: number
}

export const anEdit: fc.Arbitrary<Edit> = fc.record({
  kind: fc.constantFrom('type', 'type', 'type', 'format', 'erase', 'replace card', 'add to card', 'paste'),
  place: fc.nat(1_000),
  length: fc.integer({ min: 1, max: 5 }),
})

/** `pasteLetters`: the size of a paste for each unit of `length`. */
export function applyEdit(doc: Y.Doc, { kind, place, length }: Edit, pasteLetters = 10): void {
  const text = doc.getText()
  const cards = doc.getMap<Y.Array<number>>('cards')
  const card = `${place % 3}`
  // Half of all edits continue at the end, where Yjs joins them with the letters before.
  const index = place % 2 === 0 ? text.length : place % (text.length + 1)
  const start = Math.max(0, index - length)
  if (kind === 'type') text.insert(index, 'abcdü'.slice(-length))
  else if (kind === 'paste') text.insert(index, 'p'.repeat(length * pasteLetters))
  else if (kind === 'format') text.format(start, index - start, { bold: length > 2 || null })
  else if (kind === 'erase') text.delete(start, index - start)
  else if (kind === 'replace card') cards.set(card, Y.Array.from([place, length]))
  else cards.get(card)?.push([place, length])
}

/** The visible content, and the ids of all insertions. */
export function contentOf(doc: Y.Doc): unknown {
  const clocks = [...Y.decodeStateVector(Y.encodeStateVector(doc))].sort(([a], [b]) => a - b)
  return { text: doc.getText().toDelta(), cards: Object.entries(doc.getMap('cards').toJSON()).sort(), clocks }
}
