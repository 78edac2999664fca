/** The Keys view: a searchable list beside the editor of the open key. A narrow screen shows one of them at a time. */

import type { JSX } from 'preact'
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { mayRead } from '../../access/rights.ts'
import { readablePrefixes } from '../parts/identity.ts'
import { type KeysRoute, keysLink } from '../parts/route.ts'
import { SafeText } from '../parts/table.tsx'
import { onTextSubmit } from '../parts/text-submit.ts'
import { Access } from '../parts/use-client.ts'
import type { Draft } from './draft.ts'
import { KeyEditor } from './key-editor.tsx'
import { Items, KeyList, type OpenPage } from './key-list.tsx'
import { KeySearch } from './key-search.tsx'
import { type DeletedKey, UndoDelete } from './undo-delete.tsx'

export function KeysView({ prefix: asked, selected }: KeysRoute): JSX.Element {
  const { rights, node, client } = useContext(Access)
  const readable = readablePrefixes(rights, asked)
  // A token for a single folder lands in it.
  const prefix = (readable.length === 1 ? readable[0] : undefined) ?? asked
  const drafts = useDrafts()
  const pages = useMemo(() => new Map<string, OpenPage>(), [client, node])
  /** Incremented after each write by this page, to reload the list. */
  const [writes, setWrites] = useState(0)
  const [deleted, setDeleted] = useState<DeletedKey & { readonly atMs: number }>()
  const view = useRef<HTMLDivElement>(null)
  const written = (): void => setWrites((former) => former + 1)
  return (
    <>
      <div class={selected === undefined ? 'keys' : 'keys open'} ref={view} tabIndex={-1}>
        <section class="list">
          <Path prefix={prefix} />
          <NewKey prefix={prefix} />
          <KeySearch prefix={prefix} selected={selected} writes={writes}>
            {readable.length === 1 ? (
              <KeyList key={`${node} ${prefix}`} prefix={prefix} selected={selected} writes={writes} pages={pages} />
            ) : (
              <ReadableFolders prefix={prefix} readable={readable} />
            )}
          </KeySearch>
        </section>
        {selected === undefined ? (
          <section class="quiet hint">
            <p>Select a key to see its value, who wrote it, and when it expires.</p>
          </section>
        ) : (
          <section class="editor" aria-label={`The key ${selected}`}>
            <a class="back" href={keysLink(prefix)}>
              ← All keys in <SafeText text={prefix === '' ? 'this cluster' : prefix} />
            </a>
            {mayRead(rights, selected) ? (
              <KeyEditor
                key={`${node} ${selected}`}
                name={selected}
                drafts={drafts}
                writes={writes}
                onWritten={written}
                onDeleted={(one) => setDeleted({ ...one, atMs: performance.now() })}
              />
            ) : (
              <p class="notice warn">Your token does not allow reading this key.</p>
            )}
          </section>
        )}
      </div>
      {deleted !== undefined && (
        <UndoDelete
          key={deleted.atMs}
          deleted={deleted}
          onWritten={written}
          onClose={() => {
            setDeleted(undefined)
            view.current?.focus({ preventScroll: true })
          }}
        />
      )}
    </>
  )
}

/** Unsaved edits by key. They survive navigation, and the browser asks for confirmation before it closes the page. */
function useDrafts(): Map<string, Draft> {
  const drafts = useRef(new Map<string, Draft>()).current
  useEffect(() => {
    const ask = (event: Event): void => {
      if (drafts.size > 0) event.preventDefault()
    }
    addEventListener('beforeunload', ask)
    return () => removeEventListener('beforeunload', ask)
  }, [])
  return drafts
}

/** Stands in for a folder that the token cannot list as a whole. */
function ReadableFolders({
  prefix,
  readable,
}: {
  readonly prefix: string
  readonly readable: readonly string[]
}): JSX.Element {
  if (readable.length === 0) return <p class="notice warn">Your token does not allow reading this folder.</p>
  return (
    <>
      <p class="quiet">Your token allows reading these keys:</p>
      <Items items={readable.map((name) => ({ name, isFolder: true }))} prefix={prefix} selected={undefined} />
    </>
  )
}

function Path({ prefix }: { readonly prefix: string }): JSX.Element {
  // The prefix of a token need not end with a slash.
  const ends = [...prefix.matchAll(/[^/]*\/|[^/]+$/g)].map(({ index, 0: part }) => index + part.length)
  return (
    <nav aria-label="Folder" class="path">
      <a href={keysLink('')}>all keys</a>
      {ends.map((end, at) => (
        <a key={end} href={keysLink(prefix.slice(0, end))}>
          <SafeText text={prefix.slice(ends[at - 1] ?? 0, end)} />
        </a>
      ))}
    </nav>
  )
}

function NewKey({ prefix }: { readonly prefix: string }): JSX.Element {
  const { rights } = useContext(Access)
  const mayCreate = rights.write.some((one) => one.startsWith(prefix) || prefix.startsWith(one))
  // The prefix of a token may end within a name, or be a whole key.
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
  const open = (name: string): void => {
    if (name === '') return
    location.hash = name.endsWith('/') ? keysLink(folder + name) : keysLink(prefix, folder + name)
  }
  return (
    <form class="line" onSubmit={onTextSubmit(open)}>
      <label for="new-key">
        {mayCreate ? 'Open or create' : 'Open'} a key or folder/{folder !== '' && <SafeText text={` in ${folder}`} />}
      </label>
      <input id="new-key" autocomplete="off" />
      <button type="submit">Open</button>
    </form>
  )
}
