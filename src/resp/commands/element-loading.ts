/**
 * Loads the elements that a command needs all at once. Their names may take as much memory as the whole store, so each
 * is charged as it is read.
 */

import type { Element, ElementList } from '../../core/values/collection.ts'
import type { Content } from '../../core/values/counter.ts'
import { SHORT_NAME_LENGTH } from '../../core/values/element-cost.ts'
import type { RespSession } from '../resp-session.ts'
import { checkChangeCount, checkRoomForElements, elementWeight } from '../write-parts.ts'

/** Throws unless the elements fit into the connection budget. */
export function loadForReading<T>({ memory }: RespSession, list: ElementList<T>): readonly Element<T>[] {
  memory.reserveElements(list.length)
  return Array.from(list, (element) => {
    const [name] = element
    if (name.length > SHORT_NAME_LENGTH) memory.reserveHeap(Buffer.byteLength(name) - SHORT_NAME_LENGTH)
    return element
  })
}

/** Throws unless this turn has room to add the elements to the value at `key`, or to remove them from it. */
export function loadForChanging<T extends Content>(
  session: RespSession,
  key: string,
  list: ElementList<T>,
): readonly Element<T>[] {
  const { budget } = session.shared
  checkChangeCount(list.length)
  let weight = list.length
  const elements = Array.from(list, (element) => {
    weight += elementWeight(key, ...element) - 1
    checkRoomForElements(weight, budget)
    return element
  })
  session.reserveChanges(weight)
  return elements
}

export function weightOf(key: string, list: ElementList): number {
  let weight = 0
  for (const element of list) weight += elementWeight(key, ...element)
  return weight
}
