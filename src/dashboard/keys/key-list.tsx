/** A paginated folder of keys. Returning to a folder shows its cached page until that has been reloaded. */

import type { JSX } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { HearsayError } from '../../core/errors.ts'
import { count } from '../../diagnosis/words.ts'
import { type KeysRoute, keysLink } from '../parts/route.ts'
import { SafeText } from '../parts/table.tsx'
import { Access } from '../parts/use-client.ts'
import { type Level, type LevelCursor, listLevel } from './key-level.ts'

/** The list is read again when `writes` rises. */
export function KeyList({ prefix, selected, writes }: KeysRoute & { readonly writes: number }): JSX.Element {
  const { starts, level, total, failure, open, refresh } = useFolder(prefix, writes)
  const { node } = useContext(Access)
  const summary = useRef<HTMLParagraphElement>(null)
  const list = useRef<HTMLUListElement>(null)
  const opened = useRef(selected)
  useEffect(() => {
    // Return the keyboard focus to the key that was open.
    const at = level?.items.findIndex(({ name }) => name === opened.current) ?? -1
    if (selected === undefined && at >= 0) list.current?.querySelectorAll('a')[at]?.focus({ preventScroll: true })
    opened.current = selected
  }, [selected])
  const turnTo = (next: readonly LevelCursor[]): void => {
    open(next)
    // Otherwise the focus would stay at the bottom of the new page.
    summary.current?.focus()
  }
  return (
    <>
      {failure !== undefined && (
        <p class="notice fail">
          {failure.message}.{' '}
          {failure.code === 'ERR_NOT_ALLOWED' &&
            'Open a folder that the token allows: type its name below, such as users/.'}
        </p>
      )}
      <p class="quiet" role="status" ref={summary} tabIndex={-1}>
        {level === undefined && failure === undefined && 'Reading…'}
        {level !== undefined && total !== undefined && `${count(total, 'key')} at ${node}`}
        {starts.length > 1 && `, page ${starts.length}`}{' '}
        <button type="button" class="plain" onClick={refresh}>
          Refresh
        </button>
      </p>
      <ul class="items" ref={list}>
        {level?.items.map(({ name, isFolder }) => (
          <li key={name}>
            <a
              href={isFolder ? keysLink(name) : keysLink(prefix, name)}
              class={isFolder ? 'folder' : ''}
              aria-current={name === selected ? 'true' : undefined}
            >
              <SafeText text={name === prefix ? name : name.slice(prefix.length)} />
            </a>
          </li>
        ))}
      </ul>
      <p class="buttons">
        {starts.length > 1 && (
          <button type="button" onClick={() => turnTo(starts.slice(0, -1))}>
            Previous page
          </button>
        )}
        {level?.next !== undefined && (
          <button type="button" onClick={() => turnTo([...starts, level.next])}>
            Next page
          </button>
        )}
      </p>
    </>
  )
}

const PAGE_ITEMS = 100
/** Folders whose pages are kept. */
const KEPT_MAX = 100

interface OpenPage {
  /** The cursors of all pages up to the open one. */
  readonly starts: readonly LevelCursor[]
  /** `undefined`: still reading. */
  readonly level: Level | undefined
}

/** The open page of each folder, least recently used first. */
const kept = new Map<string, OpenPage>()

/** Reloads the list after a write from the dashboard, and after a reconnect. */
function useFolder(prefix: string, writes: number) {
  const { client, connectCount } = useContext(Access)
  const [{ starts, level }, setPage] = useState<OpenPage>(kept.get(prefix) ?? { starts: [undefined], level: undefined })
  const [failure, setFailure] = useState<HearsayError>()
  const [total, setTotal] = useState<number>()
  const [refreshes, setRefreshes] = useState(0)
  const start = starts.at(-1)
  useEffect(() => {
    let isCancelled = false
    const show = (error: unknown): void => {
      if (!(error instanceof HearsayError)) throw error
      // A lost connection has its own banner, and the list reloads after the reconnect.
      if (!isCancelled && error.code !== 'ERR_UNREACHABLE') setFailure(error)
    }
    listLevel(client, prefix, start, PAGE_ITEMS).then((found) => {
      if (isCancelled) return
      setPage((former) => ({ ...former, level: found }))
      setFailure(undefined)
    }, show)
    client.count(prefix).then((all) => {
      if (!isCancelled) setTotal(all)
    }, show)
    return () => {
      isCancelled = true
    }
  }, [client, prefix, start, refreshes, connectCount, writes])
  useEffect(() => {
    kept.delete(prefix)
    kept.set(prefix, { starts, level })
    for (const oldest of kept.keys()) if (kept.size > KEPT_MAX) kept.delete(oldest)
  }, [prefix, starts, level])
  /** Opens the page at the last of these cursors. */
  const open = (next: readonly LevelCursor[]): void => setPage({ starts: next, level })
  return { starts, level, total, failure, open, refresh: () => setRefreshes(refreshes + 1) }
}
