/**
 * Lists one level of the keys, as a file browser does: keys up to the next slash are one folder. A folder costs one
 * request, however many keys it has.
 */

import type { Store } from '../../client/store/store.ts'

export interface LevelItem {
  /** The whole key, or the common prefix of the keys in the folder. */
  readonly name: string
  readonly isFolder: boolean
}

/** The place at which the next page begins. */
export type LevelCursor = { readonly gt: string } | { readonly gte: string } | undefined

export interface Level {
  readonly items: readonly LevelItem[]
  /** `undefined`: there are no more. */
  readonly next: LevelCursor
}

const PAGE_KEYS = 100

export async function listLevel(
  store: Pick<Store, 'keys'>,
  prefix: string,
  from: LevelCursor,
  limit: number,
): Promise<Level> {
  const items: LevelItem[] = []
  let cursor = from
  while (true) {
    const keys = await store.keys({ prefix, ...cursor, limit: PAGE_KEYS }).toArray()
    for (const key of keys) {
      const last = items.at(-1)
      if (last?.isFolder === true && key.startsWith(last.name)) continue
      if (items.length === limit) return { items, next: cursor }
      const slash = key.indexOf('/', prefix.length)
      const name = slash < 0 ? key : key.slice(0, slash + 1)
      items.push({ name, isFolder: slash >= 0 })
      // The first key that can follow those of a folder: `0` comes right after the slash.
      cursor = slash < 0 ? { gt: key } : { gte: `${name.slice(0, -1)}0` }
    }
    if (keys.length < PAGE_KEYS) return { items, next: undefined }
  }
}
