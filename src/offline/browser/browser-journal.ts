/**
 * Browsers abort the transactions of a page that is closing. Only `localStorage` writes synchronously, so each change
 * is journaled there until IndexedDB has committed it. An item consists of JSON, a line break, and one character for
 * each byte of the value.
 */

import type { Change } from '../change.ts'
import { fromUnits, toUnits } from '../storage/byte-text.ts'
import type { Journal } from '../storage/device-storage.ts'

export function openJournal(name: string): Journal {
  const itemOf = (key: string, { author }: Change): string => `${name} ${author} ${key}`
  const items = (): string[] => Object.keys(localStorage).filter((item) => item.startsWith(`${name} `))
  const parse = (text: string): readonly [string, Change] => {
    const at = text.indexOf('\n')
    const { key, ...change } = JSON.parse(text.slice(0, at))
    return [key, { ...change, value: change.value && fromUnits(text.slice(at + 1)) }]
  }
  return {
    add(key, change) {
      const { id, value, ...rest } = change
      const head = JSON.stringify({ id, key, ...rest, value: value && true })
      ignoringErrors(() => localStorage.setItem(itemOf(key, change), `${head}\n${value ? toUnits(value) : ''}`))
    },
    remove(key, change) {
      const item = itemOf(key, change)
      ignoringErrors(
        () => localStorage.getItem(item)?.startsWith(`{"id":"${change.id}"`) && localStorage.removeItem(item),
      )
    },
    read: () =>
      (ignoringErrors(items) ?? []).flatMap(
        (item) => ignoringErrors(() => [parse(localStorage.getItem(item) ?? '')]) ?? [],
      ),
  }
}

/**
 * The journal is best-effort: workers have no `localStorage`, and its capacity is about 5 MB. The promise of `set`
 * still reports when a change is saved.
 */
function ignoringErrors<T>(call: () => T): T | undefined {
  try {
    return call()
  } catch {
    return undefined
  }
}
