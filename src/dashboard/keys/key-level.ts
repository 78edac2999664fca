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

export interface Folders {
  readonly folders: readonly LevelItem[]
  /** Whether the search has ended early, so that further folders may exist. */
  readonly mayHaveMore: boolean
}

const PAGE_KEYS = 100
/** The search for folders ends after this many keys, so that a huge flat store is not scanned again and again. */
const FOLDER_SEARCH_KEYS_MAX = 100_000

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
      cursor = slash < 0 ? { gt: key } : afterFolder(name)
    }
    if (keys.length < PAGE_KEYS) return { items, next: undefined }
  }
}

/** Lists only the folders of a level. */
export async function listFolders(
  store: Pick<Store, 'keys'>,
  prefix: string,
  from: LevelCursor,
  limit: number,
  signal?: AbortSignal,
): Promise<Folders> {
  const folders: LevelItem[] = []
  let cursor = from
  let pageKeys = PAGE_KEYS
  for (let read = 0; read < FOLDER_SEARCH_KEYS_MAX && folders.length < limit;) {
    const keys = await store.keys({ prefix, ...cursor, limit: pageKeys, signal }).toArray()
    const names = keys.map((key) => key.slice(0, key.indexOf('/', prefix.length) + 1))
    for (const name of new Set(names)) if (name !== '') folders.push({ name, isFolder: true })
    if (keys.length < pageKeys) return { folders: folders.slice(0, limit), mayHaveMore: folders.length > limit }
    read += keys.length
    const lastFolder = names.at(-1)
    cursor = lastFolder ? afterFolder(lastFolder) : { gt: keys.at(-1) ?? '' }
    // Long runs of keys need few requests, and the keys of a large folder are not read.
    pageKeys = lastFolder ? PAGE_KEYS : 2 * pageKeys
  }
  return { folders: folders.slice(0, limit), mayHaveMore: true }
}

/** The first key that can follow those of a folder: `0` comes right after the slash. */
function afterFolder(name: string): LevelCursor {
  return { gte: `${name.slice(0, -1)}0` }
}
