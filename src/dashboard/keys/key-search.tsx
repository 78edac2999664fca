/**
 * Searches key names for a substring, a page of results at a time. The folder's list is hidden meanwhile, and keeps its
 * state.
 */

import type { JSX, RenderableProps } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import { count } from '../../diagnosis/words.ts'
import { Freshness } from '../parts/freshness.tsx'
import { readablePrefixes } from '../parts/identity.ts'
import type { KeysRoute } from '../parts/route.ts'
import { onTextSubmit } from '../parts/text-submit.ts'
import { Access, type PageClient, useNodeRead } from '../parts/use-client.ts'
import { IsShown, type Reading } from '../parts/use-polled.ts'
import { Items, LIST_EVERY_MS } from './key-list.tsx'

const FOUND_MAX = 200
/** The number of keys scanned between two progress updates. */
const STEP_KEYS = 20_000

interface Search {
  readonly found: readonly string[]
  readonly read: number
  readonly state: 'running' | 'done' | 'full'
}

interface SearchProps extends KeysRoute {
  /** The search is repeated immediately when this rises. */
  readonly writes: number
}

/** `children`: the list of the folder. */
export function KeySearch({ children, ...props }: RenderableProps<SearchProps>): JSX.Element {
  const isShown = useContext(IsShown)
  const [wanted, setWanted] = useState({ text: '', submits: 0 })
  const submit = (text: string): void => setWanted({ text, submits: wanted.submits + 1 })
  const type = (text: string): void => {
    // An empty field brings the folder back.
    if (text === '') submit('')
  }
  const isSearching = wanted.text !== ''
  return (
    <>
      <search>
        <form class="line" onSubmit={onTextSubmit(submit)}>
          <label for="search">Find keys that contain</label>
          <input id="search" type="search" onInput={({ currentTarget }) => type(currentTarget.value)} />
          <button type="submit">Find</button>
        </form>
        {isSearching && <Results key={`${wanted.submits} ${props.prefix}`} {...props} text={wanted.text} />}
      </search>
      <div hidden={isSearching}>
        <IsShown.Provider value={isShown && !isSearching}>{children}</IsShown.Provider>
      </div>
    </>
  )
}

function Results({ prefix, selected, writes, text }: SearchProps & { readonly text: string }): JSX.Element {
  const { client, rights, node } = useContext(Access)
  /** The last key of each earlier page. */
  const [ends, setEnds] = useState<readonly string[]>([])
  const summary = useRef<HTMLParagraphElement>(null)
  const query = { prefixes: readablePrefixes(rights, prefix), text, after: ends.at(-1) }
  const options = { everyMs: LIST_EVERY_MS, question: [ends], wake: writes, isCostly: true }
  const polled = useNodeRead<Search>((reading) => searchKeys(client, query, reading), options)
  const { found = [], read = 0, state = 'running' } = polled.answer ?? {}
  const turnTo = (next: readonly string[]): void => {
    setEnds(next)
    summary.current?.focus()
  }
  return (
    <div class="found">
      <p role="status" ref={summary} tabIndex={-1}>
        {found.length} found at {node}, {count(read, 'key')} read
        {ends.length > 0 && `, page ${ends.length + 1}`}
        {state === 'running' && '…'}
        {state === 'full' && '; there may be more'}
      </p>
      <Freshness of={polled} doing="search these keys" />
      <Items items={found.map((name) => ({ name, isFolder: false }))} prefix={prefix} selected={selected} isWhole />
      <p class="buttons">
        {ends.length > 0 && (
          <button type="button" onClick={() => turnTo(ends.slice(0, -1))}>
            Previous results
          </button>
        )}
        {state === 'full' && (
          <button type="button" onClick={() => turnTo([...ends, ...found.slice(-1)])}>
            Find more
          </button>
        )}
      </p>
    </div>
  )
}

interface Query {
  /** In the order of keys. */
  readonly prefixes: readonly string[]
  readonly text: string
  readonly after: string | undefined
}

async function searchKeys(client: PageClient, query: Query, { signal, progress }: Reading<Search>): Promise<Search> {
  const { prefixes, text, after } = query
  const found: string[] = []
  let read = 0
  for (const prefix of prefixes) {
    for await (const key of client.keys({ prefix, signal, ...(after !== undefined && { gt: after }) })) {
      read++
      if (key.includes(text)) found.push(key)
      if (found.length === FOUND_MAX) return { found, read, state: 'full' }
      if (read % STEP_KEYS !== 0) continue
      progress({ found: [...found], read, state: 'running' })
      // Yield, so that the page stays responsive.
      await new Promise((resolve) => setTimeout(resolve))
    }
  }
  return { found, read, state: 'done' }
}
