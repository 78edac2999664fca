/** The Keys view: a searchable list beside the editor of the open key. A narrow screen shows one of them at a time. */

import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { type KeysRoute, keysLink } from '../parts/route.ts'
import { SafeText } from '../parts/table.tsx'
import { onTextSubmit } from '../parts/text-submit.ts'
import { KeyEditor } from './key-editor.tsx'
import { KeyList } from './key-list.tsx'
import { KeySearch } from './key-search.tsx'
import { UndoDelete } from './undo-delete.tsx'
import type { DeletedKey } from './use-key-value.ts'

export function KeysView({ prefix, selected }: KeysRoute): JSX.Element {
  /** Incremented after each write by this page, to reload the list. */
  const [writes, setWrites] = useState(0)
  const [deleted, setDeleted] = useState<DeletedKey>()
  const view = useRef<HTMLDivElement>(null)
  const written = (): void => setWrites((former) => former + 1)
  return (
    <>
      <div class={selected === undefined ? 'keys' : 'keys open'} ref={view} tabIndex={-1}>
        <section class="list">
          <Path prefix={prefix} />
          <KeySearch prefix={prefix} selected={selected}>
            <KeyList key={prefix} prefix={prefix} selected={selected} writes={writes} />
          </KeySearch>
          <NewKey prefix={prefix} />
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
            <KeyEditor key={selected} name={selected} onWritten={written} onDeleted={setDeleted} />
          </section>
        )}
      </div>
      {deleted !== undefined && (
        <UndoDelete
          key={deleted.sinceMs}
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

function Path({ prefix }: { readonly prefix: string }): JSX.Element {
  const ends = [...prefix.matchAll(/\//g)].map(({ index }) => index + 1)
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
  const open = (name: string): void => {
    if (name === '') return
    location.hash = name.endsWith('/') ? keysLink(prefix + name) : keysLink(prefix, prefix + name)
  }
  return (
    <form class="line" onSubmit={onTextSubmit(open)}>
      <label for="new-key">Open or create a key or folder/{prefix !== '' && <SafeText text={` in ${prefix}`} />}</label>
      <input id="new-key" autocomplete="off" />
      <button type="submit">Open</button>
    </form>
  )
}
