/**
 * Searches key names for a substring with a cancellable scan. The folder's list is hidden meanwhile, and keeps its
 * state.
 */

import type { JSX, RenderableProps } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { HearsayError } from '../../core/errors.ts'
import { type KeysRoute, keysLink } from '../parts/route.ts'
import { SafeText } from '../parts/table.tsx'
import { onTextSubmit } from '../parts/text-submit.ts'
import { Access, type PageClient } from '../parts/use-client.ts'

const FOUND_MAX = 200
/** The number of keys scanned between two progress updates. */
const STEP_KEYS = 20_000

interface Search {
  readonly found: readonly string[]
  readonly read: number
  readonly state: 'running' | 'done' | 'full'
}

/** `children`: the list of the folder. */
export function KeySearch({ prefix, selected, children }: RenderableProps<KeysRoute>): JSX.Element {
  const { client } = useContext(Access)
  const [wanted, setWanted] = useState<{ readonly text: string }>()
  const [search, setSearch] = useState<Search>()
  const [failure, setFailure] = useState<string>()
  useEffect(() => {
    if (wanted === undefined) return
    const stop = new AbortController()
    searchKeys(client, prefix, wanted.text, stop.signal, setSearch).catch((error: unknown) => {
      if (!(error instanceof HearsayError)) throw error
      if (!stop.signal.aborted) setFailure(error.message)
    })
    return () => stop.abort()
  }, [client, prefix, wanted])
  const type = (text: string): void => {
    // An empty field brings the folder back.
    if (text === '') setWanted(undefined)
  }
  const submit = (text: string): void => {
    setFailure(undefined)
    setSearch(undefined)
    if (text !== '') setWanted({ text })
  }
  return (
    <>
      <search>
        <form class="line" onSubmit={onTextSubmit(submit)}>
          <label for="search">Find keys that contain</label>
          <input id="search" type="search" onInput={({ currentTarget }) => type(currentTarget.value)} />
          <button type="submit">Find</button>
        </form>
        {failure !== undefined && <p class="notice fail">{failure}</p>}
        {wanted !== undefined && search !== undefined && (
          <div class="found">
            <p role="status">
              {search.found.length} found, {search.read.toLocaleString('en-US')} keys read
              {search.state === 'running' ? '…' : search.state === 'full' ? '; there may be more' : ''}
            </p>
            <ul class="items">
              {search.found.map((name) => (
                <li key={name}>
                  <a href={keysLink(prefix, name)} aria-current={name === selected ? 'true' : undefined}>
                    <SafeText text={name} />
                  </a>
                </li>
              ))}
            </ul>
          </div>
        )}
      </search>
      <div hidden={wanted !== undefined}>{children}</div>
    </>
  )
}

async function searchKeys(
  client: PageClient,
  prefix: string,
  text: string,
  signal: AbortSignal,
  show: (search: Search) => void,
): Promise<void> {
  const found: string[] = []
  let read = 0
  for await (const key of client.keys({ prefix, signal })) {
    read++
    if (key.includes(text)) found.push(key)
    if (found.length === FOUND_MAX) break
    if (read % STEP_KEYS === 0) {
      show({ found: [...found], read, state: 'running' })
      // Yield, so that the page stays responsive.
      await new Promise((resolve) => setTimeout(resolve))
    }
  }
  if (!signal.aborted) show({ found, read, state: found.length === FOUND_MAX ? 'full' : 'done' })
}
