/** A paginated folder of keys. Returning to a folder shows its former page until that has been read again. */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { count } from '../../diagnosis/words.ts'
import { Freshness } from '../parts/freshness.tsx'
import { type KeysRoute, keysLink } from '../parts/route.ts'
import { SafeText } from '../parts/table.tsx'
import { Access, useNodeRead } from '../parts/use-client.ts'
import { isOld, type Polled, type Read } from '../parts/use-polled.ts'
import { type Folders, type LevelCursor, type LevelItem, listFolders, listLevel } from './key-level.ts'

const PAGE_ITEMS = 100
/** Folders whose pages are kept. */
const KEPT_MAX = 100
export const LIST_EVERY_MS = 2_000

export interface OpenPage {
  /** The cursors of all pages up to the open one. */
  readonly starts: readonly LevelCursor[]
  readonly items: readonly LevelItem[] | undefined
}

interface KeyListProps extends KeysRoute {
  /** The list is read again immediately when this rises. */
  readonly writes: number
  /** The open page of each folder, least recently used first. */
  readonly pages: Map<string, OpenPage>
}

export function KeyList(props: KeyListProps): JSX.Element {
  const { prefix, selected } = props
  const { starts, setStarts, items, next, mayHideFolders, total, polled, refresh } = useFolder(props)
  const { node } = useContext(Access)
  const summary = useRef<HTMLParagraphElement>(null)
  const list = useRef<HTMLDivElement>(null)
  const opened = useRef(selected)
  useEffect(() => {
    // Return the keyboard focus to the key that was open.
    const at = items?.findIndex(({ name }) => name === opened.current) ?? -1
    if (selected === undefined && at >= 0) list.current?.querySelectorAll('a')[at]?.focus({ preventScroll: true })
    opened.current = selected
  }, [selected])
  const turnTo = (cursors: readonly LevelCursor[]): void => {
    setStarts(cursors)
    // Otherwise the focus would stay at the bottom of the new page.
    summary.current?.focus()
  }
  return (
    <div ref={list}>
      <p class="quiet" role="status" ref={summary} tabIndex={-1}>
        {total === undefined ? `Keys at ${node}` : `${count(total, 'key')} at ${node}`}
        {starts.length > 1 && `, page ${starts.length}`}
        {polled.answer === undefined && polled.failure === undefined && ', reading…'}{' '}
        <button type="button" class="plain" onClick={refresh}>
          Refresh
        </button>
      </p>
      <Freshness of={polled} doing="list these keys" />
      {mayHideFolders && <p class="quiet">Later pages may have more folders. To find one, search for its name.</p>}
      <Items items={items ?? []} prefix={prefix} selected={selected} />
      <p class="buttons">
        {starts.length > 1 && (
          <button type="button" onClick={() => turnTo(starts.slice(0, -1))}>
            Previous page
          </button>
        )}
        {next !== undefined && (
          <button type="button" onClick={() => turnTo([...starts, next])}>
            Next page
          </button>
        )}
      </p>
    </div>
  )
}

interface ItemsProps extends KeysRoute {
  readonly items: readonly LevelItem[]
  /** Shows the names with their prefix. */
  readonly isWhole?: boolean
}

export function Items({ items, prefix, selected, isWhole }: ItemsProps): JSX.Element {
  return (
    <ul class="items">
      {items.map(({ name, isFolder }) => (
        <li key={name}>
          <a
            href={isFolder ? keysLink(name) : keysLink(prefix, name)}
            class={isFolder ? 'folder' : ''}
            aria-current={name === selected && !isFolder ? 'true' : undefined}
          >
            <SafeText text={isWhole || name === prefix ? name : name.slice(prefix.length)} />
          </a>
        </li>
      ))}
    </ul>
  )
}

/** The three reads take very different times in a large store, so none of them waits for another. */
function useFolder({ prefix, writes, pages }: KeyListProps) {
  const { client } = useContext(Access)
  const [starts, setStarts] = useState(pages.get(prefix)?.starts ?? [undefined])
  const [refreshes, setRefreshes] = useState(0)
  const start = starts.at(-1)
  const options = { everyMs: LIST_EVERY_MS, wake: writes + refreshes, isCostly: true }
  const total = useNodeRead<number>(({ signal }) => client.count({ prefix, signal }), { ...options, question: [] })
  const level = useNodeRead(() => listLevel(client, prefix, start, PAGE_ITEMS), { ...options, question: [start] })
  const { items: own = [], next } = level.answer ?? {}
  const ownFolders = own.filter(({ isFolder }) => isFolder)
  // Each page also shows the folders that follow it, so that thousands of keys cannot bury them.
  const readLater: Read<Folders> =
    next && (({ signal }) => listFolders(client, prefix, next, PAGE_ITEMS - ownFolders.length, signal))
  const later = useNodeRead(readLater, { ...options, question: [start] })
  const ownNames = new Set(ownFolders.map(({ name }) => name))
  const found = next === undefined ? undefined : later.answer
  const laterFolders = (found?.folders ?? []).filter(({ name }) => !ownNames.has(name))
  const sorted = [...ownFolders, ...laterFolders, ...own.filter(({ isFolder }) => !isFolder)]
  const items = level.answer === undefined ? pages.get(prefix)?.items : sorted
  useEffect(() => {
    pages.delete(prefix)
    pages.set(prefix, { starts, items })
    for (const oldest of pages.keys()) if (pages.size > KEPT_MAX) pages.delete(oldest)
  })
  const reads: readonly Polled<unknown>[] = next === undefined ? [level, total] : [level, total, later]
  const polled = reads.find(isOld) ?? level
  const refresh = (): void => setRefreshes(refreshes + 1)
  const mayHideFolders = found?.mayHaveMore === true
  return { starts, setStarts, items, next, mayHideFolders, total: total.answer, polled, refresh }
}
